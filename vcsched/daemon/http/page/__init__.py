"""The scheduler's web page. The folder `files` is served unchanged."""
