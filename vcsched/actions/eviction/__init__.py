"""The victim search that `preempt` and `reclaim` share.

An action takes the pending jobs from `search.preemptors`. `search.index` bounds what each node could free and cost,
`search.victim_search` makes a dry run on the best nodes, and `search.committer` commits the cheapest result. Under the
compatibility switches, Volcano's searches in `search.reference` take its place.
"""
