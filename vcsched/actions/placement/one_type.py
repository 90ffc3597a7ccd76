"""Puts a gang that accepts several GPU types on a single type if it fits, because the slowest GPU sets its pace."""

from collections import Counter
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.node_set import NodeSet
from vcsched.model.status import RELEASING
from vcsched.search.slots import slots_in

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task


def may_mix_types(ssn: Session, job: Job) -> bool:
    """Return whether a job is a gang below its minimum, in a cluster with GPU types."""
    return bool(ssn.type_columns.typed) and job.min_available > 1 and job.missing_pods() > 0


def single_types(ssn: Session, job: Job, placed: list[Task], nodes: NodeSet, available: FloatArray) -> list[NodeSet]:
    """For a gang that was just placed on several GPU types, return the nodes of each type that might hold the whole
    gang.

    There is one node set for each such type, and the type that most pods got comes first. The list is empty if the gang
    has a single type already.

    - `placed`: the gang's pods that were just placed and can still move.
    - `available`: what the pods may take in addition to what they hold, by resource and node row.
    """
    columns, table = ssn.type_columns, ssn.node_table
    members = [task for task in job.tasks.values() if task.node is not None and task.status != RELEASING]
    for base, types in columns.of_base.items():
        used = Counter([column for task in members for column, _ in task.request.items if column in types])
        if len(used) < 2:
            continue
        moving = dict.fromkeys([task for task in placed if task.request.get(ssn.space.names[base])])
        possible = set(types)
        for task in members:
            if task.request.types is not None and (own := types.intersection(dict(task.request.items))):
                possible &= task.request.types.scope if task in moving else own
        smallest = min([task.request.get(ssn.space.names[base]) for task in moving], default=1.0)
        found = []
        for column in sorted(possible, key=lambda each: (-used[each], each)):
            free = slots_in(available[:, : table.n], [(column, smallest)]).sum()
            if free + ssn.job_table.charged[column, job.row] / smallest >= len(moving):
                is_alike = table.alloc[column, : table.n] == table.alloc[base, : table.n]  # also without GPUs
                found.append(NodeSet(nodes.among(np.flatnonzero(is_alike & table.alive[: table.n])).tolist()))
        return found
    return []
