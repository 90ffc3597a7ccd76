"""Gangs on a cluster that the real Karpenter grows and shrinks. Each test has a cluster of its own."""
