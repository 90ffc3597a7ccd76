"""The scheduling session, its statements of tentative decisions, and the extension points for plugins."""
