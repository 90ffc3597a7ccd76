"""The options, completions and output that several commands share."""
