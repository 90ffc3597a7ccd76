"""The Kubernetes controllers for queues, PodGroups, HyperNodes, vcjobs, CronJobs and JobFlows, among others.

They run in one process, `vcsched controllers`, apart from the scheduler. See spec 08 §1 to §4, and spec 09.
"""
