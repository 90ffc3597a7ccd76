"""The limits of docs/reference/limits.md."""
