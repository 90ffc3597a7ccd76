"""A pytest plugin that records all writes of the scheduler: `pytest -p tests.decisions.recorder --decisions FOLDER`.

It is also copied into commits that are older than it, so it uses only `Link.send` and `Scheduler.open_session`.
"""

import os
import random
from pathlib import Path

import msgspec
import pytest

from tests.decisions import record
from vcsched.kube.link import Link
from vcsched.scheduler import Scheduler


def pytest_addoption(parser):
    parser.addoption("--decisions", metavar="FOLDER", type=Path, required=True, help="where the record is written")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    """Record one test, with the set-up of its fixtures."""
    writes, sessions = [], 0
    send, open_session = Link.send, Scheduler.open_session

    def counted_open_session(scheduler):
        nonlocal sessions
        sessions += 1
        return open_session(scheduler)

    def recorded_send(link, messages):
        messages = list(messages)
        writes.extend(_as_recorded(message, sessions) for message in messages)
        send(link, messages)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Scheduler, "open_session", counted_open_session)
        patch.setattr(Link, "send", recorded_send)
        patch.setattr(os, "urandom", random.Random(item.nodeid).randbytes)  # for uuids, such as those of device shares
        result = yield
    record.save(item.config.getoption("--decisions"), item.nodeid, writes)
    return result


def _as_recorded(message, session):
    """Return a write as plain values. Its number only pairs it with its result, and is left out."""
    fields = msgspec.to_builtins(message)
    fields.pop("no", None)
    return {"session": session, "write": fields.pop("message_type"), **fields}
