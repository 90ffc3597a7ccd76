"""Formats that several answers share."""
