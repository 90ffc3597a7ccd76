"""Network topology as values: the tree of domains, what annotations request, and the ranks of pods."""
