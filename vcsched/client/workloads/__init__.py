"""How commands find and change the workloads that a user names."""
