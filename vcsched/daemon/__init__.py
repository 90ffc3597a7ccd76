"""The scheduler daemon: its flags, session thread, configuration reload, HTTP servers and signal handling."""
