"""The judge. It reads only what a user can read, and imports nothing from `vcsched`."""
