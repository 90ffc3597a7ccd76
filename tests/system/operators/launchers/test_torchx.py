"""TorchX's command line, run by a user who has only the chart's grant."""

import re
import shlex

import pytest

from tests.system.operators.launchers.conftest import PAGE, QUEUE

pytestmark = pytest.mark.operators


@pytest.fixture(params=["torchx", "torchx-nightly"])
def torchx(request, team):
    def run(*arguments):
        process = team.start(request.param, "torchx", *arguments, kubeconfig=team.granted)
        output = process.communicate()[0]
        assert process.returncode == 0
        return output

    return run


@pytest.fixture
def handle(team, torchx):
    """The handle of the manual's job, whose two pods run."""
    line = re.search("`torchx (run .*?)`", PAGE.read_text())[1]
    line = line.replace("namespace=vision", f"namespace={team.namespace}").replace("IMAGE", "none")
    handle = re.search(r"kubernetes://\S+", torchx(*shlex.split(line)))[0]
    team.wait(lambda: [job["status"]["state"]["phase"] for job in team.vcjobs()] == ["Running"])
    assert team.running("") == 2
    return handle


def test_a_job_runs_to_its_end(team, torchx, handle):
    assert "RUNNING" in torchx("status", handle)

    team.finish("")

    team.wait(lambda: team.recorded() == [("Completed", QUEUE, "")])
    assert "SUCCEEDED" in torchx("status", handle)


def test_a_cancelled_job_has_ended(team, torchx, handle):
    torchx("cancel", handle)

    team.wait(lambda: not team.pods() and team.recorded() == [("Cancelled", QUEUE, "")])
    team.wait(lambda: not team.jobs())
    if team.vcjobs():  # version 0.7.0 deletes it
        assert "CANCELLED" in torchx("status", handle)
