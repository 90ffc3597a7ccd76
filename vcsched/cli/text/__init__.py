"""Text helpers that several commands share: tables, durations, warnings, redaction, and reading the user's files."""
