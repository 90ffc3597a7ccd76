"""Releases the nodes of partially bound gangs: when that is due, which gangs are exempt, and which job benefits."""
