"""The soak: a small cluster in which everything goes wrong for some minutes, and a checker that counts (`make soak`).

`script` writes from a seed what happens and when; `director` plays it; `stage` has the API server and the schedulers,
which are processes. `checker` and `vitals` only look: one at the API, the other at `/proc`.
"""
