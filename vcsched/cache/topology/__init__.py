"""The trees of topology domains, built from HyperNodes and from node labels."""
