"""The format versions of what vcsched writes. A document without `formatVersion` has format 1.

A version rises when an older reader would misread the document. Further keys alone do not raise it.
"""

ANSWER = 1
DUMP = 1
HISTORY = 2
"""The schema of the history's database. Format 2 adds the readings of GPUs."""
REPORT = 1
RECORDING = 3
"""The format of recordings.

Format 2 begins with a header, and adds HyperNodes, devices and derived gangs. Format 3 adds NUMA reports, and the
claims that exist at the start with the devices of running pods.
"""


def too_new(found: object, known: int) -> str:
    """Return why a document with this format version cannot be read, or ""."""
    if type(found) is int and 1 <= found <= known:
        return ""
    return f"it has format {found!r}, and this vcsched reads formats up to {known}; upgrade vcsched"
