"""The start time and the stored objects of the tests of schedules."""

from vcsched.controllers.objects import name_of, seconds, timestamp

START = seconds("2026-03-28T00:00:00Z")


def stored(made, created_s=START, phase=None):
    meta = made["metadata"] | {"namespace": "n", "uid": name_of(made), "creationTimestamp": timestamp(created_s)}
    return made | {"metadata": meta} | ({"status": {"state": {"phase": phase}}} if phase else {})
