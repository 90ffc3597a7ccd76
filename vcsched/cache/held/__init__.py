"""The interfaces through which the cache knows what pods hold on nodes. `vcsched.resources` implements them."""
