"""The limits of docs/limits.md."""
