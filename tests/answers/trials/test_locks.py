"""A trial is a fork of a process with threads, so it must need no lock that one of them could hold at that moment."""

import _thread
import gc
import logging
import os
import socket
import subprocess
import sys
import threading

import pytest

from tests.support.harness import SessionWorld
from vcsched.answers.questions.answers import TRIED, answers
from vcsched.answers.trials import branch
from vcsched.answers.trials.branch import Branch, TookTooLongError
from vcsched.conf.loader import BUILT_IN

pytestmark = pytest.mark.slow

LOCKS = type(threading.Lock()), type(threading.RLock())
EXTENDER = """\
  - name: extender
    arguments: {extender.urlPrefix: "http://127.0.0.1:%d", extender.predicateVerb: filter, extender.ignorable: true}
"""
POD = "{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {schedulerName: volcano, containers: [{name: main}]}}"
QUESTIONS = [
    *[(name, {"key": "default/waits"}) for name in ("helps", "when", "ahead")],
    *[(name, {}) for name in ("waiting", "overview", "nodes", "jobs", "capacity", "starts", "dump")],
    ("maintenance", {"nodes": ["n-0"], "start": 0, "hidden": ()}),
    ("listing", {"start": True}),
    ("plan", {"manifest": POD}),
    ("plan", {"configuration": BUILT_IN}),
]


def hold_all_locks():
    """Lock every lock of the process from a thread that then ends, as all other threads do at a fork. Python itself
    renews the lock of `logging` there."""

    def acquire():
        gc.unfreeze()  # frozen objects are not listed
        for each in gc.get_referents(*gc.get_objects()):
            if isinstance(each, LOCKS) and each is not logging._lock:
                each.acquire(blocking=False)
        os.write(done, b"x")

    waits, done = os.pipe()
    _thread.start_new_thread(acquire, ())
    os.read(waits, 1)


def fork_with_locks_held():
    run = branch._run

    def run_with_locks_held(work, pipe):
        branch._run = run  # a branch has one thread, so its own branches inherit no other lock
        hold_all_locks()
        run(work, pipe)

    branch._run = run_with_locks_held


def main(folder):
    fork_with_locks_held()
    with socket.create_server(("127.0.0.1", 0)) as silent:
        world = SessionWorld(BUILT_IN + EXTENDER % silent.getsockname()[1])
        world.nodes(1, cpu=2)
        world.running("runs", on="n-0", cpu=2)
        world.gang("waits", pods=2, cpu=1)
        world.gang("asks-the-extender", cpu=0)
        world.session()
        handlers = answers(folder)
        for name, args in QUESTIONS:
            assert handlers[name](world.cache, world.scheduler, args).answer(120) is not None, name

    with pytest.raises(TookTooLongError):  # shows that the locks are held, and that such a trial is ended
        Branch(lambda: world.scheduler.metrics.set_evictions_paused(True)).answer(1)


def test_every_trial_answers_although_all_locks_are_held(tmp_path):
    """It has a process of its own, since a search for locks among the objects of all tests takes minutes."""
    subprocess.run([sys.executable, "-m", __name__, str(tmp_path)], check=True)

    assert {name for name, _ in QUESTIONS} >= TRIED


if __name__ == "__main__":
    main(sys.argv[1])
