"""Dynamic resource allocation in the cluster state: devices, claims, and which pod gets which device."""
