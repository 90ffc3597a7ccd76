"""`vcsched migrate`."""
