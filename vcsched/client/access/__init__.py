"""How the client reaches the API server and the scheduler."""
