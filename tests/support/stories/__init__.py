"""Random histories of a small cluster, told to the real cache: `events` are drawn, a `story` lets them happen."""
