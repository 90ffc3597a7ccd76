"""The real clients of launchers against the chart's roles and policies (docs/tasks/launchers.md)."""
