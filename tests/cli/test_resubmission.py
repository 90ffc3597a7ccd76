"""A job is deleted and submitted again while its old pod may still run. tests/cli/test_fence.py has pods that were
force-deleted."""

import pytest

from tests.support.cli.stage import (
    Stage,
    nothing_else,  # noqa: F401
)
from tests.support.workloads.operators import pod, template
from vcsched.cli.client.cluster import connected
from vcsched.cli.submit import namesakes, policies
from vcsched.client import Client, RefusedError
from vcsched.kube import keys
from vcsched.kube.http.login import Login
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow


@pytest.fixture
def stage(tmp_path, monkeypatch):
    """The pod of the deleted job `run` is on a node that does not answer."""
    monkeypatch.setattr(namesakes, "STOP_S", 0)
    monkeypatch.setattr(policies, "CREATION_S", 0)
    old = pod("run-0-old", template(nodeName="cut-off"), labels={keys.BATCH_JOB_NAME: "run"})
    with ApiServer([*World().objects(), old | {"status": {"phase": "Running"}}]) as server:
        server.delete("pods", "run-0-old")
        yield Stage(server, tmp_path)


def test_the_same_name_is_refused_while_the_old_pod_may_run(stage):
    for flags in "", "--force":
        done = stage.run(f"submit --image a --name run {flags} python train.py")
        assert (done.exit_code, "run-0-old" in done.stderr, "cut-off" in done.stderr) == (1, True, True)
    with pytest.raises(RefusedError, match="run-0-old"):
        Client(kubeconfig=stage.kubeconfig).submit(image="a", name="run", command=["python", "train.py"])

    assert stage.names("Job", "batch/v1") == []


@pytest.mark.parametrize("flags", ["--name other", "--name run --force-delete"])
def test_another_name_and_a_user_who_accepts_two_copies_are_not_refused(stage, flags):
    assert stage.run(f"submit --image a {flags} python train.py").exit_code == 0


def test_the_job_is_created_as_soon_as_the_old_pod_has_stopped(stage, monkeypatch):
    path = "/api/v1/namespaces/default/pods/run-0-old/status"

    def stop(_):
        assert stage.names("Job", "batch/v1") == []
        with connected(Login.load(str(stage.kubeconfig))) as api:
            api.request("PATCH", path, {"status": {"phase": "Failed"}})

    monkeypatch.setattr(namesakes, "say", stop)  # it says that it waits

    assert stage.run("submit --image a --name run python train.py").exit_code == 0
    assert stage.names("Job", "batch/v1") == ["run"]
