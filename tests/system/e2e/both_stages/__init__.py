"""Tests for both API servers. They run where a test file imports them: once on the real one, once in `embedded`."""
