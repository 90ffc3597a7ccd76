"""The format versions of the documents that vcsched writes. A document without `formatVersion` has format 1.

A version is raised when an older vcsched would misread the document. Adding keys alone does not raise it.
"""

ANSWER = 1
DUMP = 1
HISTORY = 4
"""The schema of the history's database.

Format 2 adds the readings of GPUs. Format 3 adds earlier queues and labels, the creation times of namespaces, devices
by resource, and the pods of other schedulers. Format 4 adds the last lines and the place of a job's output.
"""
KEPT_OUTPUT = 1
"""The annotation that says where a job keeps its output."""
REPORT = 1
RUN = 1
"""The pod condition that counts a job's runs."""
RUN_TIMES = 1
"""The clocks of jobs under a time limit, in the scheduler's ConfigMap."""
STOP_NOTE = 1
"""The annotation on a workload that a rule of its queue has suspended."""
RECORDING = 3
"""The format of recordings.

Format 2 begins with a header, and adds HyperNodes, devices and derived gangs. Format 3 adds NUMA reports. It also adds
the claims that exist when the recording starts, which show the devices of the running pods.
"""


def too_new(found: object, known: int) -> str:
    """Return why a document with the format version `found` cannot be read, or "" if it can.

    `known` is the newest version that this vcsched reads.
    """
    if type(found) is int and 1 <= found <= known:
        return ""
    return f"it has format {found!r}, and this vcsched reads formats up to {known}; upgrade vcsched"
