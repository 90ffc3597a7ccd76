"""The table of all questions that the scheduler's HTTP API accepts, with their handlers."""

from collections.abc import Mapping
from typing import Any

from vcsched.answers.questions import board, node_map
from vcsched.answers.questions.capacity import capacity
from vcsched.answers.questions.configuration import configuration
from vcsched.answers.questions.explain import explain, explain_all
from vcsched.answers.questions.maintenance import maintenance
from vcsched.answers.questions.questions import Answer, tried
from vcsched.answers.questions.queues import queues
from vcsched.answers.questions.waiting import namespaces
from vcsched.answers.recorder import Recorder
from vcsched.answers.trials.ahead import ahead
from vcsched.answers.trials.estimates import Estimates
from vcsched.answers.trials.listing import forecast, listing
from vcsched.answers.trials.outcome import what_helps
from vcsched.answers.trials.plan import plan
from vcsched.policies.dependencies.waits import Dependencies
from vcsched.reporting.dump.dump import dump_gzip

OF_PAGES = frozenset(("overview", "nodes", "jobs"))
SHOWN = OF_PAGES | {"namespaces", "queues", "waiting", "ahead", "capacity"}
"""The questions that clients poll, and whose answers read the whole cluster state."""

TRIED = frozenset(("helps", "plan", "when", "listing", "starts", "maintenance", "dump"))
"""The slow questions, which run in a forked copy of the process. Most of them simulate sessions."""


def takes_long(question: str, args: Mapping[str, Any]) -> bool:
    """Return whether the simulation for a question may take half a minute in a large cluster.

    It takes only seconds for the commands `vcsched jobs`, `vcsched plan -f` and `vcsched queue set`.
    """
    if question == "starts":
        return not args.get("is_quick")
    return bool(args.get("waiting")) if question == "listing" else args.keys().isdisjoint(("manifest", "limits"))


def answers(directory: str) -> Mapping[str, Answer]:
    """Return the handler of each question, by the question's name. Recordings are written to `directory`."""
    estimates, recorder = Estimates(), Recorder(directory)
    return {
        "explain": explain,
        "queues": queues,
        "waiting": tried(explain_all),
        "namespaces": namespaces,
        "configuration": configuration,
        "overview": tried(board.overview),
        "nodes": tried(node_map.nodes),
        "node": node_map.node_detail,
        "jobs": tried(board.jobs),
        "capacity": tried(capacity),
        "maintenance": tried(maintenance),
        "listing": tried(listing),
        "starts": tried(forecast),
        "ahead": tried(ahead),
        "helps": tried(what_helps),
        "plan": tried(plan),
        "when": estimates.ask,
        "estimated": estimates.note,
        "absent": lambda cache, _scheduler, _args: cache.part(Dependencies).absent(),
        "recall": lambda cache, _scheduler, args: cache.part(Dependencies).recall(**args),
        "record": recorder.begin,
        "dump": tried(lambda cache, _scheduler, _args: dump_gzip(cache)),
    }
