"""Three teams share two nodes of four GPUs. One borrows all of them, and another reclaims its half."""

import time
from contextlib import contextmanager

import pytest

from tests.system.cluster.kubectl import SYSTEM, VCSCHED, get, kubectl, leader, rolled_out, run, running, wait
from tests.system.cluster.teams import submit
from tests.system.cluster.users import granted, offer_gpus

RECLAIM_S = 40
"""Less than the minute for which a queue keeps the share of pods that may be restarting."""


@pytest.fixture(scope="module")
def user(empty_cluster, tmp_path_factory):
    path = tmp_path_factory.mktemp("user") / "kubeconfig"
    with granted(path, "--set=custom.scheduler_reclaim_enable=true", gpus=4) as made:
        for queue in ("misc", "vision", "nlp"):
            run(VCSCHED, "queue", "create", queue)
        yield made


def test_completed_jobs_of_other_queues_do_not_delay_a_reclaim(user):
    for queue in ("misc", "vision"):
        submit(user, f"-q {queue} --name small-{queue} --gpus 1", "import time; time.sleep(3)")
    kubectl("wait", "--for=condition=Complete", "jobs.batch", "--all", "--timeout=240s")
    borrow_all_gpus(user)

    submit(user, "-q nlp --name owner --gpus 4")

    wait_for_the_reclaim()


@pytest.mark.parametrize("gpus", ["4", "0"], ids=["uncordon", "driver upgrade"])
def test_a_job_that_was_not_admitted_reclaims_once_a_drained_node_is_back(user, gpus):
    """While the drained node offers its GPUs, the job may also be admitted and wait."""
    borrow_all_gpus(user)

    with drained(running("borrower")[0]["spec"]["nodeName"], gpus):
        kubectl("rollout", "restart", "deployment/vcsched-scheduler", namespace=SYSTEM)
        rolled_out("vcsched-scheduler", "vcsched-controllers")
        leader()
        wait(lambda: get("pods", "-l", "job-name=borrower", "--field-selector=status.phase=Pending"))
        submit(user, "-q nlp --name owner --gpus 4")
        wait(lambda: is_told_to_wait("nlp", {"Pending"} if gpus == "0" else {"Pending", "Inqueue"}))

    wait_for_the_reclaim()


def borrow_all_gpus(user):
    submit(user, "-q vision --name borrower --pods 2 --gpus 4")
    wait(lambda: len(running("borrower")) == 2)


@contextmanager
def drained(node, gpus):
    """Drain a node, which offers so many GPUs meanwhile."""
    try:
        kubectl("drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=240s")
        offer_gpus(node, gpus)
        yield
    finally:
        kubectl("uncordon", node)
        offer_gpus(node, "4")


def is_told_to_wait(queue, phases):
    groups = [each for each in get("podgroups.scheduling.volcano.sh") if each["spec"]["queue"] == queue]
    statuses = [each.get("status", {}) for each in groups]
    return any(status.get("phase") in phases and status.get("conditions") for status in statuses)


def wait_for_the_reclaim():
    """Wait until the owner runs, and check that it evicted the borrower instead of finding a free node."""
    began = time.monotonic()
    wait(lambda: running("owner"), RECLAIM_S)
    print(f"the owner ran after {time.monotonic() - began:.0f} s")
    assert any("reclaim" in each["message"] for each in get("events", "--field-selector=reason=Evict"))
    wait(lambda: not running("borrower"))
