"""An API server for the history's process, and the states that it reports."""

import json

import pytest

from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World


@pytest.fixture
def server():
    with ApiServer([World().node("n")], Settings(pace=Pace(start_s=0.02, stop_s=0.02))) as server:
        yield server


def answer(history, question="jobs"):
    return json.loads(history.post(question)[1])


def states(history):
    return sorted((job["name"], job["state"]) for job in answer(history)["jobs"])
