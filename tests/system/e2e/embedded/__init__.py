"""The daemon as a process on the embedded API server: needs no other program."""
