"""The daemon's flags and feature gates, and the settings that follow from them for the cache and the I/O process."""
