"""A running Job cannot be moved into another team's queue, with the chart's scheduler, controllers and history."""

import json

import pytest

from tests.support.e2e.accounts import OUR_ACCOUNT
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.controllers import wait
from tests.support.e2e.evicting import RECLAIM, Owner
from tests.support.workloads.operators import QUEUE, everything, indexed
from tests.system.e2e.running_history import history  # noqa: F401
from vcsched.history.access import AUDIENCE
from vcsched.kube.keys import CHARGED_TO

pytestmark = pytest.mark.controlplane


def test_a_job_stays_in_its_queue_until_the_other_one_allows_it(cluster, daemon, history, kubectl, installed):  # noqa: F811
    def charged():
        return [cluster.allocated(queue).get("cpu", "0") for queue in ("ours", "theirs")]

    def booked():
        jobs = json.loads(history.post("jobs", Authorization=f"Bearer {token}")[1])["jobs"]
        return [job["queue"] for job in jobs if job["name"] == "first"]

    def is_told():
        return any(
            event["reason"] == "QueueDenied" and event["message"].endswith("count against queue ours")
            for event in cluster.events("first")
        )

    home, other = cluster.default_namespace, f"{cluster.default_namespace}-b"
    token = kubectl("create", "token", OUR_ACCOUNT, "-n", SYSTEM, f"--audience={AUDIENCE}").stdout.strip()
    cluster.nodes(1, cpu=8)
    cluster.namespace(home)
    for queue, namespace in (("ours", home), ("theirs", other)):
        cluster.queue(queue, capability={"cpu": 2})["spec"]["allowedNamespaces"] = [namespace]
    cluster.submit()
    scheduler = daemon(configuration=RECLAIM)
    spec = indexed(2)
    spec["template"]["spec"]["restartPolicy"] = "Never"
    meta = {"name": "first", "annotations": {QUEUE: "ours"}}
    job = installed.request("POST", f"/apis/batch/v1/namespaces/{home}/jobs", {"metadata": meta, "spec": spec})
    try:
        cluster.api.create(pod | {"metadata": pod["metadata"] | {"namespace": home}} for pod in everything(job)[1:])
        wait(lambda: [cluster.condition(f"first-{n}", CHARGED_TO).get("message") for n in (0, 1)], ["ours", "ours"])

        kubectl("-n", home, "annotate", "--overwrite", "jobs.batch", "first", f"{QUEUE}=theirs")
        cluster.wait(is_told)
        scheduler.terminate()
        history.kill()
        cluster.gang("second", cpu=1, queue="ours")
        cluster.gang("owner", cpu=1, queue="theirs", namespace=other)
        cluster.submit()
        history.start()
        daemon(configuration=RECLAIM)

        Owner(cluster).stays(lambda: charged() == ["2", "1"] and cluster.why("second"))
        assert (cluster.bound("second"), booked()) == (0, ["ours"])

        opened = {"allowedNamespaces": [home, other], "capability": {"cpu": "4"}}
        cluster.api.merge("Queue", "theirs", {"spec": opened})
        wait(lambda: (charged(), booked()), (["1", "3"], ["theirs"]))

        for queue in "ours", "theirs":  # without lists, the history finds the queue by itself
            cluster.api.merge("Queue", queue, {"spec": {"allowedNamespaces": None, "capability": None}})
        kubectl("-n", home, "annotate", "--overwrite", "jobs.batch", "first", f"{QUEUE}=ours")
        wait(lambda: (charged(), booked()), (["3", "1"], ["ours"]))
        history.kill()
        kubectl("-n", home, "annotate", "--overwrite", "jobs.batch", "first", f"{QUEUE}=theirs")
        history.start()
        wait(lambda: (charged(), booked()), (["1", "3"], ["theirs"]))
    finally:
        kubectl("-n", home, "delete", "jobs.batch", "first")
        cluster.api.delete_all("Pod", other, gracePeriodSeconds="0")
        cluster.api.delete_all("PodGroup", other)
