"""The scheduler and the controllers run on the simulator with the flags and the configuration of the chart."""

import re
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.polling import Obj, eventually
from vcsched.cli.demo.stage import Program, controllers_arguments, scheduler_arguments
from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow

BATCH, FLOW = "batch.volcano.sh/v1alpha1", "flow.volcano.sh/v1alpha1"


@pytest.fixture(scope="module")
def cluster() -> Iterator[ApiServer]:
    """A simulator with both programs. At the end, they must exit with status 0 and have logged no warning or error."""
    world = World()
    world.nodes(4, cpu=8)
    settings = Settings(pace=Pace(start_s=0.02, stop_s=0.02))
    # Not pytest's folder: the path of the log-level socket may have 107 characters at most.
    with ApiServer(world.objects(), settings) as server, tempfile.TemporaryDirectory() as folder:
        kubeconfig = server.write_kubeconfig(Path(folder, "kubeconfig"))
        with (
            Program("scheduler", scheduler_arguments(kubeconfig, fast=True), Path(folder)) as scheduler,
            Program("controllers", controllers_arguments(kubeconfig), Path(folder)) as controllers,
        ):
            try:
                eventually(lambda: "controllers started" in controllers.log)
                eventually(lambda: bool(server.objects("Queue", "scheduling.volcano.sh/v1beta1")))
                yield server
            finally:
                statuses = [scheduler.stop(), controllers.stop()]
                logs = scheduler.log + controllers.log
                print(logs)
    assert statuses == [0, 0]
    assert re.findall(r"(?m)^(?:[WEF]\d{4} |Traceback).*", logs) == []


def template(run_seconds: str = "0.2", **annotations: str) -> Obj:
    container = {"name": "main", "image": "i", "resources": {"requests": {"cpu": "1"}}}
    return {
        "metadata": {"annotations": {"simulator.vcsched.io/run-seconds": run_seconds, **annotations}},
        "spec": {"schedulerName": "volcano", "restartPolicy": "Never", "containers": [container]},
    }


def create(server: ApiServer, api: str, kind: str, name: str, **fields: object) -> Obj:
    return server.create({"apiVersion": api, "kind": kind, "metadata": {"name": name}, **fields})


def status(server: ApiServer, api: str, kind: str, name: str) -> Obj:
    return next((each.get("status", {}) for each in server.objects(kind, api) if each["metadata"]["name"] == name), {})


def phase(server: ApiServer, name: str, api: str = BATCH, kind: str = "Job") -> str | None:
    return status(server, api, kind, name).get("state", {}).get("phase")


def test_both_programs_hold_their_leases(cluster: ApiServer) -> None:
    def held() -> set[str]:
        leases = cluster.objects("Lease", "coordination.k8s.io/v1")
        return {lease["metadata"]["name"] for lease in leases if lease["spec"]["holderIdentity"]}

    eventually(held, {"volcano", "vc-controller-manager"})


def test_a_vcjob_with_plugins_runs_to_completion(cluster: ApiServer) -> None:
    tasks = [{"name": "worker", "replicas": 3, "template": template()}]
    create(cluster, BATCH, "Job", "mpi", spec={"tasks": tasks, "plugins": {"env": [], "svc": [], "ssh": []}})

    eventually(lambda: phase(cluster, "mpi"), "Completed")

    assert status(cluster, BATCH, "Job", "mpi")["succeeded"] == 3


def test_a_vcjob_that_was_loaded_from_a_file_runs_to_completion(cluster: ApiServer) -> None:
    spec = {"tasks": [{"replicas": 1, "template": template()}]}
    cluster.load([{"apiVersion": BATCH, "kind": "Job", "metadata": {"name": "loaded"}, "spec": spec}])

    eventually(lambda: phase(cluster, "loaded"), "Completed")


def test_a_plain_job_gets_a_pod_group_and_runs_to_completion(cluster: ApiServer) -> None:
    gang = template(**{"scheduling.volcano.sh/group-min-member": "3"})
    job = create(cluster, "batch/v1", "Job", "train", spec={"parallelism": 3, "completions": 3, "template": gang})

    eventually(lambda: "completionTime" in status(cluster, "batch/v1", "Job", "train"))

    groups = {each["metadata"]["name"]: each for each in cluster.objects("PodGroup", "scheduling.volcano.sh/v1beta1")}
    assert groups[f"podgroup-{job['metadata']['uid']}"]["spec"]["minMember"] == 3


def test_a_command_aborts_a_vcjob(cluster: ApiServer) -> None:
    job = create(cluster, BATCH, "Job", "long", spec={"tasks": [{"replicas": 2, "template": template("3600")}]})
    eventually(lambda: phase(cluster, "long"), "Running")

    target = {"apiVersion": BATCH, "kind": "Job", "name": "long", "uid": job["metadata"]["uid"]}
    create(cluster, "bus.volcano.sh/v1alpha1", "Command", "abort", action="AbortJob", target=target)

    eventually(lambda: phase(cluster, "long"), "Aborted")


def test_a_task_with_depends_on_follows_the_other(cluster: ApiServer) -> None:
    later = {"name": "b", "replicas": 2, "template": template(), "dependsOn": {"name": ["a"]}}
    create(
        cluster, BATCH, "Job", "staged", spec={"tasks": [later, {"name": "a", "replicas": 2, "template": template()}]}
    )

    eventually(lambda: phase(cluster, "staged"), "Completed")


def test_a_job_flow_runs_its_steps(cluster: ApiServer) -> None:
    for name in ("first", "second"):
        create(cluster, FLOW, "JobTemplate", name, spec={"tasks": [{"replicas": 1, "template": template()}]})
    flows = [{"name": "first"}, {"name": "second", "dependsOn": {"targets": ["first"]}}]
    create(cluster, FLOW, "JobFlow", "flow", spec={"flows": flows})

    eventually(lambda: phase(cluster, "flow", FLOW, "JobFlow"), "Succeed")


def test_an_evicted_pod_restarts_a_vcjob_that_a_failed_pod_would_terminate(cluster: ApiServer) -> None:
    policies = [{"event": "PodFailed", "action": "TerminateJob"}, {"event": "PodEvicted", "action": "RestartJob"}]
    tasks = [{"name": "w", "replicas": 1, "template": template("3600")}]
    create(cluster, BATCH, "Job", "evicted", spec={"tasks": tasks, "policies": policies})
    eventually(lambda: phase(cluster, "evicted"), "Running")

    cluster.call(lambda simulation: simulation.registry.evict("default", "evicted-w-0", {}))

    eventually(lambda: "version" in status(cluster, BATCH, "Job", "evicted"))
    restarted = status(cluster, BATCH, "Job", "evicted")
    assert (restarted["version"], restarted.get("retryCount", 0)) == (1, 0)  # a disruption uses no retry
    eventually(lambda: phase(cluster, "evicted"), "Running")
