"""The I/O process: how the daemon starts and calls it, and how messages pass between it and the session thread."""
