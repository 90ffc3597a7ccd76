"""One file for each format. A released file is never changed."""
