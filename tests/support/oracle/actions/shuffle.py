"""shuffle: evict what the first tier with victims names (spec 04 §8)."""

from tests.support.oracle.model.task import Task
from tests.support.oracle.session import Session
from tests.support.oracle.statement import Statement


def shuffle(session: Session) -> None:
    running = [task for job in session.jobs.values() for task in job.tasks if task.status == "Running"]
    victims: dict[str, Task] = {}
    for tier in session.by_tier("victim_tasks"):
        for function in tier:
            victims.update({task.uid: task for task in function(running)})
        if victims:
            break
    for task in victims.values():
        statement = Statement(session)
        statement.evict(task)
        statement.commit()
