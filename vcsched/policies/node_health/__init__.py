"""The health of nodes: failed pods, conditions, lost devices and planned maintenance."""
