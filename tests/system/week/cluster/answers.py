"""The scheduler's answers as plain data, for the judge. A job is named by its key, "namespace/name".

The judge imports this module and must load without `vcsched`, so the functions import what they need themselves.
"""

from contextlib import contextmanager
from functools import cache

import msgspec

from tests.system.week.fork import in_a_fork


class Answers:
    """Asks the present scheduler of a cluster. No question changes a decision."""

    def __init__(self, cluster):
        self._cluster = cluster

    def explain(self, key):
        """Return the output of `explain -o json`, or None, with the `scopes`, `causes` and `notes` of its sentence.

        Each of those parts has the `name` of its message, a `code`, its `facts`, and the formats `sentence` and
        `brief`. A part that is not built from a message is named by its code, and its only fact is its `text`.
        `podNote` is the note that only pods get, without facts.
        """
        from vcsched.answers.questions import podgroup
        from vcsched.answers.questions.job import job
        from vcsched.model.waiting.messages import NO_NEW_NODES

        with _recorded(podgroup, "obstacle") as diagnoses:
            answer = job(*self._asked(), {"key": key, "owner": "job"})
        if answer is None:
            return None
        parts = {role: list(map(_part, getattr(diagnoses[0], role))) for role in ("scopes", "causes", "notes")}
        return msgspec.to_builtins(answer) | parts | {"podNote": _described(NO_NEW_NODES)}

    def ahead(self, keys):
        """Return the field `ahead` of `explain` for each of these jobs that has one."""
        from vcsched.answers.questions.names import owned_by
        from vcsched.answers.trials.ahead import ahead

        def ask(cache, scheduler):
            jobs = {key: job for key in keys if (job := owned_by(cache.cluster_state, key, "job"))}
            answers = {key: ahead(cache, scheduler, {"key": job.key}) for key, job in jobs.items()}
            return {key: msgspec.to_builtins(answer) for key, answer in answers.items() if answer}

        return in_a_fork(ask, *self._asked())

    def holds(self):
        """Return for which jobs idle resources are held, on which nodes, and until which unix time."""
        from vcsched.model.job_names import called

        cache, _ = self._asked()
        table, node_at = cache.withheld.table(), cache.cluster_state.node_at
        return [
            {
                "holder": called(hold.job),
                "nodes": [node_at[row].name for row in hold.rows if node_at[row]],
                "until": hold.until,
                "is_reservation": hold.due == hold.until,
            }
            for hold in (*table.holds, *table.of_capability.values())
            if hold.job
        ]

    def shares(self):
        """Return the current shares that the scheduler has computed, by queue and resource."""
        cache, scheduler = self._asked()
        state, borrowers = cache.cluster_state, scheduler.diagnoser.borrowers
        columns = {name: borrowers._shares_of(name) for name in state.space.names} if borrowers else {}
        units = {name: 1 if name in ("memory", "pods") else 1000 for name in columns if columns[name] is not None}
        return {
            queue.name: {name: float(columns[name][queue.row]) / unit for name, unit in units.items()}
            for queue in state.queues.values()
        }

    def actions(self):
        """Return the actions of the scheduler's configuration."""
        return list(self._asked()[1].configuration.actions)

    def _asked(self):
        replica = self._cluster._scheduler
        return replica._cache, replica._scheduler


@contextmanager
def _recorded(module, name):
    """Collect the results of a module's function. This is much cheaper than `unittest.mock`."""
    function, results = getattr(module, name), []

    def recording(*arguments):
        results.append(function(*arguments))
        return results[-1]

    setattr(module, name, recording)
    try:
        yield results
    finally:
        setattr(module, name, function)


def _part(why):
    if why.message is None:
        formats = {"sentence": "{text}", "brief": "{text}"}
        return {"name": why.stage, "code": why.stage, "facts": {"text": why.sentence}, **formats}
    facts = {name: str(value) for name, value in why.facts.items()}
    return _described(why.message) | {"code": why.stage, "facts": facts}


def _described(message):
    name = _names().get(message, "")
    return {"name": name, "code": message.code, "sentence": message.sentence, "brief": message.brief}


@cache
def _names():
    from vcsched.model.waiting import dependencies, messages, recovery

    named = vars(dependencies) | vars(recovery) | vars(messages)
    return {value: name for name, value in named.items() if isinstance(value, messages.Message)}
