"""Derived gangs: gangs that are inferred from workloads and have no Volcano PodGroup (spec 10).

`model.workloads.membership` finds the gang of a pod, and `model.workloads.podgroup` computes the PodGroup that the gang
would have. `gangs` keeps both results up to date. The rest of the scheduler sees an ordinary job. Only `Job.derived`
shows that the job's PodGroup does not exist in the API server.
"""
