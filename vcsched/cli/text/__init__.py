"""Text helpers that several commands share: tables, durations, warnings, safe excerpts, and the user's files."""
