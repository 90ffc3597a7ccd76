"""The record of decisions: every write that the scheduler makes in a fixed set of tests. See README.md."""
