"""The health of nodes: failed pods, conditions, recent outages, lost devices and planned maintenance."""
