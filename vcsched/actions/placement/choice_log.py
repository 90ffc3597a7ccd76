"""The log line at verbosity 5 for a placement: the chosen node, its score, and the number of candidates."""

import logging
from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.task import Task
    from vcsched.search.rules import Choice

log = logging.getLogger(__name__)
_V5 = logging.INFO - 5


def log_choice(ssn: Session, task: Task, choice: Choice) -> None:
    """Log why a node was chosen. Call it before the task is placed, because placing changes the scores."""
    if not log.isEnabledFor(_V5):
        return
    ask = ssn.search.ask(task)
    state = ssn.search.state(ask)
    rows = np.flatnonzero(state.passing(room=True) & (state.idle_ok if choice.idle else ~state.idle_ok))
    score = ssn.search.scores(ask, rows)[rows == choice.row]
    node = ssn.cluster_state.node_at[choice.row]
    room = "with idle resources" if choice.idle else "where resources are being freed"
    log.log(
        _V5,
        "pod %s: node %s has the highest score, %s, of %d %s",
        task.key,
        node.name if node is not None else "",
        f"{score[0]:.1f}" if len(score) else "?",
        len(rows),
        room,
    )
