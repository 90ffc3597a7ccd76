"""Partially bound gangs release their nodes: when, which ones are exempt, and whether a release starts a job."""
