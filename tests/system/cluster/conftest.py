"""An empty cluster for each test file, and an empty namespace for each test. Collected only by `make cluster-test`."""

import json

import pytest

from tests.system.cluster.kubectl import IMAGE, JOBS, OTHER, ROOT, SLOT, SYSTEM, get, kubectl, name_of

collect_ignore_glob = [] if IMAGE else ["test_*.py"]


@pytest.fixture(scope="module")
def empty_cluster():
    """The tests delete the CRDs and their namespaces afterwards, so they refuse a cluster that has any of them."""
    names = [name_of(each) for kind in ("crd", "namespaces") for each in get(kind)]
    if taken := [name for name in names if name in (SYSTEM, JOBS, OTHER) or name.endswith(".volcano.sh")]:
        pytest.exit(f"the cluster has {taken[0]}; these tests need one without Volcano or vcsched", 2)
    node = name_of(next(node for node in get("nodes") if not node["spec"].get("taints")))

    def offer(slots):
        patch = json.dumps({"status": {"capacity": {SLOT: slots}, "allocatable": {SLOT: slots}}})
        kubectl("patch", "node", node, "--subresource=status", "--type=merge", "-p", patch)

    offer("8")
    kubectl("create", "namespace", JOBS)
    kubectl("create", "namespace", SYSTEM, "--save-config")
    kubectl("label", "namespace", SYSTEM, "pod-security.kubernetes.io/enforce=restricted")
    yield
    kubectl("delete", "namespace", JOBS, OTHER, "--ignore-not-found")
    kubectl("delete", "--ignore-not-found", "-k", ROOT / "deploy" / "first")
    offer(None)


@pytest.fixture(autouse=True)
def _report_and_clean_up(empty_cluster):
    yield
    # pytest shows this if the test failed
    print(kubectl("get", "pods,events", "-o", "wide"), kubectl("get", "pods,events", namespace=SYSTEM))
    print(kubectl("logs", "-l", "app.kubernetes.io/name=vcsched", "--tail=20", "--prefix", namespace=SYSTEM, ok=False))
    kubectl("delete", "jobs.batch,pods,events", "--all")
