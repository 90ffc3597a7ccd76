"""Features that act between sessions, such as time limits and dependencies. Each implements `Policy`."""
