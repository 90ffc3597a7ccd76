"""The plugins that no configuration lists. The scheduler adds each one to the sessions that need it."""
