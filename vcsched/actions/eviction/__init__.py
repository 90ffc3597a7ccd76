"""The victim search that `preempt` and `reclaim` share. It works in these steps:

1. `search.preemptors` lists the pending jobs that may evict.
2. `search.index` estimates, for each node, what evictions could free and the least that they would cost.
3. `search.victim_search` makes a dry run on the most promising nodes.
4. `search.committer` commits the cheapest result.

Compatibility switches replace the search with Volcano's, which is in `search.reference`.
"""
