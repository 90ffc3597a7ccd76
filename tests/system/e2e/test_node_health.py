"""A node that rejects pods, and a planned maintenance, on a real API server with the chart's roles."""

import pytest
from click.testing import CliRunner

from tests.support.e2e.api import path
from vcsched.cli.main import main

pytestmark = pytest.mark.controlplane

BATCH = "batch.volcano.sh/v1alpha1"


def test_a_rejected_vcjob_moves_and_a_long_job_waits_for_a_maintenance(installed, cluster, daemon, request):
    def run(line):
        return CliRunner().invoke(main, [f"--kubeconfig={installed.admin}", *line.split()]).output

    def nodes():
        return [pod["spec"].get("nodeName") for pod in cluster.pods()]

    home, api = cluster.default_namespace, cluster.api
    containers = [{"name": "main", "image": "busybox", "resources": {"limits": {"cpu": "1"}}}]
    task = {"name": "worker", "replicas": 1, "template": {"spec": {"restartPolicy": "Never", "containers": containers}}}
    spec = {"policies": [{"event": "PodFailed", "action": "RestartJob"}], "tasks": [task]}
    meta = {"name": "train", "namespace": home}
    cluster.namespace(home)
    cluster.nodes(2, cpu=8)
    cluster.kubelet.run = False
    scheduler = daemon()
    cluster.submit()
    vcjobs = f"apis/{BATCH}/namespaces/{home}/jobs"
    api.call(api.request("POST", vcjobs, {"apiVersion": BATCH, "kind": "Job", "metadata": meta, "spec": spec}))
    request.addfinalizer(lambda: api.call(api.request("DELETE", f"{vcjobs}/train")))
    cluster.wait(cluster.bound)
    (bad,) = nodes()
    (good,) = {"n-0", "n-1"} - {bad}

    rejection = {"status": {"phase": "Failed", "reason": "UnexpectedAdmissionError"}}
    api.call(api.request("PATCH", path("Pod", home, "train-worker-0") + "/status", rejection))

    cluster.wait(lambda: nodes() == [good])
    cluster.kubelet.resume()
    cluster.wait(lambda: api.list("Event", "default", fieldSelector=f"reason=NodeSetAside,involvedObject.name={bad}"))
    assert "\nvcsched_nodes_set_aside 1.0" in scheduler.metrics()
    assert "the kubelet rejects pods" in run(f"explain node {bad} --daemon {scheduler.healthz}")

    announce = f"maintenance {good} --at 2h --for 1h"
    assert "planned" in run(f"{announce} --dry-run")
    assert run("maintenance") == "No maintenance is announced.\n"
    run(announce)
    cluster.wait(lambda: "maintenance due" in run(f"nodes --daemon {scheduler.healthz}"))
    cluster.gang("long", cpu=1)
    cluster.gang("short", cpu=1, spec={"activeDeadlineSeconds": 3600})
    cluster.submit()

    cluster.wait(lambda: cluster.bound("short") and f"node {good} is due for maintenance" in cluster.why("long"))
    assert not cluster.bound("long")
    run("maintenance --all --clear")
    cluster.wait(lambda: cluster.bound("long"))
