"""Finds the steps that run for each job, pod, queue or node in a scenario, and lets one of them fail.

A step is a function that gets such an object from callers that were given none. The steps are found by watching the
scenario, so a new feature is covered as soon as a scenario uses it. Only objects with `bad` in their name fail.
"""

import sys
from collections.abc import Callable
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from typing import NamedTuple

import vcsched
from vcsched.model.job import Job
from vcsched.model.node import Node
from vcsched.model.queue import Queue
from vcsched.model.task import Task

SOURCE = str(Path(vcsched.__file__).parent)
KINDS = {"job": Job, "task": Task, "queue": Queue, "node": Node}
MECHANISM = (
    "ObjectFaults.",
    "Isolation.",
    "Guard.",
    "Session.isolate",
    "Session.guard",
    "Accounting.",
    "BlockedJobs.lift",
    "Lines.discard",
    "QueueRotation.again",
)
"""What the isolation itself is made of: it counts a job, marks it as changed, and puts it back in line."""
SHARED = (
    "Accounting._",
    "ClusterState.attribute",
    "SharedCards._boards_of",
    "QueueRotation._next_queue",
    "QueueRotation.again",
    "QueueRotation.served",
    "TreeQueue.",
    "Proportion.open.<locals>.<lambda>",
    "Proportion._if_all_busy",
    "lineage",
    "Limits.lineage",
    "with_named_parents",
    "_way",
    "grow",
)
"""Code that all objects depend on together: the sums, the columns of nodes, and the order and tree of queues. An error
there is not one object's, so it fails the plugin or the session."""
MONITORING, TOOL = sys.monitoring, 4


class InjectedError(Exception):
    pass


class Outcome(NamedTuple):
    """Whether all jobs of the team `good` have started, and the texts of events and conditions by their object."""

    has_started: bool
    texts: list[tuple[str, str]]


type Scenario = Callable[[], Outcome]


@cache
def parameters_of(code):
    """Return the parameters of a function of ours that take a job, pod, queue or node. A function that catches errors
    itself, and a lambda, only call steps."""
    catches = {"isolate", "isolate_pod", "guard", "FAULTS"}.intersection(code.co_names)
    if not code.co_filename.startswith(SOURCE) or catches or code.co_name == "<lambda>":
        return ()
    is_mechanism = code.co_qualname.startswith(MECHANISM)
    return () if is_mechanism else tuple(name for name in KINDS if name in code.co_varnames[: code.co_argcount])


def subject_of(frame):
    """Return the first object that a function is given, with a job in place of its pod; None if there is none."""
    for name in parameters_of(frame.f_code):
        if isinstance(given := frame.f_locals[name], KINDS[name]):
            return given.job if name == "task" else given
    return None


def is_step(frame):
    subject, caller = subject_of(frame), frame.f_back
    if subject is None or "bad" not in (subject.key if isinstance(subject, Job) else subject.name):
        return False
    while caller is not None:
        other = subject_of(caller)
        if other is subject or (other is not None and "job" not in parameters_of(frame.f_code)):
            return False
        caller = caller.f_back
    return True


@contextmanager
def at_each_call(callback, code=None):
    """Call back at the start of every Python function, or only of the one with this code."""
    MONITORING.use_tool_id(TOOL, __name__)
    try:
        MONITORING.register_callback(TOOL, MONITORING.events.PY_START, callback)
        if code is None:
            MONITORING.set_events(TOOL, MONITORING.events.PY_START)
        else:
            MONITORING.set_local_events(TOOL, code, MONITORING.events.PY_START)
        yield
    finally:
        MONITORING.free_tool_id(TOOL)
        MONITORING.restart_events()


def steps_of(scenario):
    """Return the steps of a scenario, each as its code and that of its caller."""
    found = {}

    def note(code, _offset):
        if not parameters_of(code):
            return MONITORING.DISABLE
        if is_step(frame := sys._getframe(1)):
            found[code, frame.f_back.f_code] = None
        return None

    with at_each_call(note):
        assert scenario().has_started
    return [pair for pair in found if not is_shared(*pair)]


def is_shared(step, caller):
    """A step for a job is that job's own, unless the sums call it."""
    if "job" in parameters_of(step):
        return caller.co_qualname.startswith("Accounting._")
    return step.co_qualname.startswith(SHARED) or caller.co_qualname.startswith(SHARED)


def name_of(code):
    return f"{code.co_filename.removeprefix(SOURCE)}:{code.co_qualname}"


def harm_of(scenario, step, caller, caplog):
    """Play with a step that fails for bad objects whenever `caller` calls it. Return what went wrong, or ""."""

    def fail(_code, _offset):
        if (frame := sys._getframe(1)).f_back.f_code is caller and is_step(frame):
            raise InjectedError

    caplog.clear()
    try:
        with at_each_call(fail, step):
            has_started, texts = scenario()
    except InjectedError:
        return "a session failed"
    if not has_started:
        return "another team's job did not start"
    lines = {each for each in caplog.messages if "InjectedError" in each and "times more" not in each}
    if lines and all(each.endswith("no say in this comparison") for each in lines):  # an order has a fallback
        return ""
    if others := [each for each in lines if "bad" not in each]:
        return others[0]
    told = {about for about, text in texts if "InjectedError" in text and "set aside" not in text}
    return "" if told and all(each.startswith("bad") for each in told) else f"events of {told}"
