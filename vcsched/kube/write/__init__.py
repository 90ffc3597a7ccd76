"""Sends binds, evictions, statuses and events in order of priority, and retries them where that can help."""
