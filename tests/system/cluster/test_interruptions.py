"""A plain Job whose program exits with 0 at SIGTERM is evicted, after a `helm install` with the default admission."""

import json
import time

import pytest
import yaml

from tests.system.cluster.company import is_undisturbed, make_tree, restart_schedulers, run_controllers, serving
from tests.system.cluster.helm import helm, install
from tests.system.cluster.kubectl import JOBS, ROOT, apply, container, get, has, kubectl, name_of, running, wait

SAVES = """
import signal, sys, time
signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
print("ready")
time.sleep(3600)
"""


@pytest.fixture(scope="module")
def installed(empty_cluster):
    install()
    make_tree()
    yield
    helm("uninstall", "vcsched")


@pytest.fixture
def service(installed):
    with serving() as pod:
        yield pod


def ready() -> set[str]:
    """Return the running pods whose program handles SIGTERM."""
    return {name for name in map(name_of, running("train")) if "ready" in kubectl("logs", name, ok=False)}


@pytest.mark.parametrize("are_controllers_down", [False, True])
def test_an_evicted_gang_that_exits_with_0_runs_again(service, are_controllers_down):
    job = yaml.safe_load((ROOT / "examples" / "job.yaml").read_text())
    job["spec"]["template"]["spec"]["containers"] = [container(SAVES)]
    job["spec"]["template"]["metadata"]["annotations"]["scheduling.volcano.sh/queue-name"] = "training"
    apply(job)
    wait(lambda: len(ready()) == 3)
    evicted = ready()
    if are_controllers_down:
        run_controllers(0)

    for name in evicted:
        eviction = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})
        kubectl("create", "--raw", f"/api/v1/namespaces/{JOBS}/pods/{name}/eviction", "-f", "-", given=eviction)

    if are_controllers_down:
        restart_schedulers()
        time.sleep(15)  # the programs have exited, and their kubelets have tried to report that
        run_controllers(1)
    wait(lambda: not evicted & set(map(name_of, get("pods"))))
    wait(lambda: len(ready()) == 3 or has(get("job.batch", "train"), "Complete"))
    status = get("job.batch", "train")["status"]
    assert (status.get("active"), status.get("succeeded", 0), status.get("failed", 0)) == (3, 0, 0)
    assert is_undisturbed(service)


def test_a_service_replaces_its_pod_while_the_controllers_are_down(service):
    run_controllers(0)

    kubectl("delete", "pod", name_of(service), "--timeout=60s")

    kubectl("rollout", "status", "deployment/service", "--timeout=60s")
    run_controllers(1)
