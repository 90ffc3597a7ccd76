"""The controllers beside the scheduler: queues, PodGroups, HyperNodes, vcjobs and what creates and deletes vcjobs.

They run as one process, `vcsched controllers`. Spec 08 §1 to §4 and spec 09.
"""
