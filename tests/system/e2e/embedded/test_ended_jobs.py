"""How the end of a job shows in the real scheduler, the real history and the commands."""

from contextlib import closing
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from tests.support.cli.scripted_logs import ended
from tests.support.e2e.api import Api
from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import as_installed
from tests.support.history.process import History
from tests.support.workloads.operators import made, pod, template
from vcsched.cli.main import main
from vcsched.client import Client
from vcsched.client.workloads import cancellation
from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow


@pytest.fixture
def site(tmp_path):
    """A cluster with a history. `scheduler()` runs a scheduler, and `run` a command."""
    world = World()
    world.nodes(1, cpu=64, memory="64Gi")
    with ApiServer(world.objects(), Settings(pace=Pace(start_s=0.02, stop_s=0.02))) as server:
        config = server.write_kubeconfig(tmp_path / "kubeconfig")
        with closing(History(config, tmp_path, f"sqlite:///{tmp_path}/history.db")) as history:
            history.start()
            yield SimpleNamespace(
                server=server,
                config=config,
                scheduler=lambda: as_installed(config, f"--history-url={history.url}"),
                run=lambda *words: CliRunner().invoke(main, [f"--kubeconfig={config}", *words]),
            )


def test_the_timeline_says_who_cancelled_a_job_and_why(site, monkeypatch):
    monkeypatch.setattr(cancellation, "user_of", lambda _: "ada")  # the embedded API server knows no users
    with site.scheduler() as daemon:
        client = Client(kubeconfig=site.config, daemon=daemon.healthz)
        job = client.submit(image="a", name="train")
        client.wait(job, until="start", timeout=30)

        site.run("cancel", "job/train", "--reason=wrong data")

        result = client.wait(job, timeout=30)
        assert result.state == "Cancelled"
        assert result.message.endswith(said := "it was cancelled by ada: wrong data")
        assert said in site.run("explain", "job/train", "--history", f"--daemon={daemon.healthz}").output


def test_a_dependency_that_succeeds_and_is_removed_while_no_scheduler_runs_is_met(site):
    with site.scheduler() as daemon:
        client = Client(kubeconfig=site.config, daemon=daemon.healthz)
        client.wait(client.submit(image="a", name="first"), until="start", timeout=30)
        second = client.submit(image="a", name="second", options=["--after=first"])
        wait(lambda: "first" in str(client.explain(second)))
    with closing(Api(site.config)) as api:
        complete = {"status": {"conditions": [{"type": "Complete", "status": "True"}]}}
        api.call(api.request("PATCH", "apis/batch/v1/namespaces/default/jobs/first/status", complete))
    site.run("cancel", "job/first")

    with site.scheduler() as daemon:
        client = Client(kubeconfig=site.config, daemon=daemon.healthz)
        assert client.wait(second, until="start", timeout=60).state == "Running"


def test_logs_call_a_deleted_job_cancelled_although_its_pods_have_failed(site):
    left = pod("train-0", template(nodeName="n-0"), made("batch/v1", "Job", "train", {}))
    deleted = {"deletionTimestamp": "2030-01-01T00:00:00Z", "deletionGracePeriodSeconds": 30}
    left["metadata"] |= deleted | {"finalizers": ["example.com/keep"]}
    site.server.load([left | {"status": ended(143)}])

    said = site.run("logs", "train").output

    assert "job/train was cancelled" in said
    assert "failed" not in said
