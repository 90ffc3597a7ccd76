"""The process: the lease, Volcano's controllers beside it, the hand-over in both directions, and being killed."""

from collections import Counter

import pytest

from tests.support.controller_objects import job, obj, on, pod_spec, task
from tests.support.e2e.controllers import ACCOUNT, Controllers, wait
from vcsched.controllers import kinds
from vcsched.controllers.objects import owned_meta

pytestmark = pytest.mark.controlplane

LEASE = "/apis/coordination.k8s.io/v1/namespaces/volcano-system/leases/vc-controller-manager"


def writes(plane, user):
    ours = [one for one in plane.asked() if ACCOUNT in one.user and one.namespace == user.namespace]
    return [one for one in ours if one.verb in ("create", "update", "patch", "delete") and one.resource != "events"]


def as_volcano_leaves_it(user):
    """Create a running job in its second run, with the objects and the spelling of Volcano's webhook and controller."""
    defaults = {"schedulerName": "volcano", "minAvailable": 2, "plugins": {"svc": []}}
    made = job(task("w", 2, pod_spec({"memory": "1Gi"}), minAvailable=2), policies=[on("*", "RestartJob")], **defaults)
    owner = user.create(made)
    group = f"j-{owner['metadata']['uid']}"

    def owned(resource, name, **body):
        return obj(resource, name) | {"metadata": owned_meta(kinds.JOB, owner, name), **body}

    resources = {"pods": "2", "count/pods": "2", "memory": "2147483648", "requests.memory": "2Gi"}
    spec = {"minMember": 2, "minTaskMember": {"w": 2}, "minResources": resources}
    user.create(owned(kinds.POD_GROUP, group, spec=spec, status={"phase": "Running"}))
    hosts = {"w.host": "j-w-0.j\nj-w-1.j", "VC_W_HOSTS": "j-w-0.j,j-w-1.j", "VC_W_NUM": "2"}
    user.create(owned(kinds.CONFIG_MAP, "j-svc", data=hosts))
    for name in ("j-w-0", "j-w-1"):
        pod = owned(kinds.POD, name, spec=pod_spec(schedulerName="volcano"))
        annotations = {"volcano.sh/job-name": "j", "volcano.sh/task-spec": "w", "volcano.sh/job-version": "2"}
        pod["metadata"]["annotations"] = annotations | {"scheduling.k8s.io/group-name": group}
        user.create(pod)
        user.set_pod(name, "Running")
    status = {"state": {"phase": "Running"}, "minAvailable": 2, "running": 2, "version": 2, "retryCount": 1}
    status |= {"taskStatusCount": {"w": {"phase": {"Running": 2}}}, "controlledResources": {"plugin-svc": "svc"}}
    user.patch(kinds.JOB, "j", {"status": status}, "status")


def test_jobs_are_handed_over_to_volcano_and_back_without_a_write(user, plane, controllers):
    user.start(job(task(""), name="ours", plugins={"pytorch": []}))
    user.create(obj(kinds.POD, "impostor", pod_spec(), labels={"app": "volcano-controller"}))
    wait(lambda: any(one.resource == "subjectaccessreviews" for one in plane.asked()))
    user.start(job(name="unimpressed"))
    volcano = obj(kinds.POD, "volcano-controllers-0", pod_spec(), labels={"app": "volcano-controller"})

    plane.request("POST", kinds.POD.path("volcano-system"), volcano)
    assert controllers.process.wait(60) == 1
    assert plane.request("GET", LEASE)["spec"]["holderIdentity"] == ""
    controllers.start(until="Volcano's controllers run in pod volcano-system/volcano-controllers-0")
    assert controllers.process.wait(60) == 1

    # Volcano's controller applies no defaults itself, and would never remove a finalizer of ours.
    ours = user.get(kinds.JOB, "ours")
    assert (ours["spec"]["minAvailable"], ours["spec"]["tasks"][0]["name"]) == (1, "default0")
    assert ours["status"]["controlledResources"] == {"plugin-pytorch": "pytorch", "plugin-svc": "svc"}
    assert not {"finalizers", "annotations"} & ours["metadata"].keys()

    as_volcano_leaves_it(user)
    pods, written = user.pods(), len(writes(plane, user))
    plane.request("DELETE", kinds.POD.path("volcano-system", "volcano-controllers-0"))
    controllers.start()
    user.start(job(name="later"))
    assert [one for one in writes(plane, user)[written:] if not one.name.startswith("later")] == []
    assert user.pods().items() >= pods.items()
    user.set_pod("j-w-0", "Failed", 1)
    wait(lambda: user.status()["version"], 3)


def test_killed_halfway_it_creates_nothing_twice_and_loses_nothing(user, plane, controllers):
    user.start(job(task(replicas=2), name="evicted", policies=[on("PodEvicted", "RestartJob")]))
    user.start(job(name="suspended"))
    names = [f"big{number}" for number in range(10)]
    for name in names:
        user.create(job(task(replicas=20), name=name, plugins={"svc": []}))
        user.until("Pending", name)
    assert controllers.stop() == 0
    for name in names:
        user.admit(name)

    controllers.start("--kube-api-qps=40", "--kube-api-burst=60")
    wait(lambda: len(user.pods()) > 20)
    controllers.kill()
    halfway = user.pods()
    user.delete(kinds.POD, "evicted-w-1")
    target = {"apiVersion": kinds.JOB.api_version, "kind": "Job", "name": "suspended"}
    user.create(obj(kinds.COMMAND, "c") | {"action": "AbortJob", "target": target})
    plane.request("DELETE", LEASE)  # instead of waiting 15 s for it to expire
    controllers.start()

    for name in names:
        wait(lambda name=name: user.status(name).get("pending"), 20)
    wait(lambda: user.status("evicted").get("retryCount"), 1)
    user.until("Aborted", "suspended")
    assert len(halfway) < 200
    assert user.pods().items() >= {name: uid for name, uid in halfway.items() if name.startswith("big")}.items()
    made = Counter((one.resource, one.name) for one in writes(plane, user) if one.code == 201 and "big" in one.name)
    assert set(made.values()) == {1}


def test_a_standby_takes_over_and_runs_only_the_controllers_it_is_given(user, plane, account, controllers):
    standby = Controllers(account, plane.folder / "standby.log", "--controllers=*,-job-controller")
    try:
        standby.start(until="stands by")
        assert standby.get("/readyz") == "ok"
        assert "vcsched_controllers_leader 0" in standby.get("/metrics")
        assert controllers.stop() == 0
        wait(lambda: "controllers started" in standby.log)
        user.create(job())
        user.create(obj(kinds.POD, "plain", pod_spec(schedulerName="volcano")))
        wait(lambda: user.all(kinds.POD_GROUP))
        assert (user.status(), standby.stop()) == ({}, 0)
    finally:
        standby.close()
        if controllers.process.poll() is not None:
            controllers.start()
    user.run()
