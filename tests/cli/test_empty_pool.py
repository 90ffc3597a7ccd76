"""The commands and the daemon's own processes, on a cluster whose autoscaler has removed all GPU nodes."""

from datetime import UTC, datetime

import pytest
from click.testing import CliRunner

from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import as_installed
from vcsched.cli.main import main
from vcsched.kube.keys import NVIDIA_GPU, ZONE
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow

STATUS = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "cluster-autoscaler-status", "namespace": "kube-system"},
}


@pytest.fixture(scope="module")
def server():
    world = World()
    world.nodes(1, cpu=8, labels={ZONE: "a"})
    with ApiServer([*world.objects(), STATUS]) as server:
        yield server


@pytest.fixture(scope="module")
def run(server, tmp_path_factory):
    kubeconfig = server.write_kubeconfig(tmp_path_factory.mktemp("empty") / "kubeconfig")
    with as_installed(kubeconfig) as daemon:

        def invoke(line):
            return CliRunner().invoke(main, f"--kubeconfig={kubeconfig} {line} --daemon={daemon.healthz}")

        wait(lambda: "default" in invoke("queues").stdout)
        yield invoke


def test_a_queue_limits_gpus_that_no_node_has_yet(run):
    done = run(f"queue create team --capability {NVIDIA_GPU}=16 --capability {NVIDIA_GPU}:h100=8")

    assert (done.exit_code, done.stdout) == (0, "queue/team created\n"), done.output
    (warning,) = done.stderr.splitlines()
    assert "of the type h100" in warning


def test_a_job_waits_for_nodes_until_the_autoscaler_refuses(run, server):
    done = run("submit --name train --image i --gpus 8 --gpu-type h100")
    assert (done.exit_code, "it waits for nodes" in done.output) == (0, True), done.output
    assert "only if the autoscaler adds nodes with nvidia.com/gpu.product=h100" in done.stderr
    assert "GPU" in run("jobs").stdout.splitlines()[0]
    assert "starts when its new nodes are ready" in run("when train").stdout
    (pod,) = [pod for pod in server.objects("Pod") if pod["metadata"]["name"].startswith("train")]

    event = {
        "metadata": {"name": "refusal"},
        "involvedObject": {"kind": "Pod", "uid": pod["metadata"]["uid"]},
        "source": {"component": "cluster-autoscaler"},
        "reason": "NotTriggerScaleUp",
        "message": "max node group size reached",
        "lastTimestamp": datetime.now(UTC).isoformat(timespec="seconds"),
    }
    server.create({"apiVersion": "v1", "kind": "Event", **event})

    wait(lambda: 'the autoscaler says "max node group size reached"' in run("jobs -o wide").stdout)
    assert "no estimate, since it depends on the autoscaler" in run("when train").stdout


def test_request_pods_are_no_jobs_and_go_with_their_gang(run, server):
    def request_pods():
        return len(server.objects("Pod", namespace="volcano-system"))

    done = run(f"submit --name zonal --image i --gpus 8 --pods 2 --rack {ZONE}")
    assert done.exit_code == 0, done.output
    wait(request_pods, 2)
    assert "node-request" not in run("jobs -A").stdout

    server.delete("jobs", "zonal", group="batch")

    wait(request_pods, 0)


@pytest.mark.parametrize(("zone", "is_doubted"), [("a", False), ("aa", True)])
def test_a_selector_that_no_node_or_pool_has_gets_a_note(run, zone, is_doubted):
    done = run(f"submit --dry-run --image i --gpus 8 --selector {ZONE}={zone}")

    assert "would ask the autoscaler" in done.stderr
    assert (f"{ZONE}={zone}; the known values are a" in done.stderr) == is_doubted
