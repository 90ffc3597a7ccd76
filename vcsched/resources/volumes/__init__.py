"""Storage: the claims of pods, their volumes, and which nodes reach them."""
