"""A cluster in virtual time: the real scheduler and controllers, and stand-ins for the rest of Kubernetes."""
