"""Runs a job past the tracker, and reads its timeline."""

import msgspec

from tests.support.history.served import HOUR
from tests.support.workloads import operators
from vcsched.client.explain.timeline import lines


def run_job(world):
    """Let a Job of two pods run for an hour; returns it and its pods."""
    objects = operators.everything(operators.made("batch/v1", "Job", "train", operators.indexed(2)))
    world.create(*objects)
    world.now += HOUR
    return objects


def true(kind, reason=""):
    return [{"type": kind, "status": "True", "reason": reason}]


def timeline(world):
    return "\n".join(lines(msgspec.to_builtins(world.ask("job", namespace="default", name="train")), False))
