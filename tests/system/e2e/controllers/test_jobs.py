"""The black-box cases of spec 09 §14, the job rows of 08 §10.4, and the job requests of vcctl (08 §7)."""

import base64
import json
import time

import pytest

from tests.support.controller_objects import PARTS, cron, flow, job, obj, on, pod_spec, queue, task
from tests.support.controlplane.kubectl import kubectl
from tests.support.e2e.controllers import wait
from tests.system.e2e.controllers.user import QUOTA
from vcsched.controllers import kinds
from vcsched.controllers.objects import at, owned_meta, seconds, timestamp

pytestmark = pytest.mark.controlplane


def phases(status):
    return [condition["status"] for condition in status["conditions"]]


def scale(user, replicas, least):
    spec = user.field(kinds.JOB, "j", "spec")
    spec["tasks"][0] |= {"replicas": replicas, "minAvailable": least}
    user.patch(kinds.JOB, "j", {"spec": spec | {"minAvailable": least}})


def test_c1_no_pod_exists_before_the_group_is_admitted(user):
    amounts = {"cpu": "1000m", "memory": "1000Mi", "nvidia.com/gpu": "1"}
    user.create(job(task("a", 2, pod_spec(amounts, amounts)), task("b", 1), minAvailable=3))
    user.until("Pending")

    both = {"cpu": "2", "memory": "2000Mi"}
    assert user.group()["spec"] == {
        "minMember": 3,
        "minTaskMember": {"a": 2, "b": 1},
        "queue": "default",
        "minResources": {"pods": "3", "count/pods": "3", "nvidia.com/gpu": "2", "requests.nvidia.com/gpu": "2"}
        | {side + name: amount for name, amount in both.items() for side in ("", "requests.", "limits.")},
    }
    waits = {"type": "Unschedulable", "status": "True", "message": "queue is full"}
    user.patch(kinds.POD_GROUP, user.group()["metadata"]["name"], {"status": {"conditions": [waits]}})
    assert user.event("PodGroupPending") == f"PodGroup {user.namespace}:j unschedulable, reason: queue is full"
    assert user.pods() == {}
    user.admit()
    wait(lambda: sorted(user.pods()), ["j-a-0", "j-a-1", "j-b-0"])
    wait(lambda: user.status().get("pending"), 3)


def test_c2_a_job_that_always_fails_runs_three_times(user):
    user.create(job(policies=[on("PodFailed", "RestartJob")]))
    runs = set()
    for run in range(1, 4):
        runs.add(user.run()["j-w-0"])
        user.set_pod("j-w-0", "Failed", 1)
        wait(lambda: user.status().get("retryCount"), run)

    status = user.until("Failed")
    assert (len(runs), status["retryCount"], status["failed"]) == (3, 3, 1)
    assert user.field(kinds.POD, "j-w-0", "status", "phase") == "Failed"


def test_c3_a_task_policy_comes_before_that_of_the_job(user):
    tasks = task("a", 2, policies=[on(137, "RestartTask")]), task("b")
    before = user.start(job(*tasks, policies=[on("PodFailed", "AbortJob")], plugins={"ssh": []}))
    kept = user.group()["metadata"]["uid"], user.field(kinds.SECRET, "j-ssh", "data")

    user.set_pod("j-a-0", "Failed", 137)
    wait(lambda: sorted(dict(user.pods().items() - before.items())), ["j-a-0", "j-a-1"])
    assert user.pods()["j-b-0"] == before["j-b-0"]
    assert (user.group()["metadata"]["uid"], user.field(kinds.SECRET, "j-ssh", "data")) == kept
    user.set_pod("j-a-0", "Failed", 1)
    assert user.until("Aborted")["retryCount"] == 1


def test_c4_a_pod_may_be_pending_until_the_timeout(user):
    user.start(job(name="runs", policies=[on("PodPending", "AbortJob", timeout="1h")]))
    user.create(job(policies=[on("PodPending", "AbortJob", timeout="2s")]))
    began = time.time()
    user.admit()

    status = user.until("Aborted")
    assert seconds(status["state"]["lastTransitionTime"]) >= int(began) + 2
    assert user.status("runs")["state"]["phase"] == "Running"


def test_c5_an_eviction_restarts_the_job_with_a_new_group(user):
    before = user.start(job(task(replicas=2), policies=[on("PodEvicted", "RestartJob")]))
    group = user.group()["metadata"]

    user.delete(kinds.POD, "j-w-1")
    wait(lambda: user.status().get("version"), 1)
    after = user.run()

    assert user.status()["retryCount"] == 1
    assert set(after.values()).isdisjoint(before.values())
    assert user.group()["metadata"]["uid"] != group["uid"]


@pytest.mark.parametrize(("action", "ends"), [("AbortJob", "Abort"), ("TerminateJob", "Terminat")])
def test_an_eviction_stops_the_job_once_its_pods_are_gone(user, action, ends):
    user.start(job(task(replicas=2), policies=[on("PodEvicted", action)]))
    user.patch(kinds.POD, "j-w-0", {"metadata": {"finalizers": ["example.com/slow"]}})

    user.delete(kinds.POD, "j-w-1")
    assert user.until(f"{ends}ing")
    wait(lambda: user.status().get("terminating"), 1)
    user.patch(kinds.POD, "j-w-0", {"metadata": {"finalizers": None}})
    user.until(f"{ends}ed")


@pytest.mark.parametrize(
    ("action", "last"), [("RestartJob", ["Restarting", "Pending"]), ("AbortJob", ["Aborting", "Aborted"])]
)
def test_a_group_in_phase_unknown_raises_its_event(user, action, last):
    user.start(job(policies=[on("Unknown", action)]))
    user.admit(phase="Unknown")
    wait(lambda: phases(user.status())[-2:], last)


def test_a_partition_is_restarted_alone(user):
    before = user.start(job(task(replicas=4, partitionPolicy=PARTS), policies=[on("PodFailed", "RestartPartition")]))
    user.set_pod("j-w-3", "Failed", 1)

    wait(lambda: sorted(dict(user.pods().items() - before.items())), ["j-w-2", "j-w-3"])
    assert user.group()["spec"]["subGroupPolicy"][0]["subGroupSize"] == 2


def test_c6_vcctl_runs_suspends_resumes_and_deletes_a_job(user):
    unnamed = {"replicas": 2, "template": {"metadata": {"name": "j", "creationTimestamp": None}, "spec": pod_spec()}}
    user.create(job(unnamed, minAvailable=1, schedulerName="volcano", plugins={"svc": []}))
    assert sorted(user.run()) == ["j-default0-0", "j-default0-1"]

    for _ in range(2):  # running, then pending
        user.command("AbortJob")
        user.until("Aborted")
        assert (user.pods(), user.group(), user.all(kinds.SERVICE)) == ({}, None, {})
        user.command("ResumeJob")
        user.until("Pending")
    user.run()

    assert phases(user.status())[-3:] == ["Restarting", "Pending", "Running"]
    assert "retryCount" not in user.status()
    assert list(user.all(kinds.SERVICE)) == ["j"]
    assert "command AbortJob" in user.event("CommandIssued")
    assert (
        len(
            user.request("GET", kinds.POD, labelSelector="volcano.sh/job-name=j,volcano.sh/queue-name=default")["items"]
        )
        == 2
    )
    user.delete(kinds.JOB, "j")
    assert user.get(kinds.JOB, "j") is None


def test_c7_min_success_completes_the_job_at_once(user, controllers):
    user.start(job(task(replicas=4), minSuccess=1))
    user.set_pod("j-w-2", "Succeeded")

    user.until("Completed")
    wait(lambda: (list(user.pods()), user.group()), (["j-w-2"], None))
    assert user.status()["succeeded"] == 1
    assert f'phase_count{{job_name="{user.namespace}/j",queue_name="default"}} 1' in controllers.get("/metrics")


@pytest.mark.parametrize(("succeed", "phase"), [(2, "Completed"), (1, "Failed")])
def test_c8_an_elastic_job_needs_its_minimum_to_succeed(user, succeed, phase):
    user.start(job(task(replicas=4, minAvailable=2), minAvailable=2))
    for index in range(4):
        user.set_pod(f"j-w-{index}", *(("Succeeded", 0) if index < succeed else ("Failed", 1)))
    user.until(phase)


def test_c9_a_task_waits_until_the_one_it_depends_on_is_ready(user):
    user.create(job(task("master"), task("worker", 2, dependsOn={"name": ["master"]}), minAvailable=1))
    user.admit()
    user.set_pod("j-master-0", "Running", ready=False)
    user.until("Running")

    assert list(user.pods()) == ["j-master-0"]
    user.set_pod("j-master-0", "Running")
    wait(lambda: len(user.pods()), 3)


def test_the_stages_on_a_podgroup_follow_the_minimum_of_its_job(user):
    def has_stages():
        return "vcsched.io/task-stages" in user.group()["metadata"].get("annotations", {})

    user.create(job(task("master"), task("worker", 2, dependsOn={"name": ["master"]})))
    user.admit()
    assert has_stages()
    for minimum in (1, 3):
        user.patch(kinds.JOB, "j", {"spec": {"minAvailable": minimum}})
        wait(has_stages, minimum == 3)


def test_c10_scaling_changes_pods_and_hosts_and_is_no_eviction(user):
    before = user.start(job(task(replicas=2), minAvailable=1, plugins={"svc": []}, policies=[on("*", "AbortJob")]))

    for replicas, least in ((5, 1), (1, 1), (0, 0), (2, 2)):
        scale(user, replicas, least)
        wait(lambda: sorted(user.pods()), [f"j-w-{index}" for index in range(replicas)])
        assert user.field(kinds.CONFIG_MAP, "j-svc", "data", "VC_W_HOSTS") == ",".join(f"{p}.j" for p in user.pods())
        assert user.group()["spec"]["minMember"] == least
        assert replicas != 1 or user.pods()["j-w-0"] == before["j-w-0"]
    wait(lambda: user.status().get("pending"), 2)
    assert "version" not in user.status()


def test_c11_a_finished_job_is_deleted_after_its_ttl_and_an_aborted_one_stays(user):
    user.start(job(name="aborted", ttlSecondsAfterFinished=0))
    user.command("AbortJob", name="aborted")
    user.start(job(ttlSecondsAfterFinished=2))
    user.set_pod("j-w-0", "Succeeded")

    deleted = wait(lambda: user.field(kinds.JOB, "j", "metadata", "deletionTimestamp"))
    assert seconds(deleted) >= seconds(user.status()["state"]["lastTransitionTime"]) + 2
    assert user.field(kinds.JOB, "j", "metadata", "finalizers") == ["foregroundDeletion"]  # Kubernetes does the rest
    assert user.field(kinds.JOB, "aborted", "metadata", "deletionTimestamp") is None


@pytest.mark.parametrize("policy", ["Allow", "Forbid", "Replace"])
def test_c12_a_due_cron_job_meets_an_active_one(user, policy):
    """Instead of waiting for a point of the schedule, the last one is dated back."""
    owner = user.create(cron("@every 1h", suspend=True, concurrencyPolicy=policy))
    user.create(job() | {"metadata": owned_meta(kinds.CRON_JOB, owner, "c-1")})
    wait(lambda: user.field(kinds.CRON_JOB, "c", "status", "active"))
    due = int(time.time()) - 10
    user.patch(kinds.CRON_JOB, "c", {"status": {"lastScheduleTime": timestamp(due - 3600)}}, "status")
    user.patch(kinds.CRON_JOB, "c", {"spec": {"suspend": False}})

    if policy == "Forbid":
        assert user.event("ForbidConcurrent")
        assert list(user.all(kinds.JOB)) == ["c-1"]
        user.command("CompleteJob", name="c-1")

    wait(lambda: user.field(kinds.CRON_JOB, "c", "status", "lastScheduleTime"), timestamp(due))
    new = [f"c-{due // 60}"]
    assert sorted(user.all(kinds.JOB)) == (new if policy == "Replace" else ["c-1", *new])
    active = sorted(one["name"] for one in user.field(kinds.CRON_JOB, "c", "status", "active"))
    assert active == (["c-1", *new] if policy == "Allow" else new)
    assert user.event("SuccessfulCreate")


def test_c13_a_flow_stops_at_a_failed_step(user):
    for name in "abc":
        user.create(obj(kinds.JOB_TEMPLATE, name, job()["spec"]))
    user.create(flow(a=[], b=["a"], c=["b"]))
    for name, end in (("f-a", ("Succeeded", 0)), ("f-b", ("Failed", 1))):
        user.run(name)
        user.set_pod(f"{name}-w-0", *end)

    wait(lambda: user.field(kinds.JOB_FLOW, "f", "status", "state", "phase"), "Failed")
    assert sorted(user.all(kinds.JOB)) == ["f-a", "f-b"]
    assert user.field(kinds.JOB_FLOW, "f", "status", "failedJobs") == ["f-b"]
    wait(lambda: user.field(kinds.JOB_TEMPLATE, "a", "status", "jobDependsOnList"), ["f-a"])
    user.delete(kinds.JOB_FLOW, "f")
    user.delete(kinds.JOB_TEMPLATE, "a")


def test_a_flow_succeeds_although_its_jobs_expire_at_once(user):
    user.create(flow(policy="delete", a=[], b=["a"]))
    assert "JobTemplate a does not exist" in user.event("TemplateNotFound")
    user.create(obj(kinds.JOB_TEMPLATE, "a", job(ttlSecondsAfterFinished=0)["spec"]))
    user.create(obj(kinds.JOB_TEMPLATE, "b", job()["spec"]))
    user.run("f-a")
    user.set_pod("f-a-w-0", "Succeeded")
    wait(lambda: user.field(kinds.JOB, "f-a", "metadata", "deletionTimestamp"))
    user.patch(kinds.JOB, "f-a", {"metadata": {"finalizers": None}})
    user.run("f-b")
    user.set_pod("f-b-w-0", "Succeeded")

    wait(lambda: user.field(kinds.JOB_FLOW, "f", "status", "state", "phase"), "Succeed")
    wait(lambda: user.all(kinds.JOB), {})


def test_the_api_server_accepts_what_every_plugin_makes(user):
    plugins = {name: [] for name in ("env", "tensorflow", "mpi", "ray", "hcclrank")}
    tasks = [task(name, 1, pod_spec(container=name, hostNetwork=True)) for name in ("master", "worker", "head")]
    user.start(job(*tasks, plugins=plugins | {"pytorch": ["--wait-master-enabled"]}))

    made = [user.all(one) for one in (kinds.SERVICE, kinds.CONFIG_MAP, kinds.SECRET, kinds.NETWORK_POLICY)]
    assert [sorted(one) for one in made] == [["j", "j-head-svc"], ["j-svc"], ["j-ssh"], ["j"]]
    owners = {
        at(one, "metadata", "ownerReferences")[0]["uid"]
        for kind in (*made, user.all(kinds.POD))
        for one in kind.values()
    }
    assert owners == {user.field(kinds.JOB, "j", "metadata", "uid")}
    assert base64.b64decode(made[2]["j-ssh"]["data"]["id_rsa"]).startswith(b"-----BEGIN RSA")
    assert user.field(kinds.POD, "j-worker-0", "spec", "dnsPolicy") == "ClusterFirstWithHostNet"


def test_pod_fields_that_no_crd_lists_stay_in_every_kind_of_template(user):
    volume = {"name": "v", "emptyDir": {"mode": 0o700}}
    pod = pod_spec(volumes=[volume], evictionResponders=[{"name": "example.com/save", "priority": 1}])
    pod["containers"][0]["volumeMounts"] = [{"name": "v", "mountPath": "/v", "bindMountOptions": ["noexec"]}]
    spec = job(task(pod=pod))["spec"]
    patched = obj(kinds.JOB_FLOW, "f", {"flows": [{"name": "t", "patch": {"jobSpec": spec}}]})

    user.create(job(task(pod=pod)), fieldValidation="Strict")
    user.create(cron(jobTemplate={"spec": spec}, suspend=True), fieldValidation="Strict")
    user.create(obj(kinds.JOB_TEMPLATE, "t", spec), fieldValidation="Strict")
    user.create(patched, fieldValidation="Strict")

    specs = [user.field(kinds.CRON_JOB, "c", "spec", "jobTemplate", "spec")]
    for name in "j", "f-t":
        user.run(name)
        specs.append(user.field(kinds.JOB, name, "spec"))
    assert [each["tasks"][0]["template"]["spec"] for each in specs] == [pod] * 3


def test_an_object_of_another_owner_is_neither_changed_nor_deleted(user):
    user.create(obj(kinds.CONFIG_MAP, "j-svc") | {"data": {"mine": "1"}})
    user.start(job(plugins={"svc": []}))
    user.command("TerminateJob")
    user.until("Terminated")

    assert user.field(kinds.CONFIG_MAP, "j-svc", "data") == {"mine": "1"}


def test_a_job_waits_for_its_queue_and_its_claim(user):
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    volumes = [{"mountPath": "/out", "volumeClaim": claim}, {"mountPath": "/in", "volumeClaimName": "data"}]
    user.create(job(volumes=volumes, queue="later"))
    assert "unable to find job queue `later`" in user.event("QueueError")
    user.create(queue("later"))
    assert "pvc data is not found" in user.event("PVCError")
    user.create(obj(kinds.CLAIM, "data", claim))
    user.run()

    names = [volume["volumeClaimName"] for volume in user.field(kinds.JOB, "j", "spec", "volumes")]
    assert sorted(user.all(kinds.CLAIM)) == sorted(names)
    assert [
        one["persistentVolumeClaim"]["claimName"] for one in user.field(kinds.POD, "j-w-0", "spec", "volumes")
    ] == names


def test_an_invalid_job_gets_a_condition_and_an_event_and_runs_once_fixed(user):
    user.create(job(task(pod=pod_spec(volumes="none"))))
    user.start(job(name="other"))

    [condition] = user.until("Pending")["conditions"]
    assert (condition["reason"], condition["message"]) == ("InvalidSpec", user.event("InvalidSpec"))
    assert "spec.tasks[0].template.spec.volumes" in condition["message"]
    assert user.group() is None
    user.patch(kinds.JOB, "j", job())
    assert "j-w-0" in user.run()


def test_a_deeply_nested_job_stops_no_other(user, plane):
    made = json.dumps(job(task(pod=pod_spec(x="nested")), name="deep")).replace('"nested"', "[" * 9000 + "]" * 9000)
    path = plane.folder / "deep.json"
    path.write_text(made)
    kubectl(plane.admin, "create", "--raw", kinds.JOB.path(user.namespace), "-f", str(path))

    assert "nested too deeply" in user.event("InvalidSpec")
    user.start(job())
    kubectl(plane.admin, "delete", "--raw", kinds.JOB.path(user.namespace, "deep"))


def test_a_job_whose_pods_are_always_refused_is_terminated(user):
    user.create(job(task(pod=pod_spec(restartPolicy="Sometimes"))))
    user.admit()

    assert "spec.restartPolicy" in user.until("Terminated")["state"]["message"]
    assert "Error creating pods" in user.event("FailedCreate")


def test_over_a_quota_a_job_runs_with_its_minimum_or_waits(user, plane):
    def allow(pods, **status):
        user.patch(QUOTA, "q", {"status": {"hard": {"pods": pods}, **status}}, "status")  # as its controller would

    def refusals(name):
        return sum(one.code == 403 and (one.namespace, one.name) == (user.namespace, name) for one in plane.asked())

    user.create(obj(QUOTA, "q", {"hard": {"pods": "3"}}))
    allow("0", used={"pods": "0"})
    wait(lambda: "exceeded quota" in user.refusal(obj(kinds.POD, "p", pod_spec())))  # the quota is in force
    allow("3")
    user.create(job(task("a", 6, minAvailable=1), task("b")))
    user.admit()
    for name in ("j-a-0", "j-b-0"):
        user.set_pod(name, "Running")
    wait(lambda: len(user.pods()), 3)
    user.create(job(name="late"))
    user.admit("late")

    wait(lambda: refusals("late-w-0") > 7)  # more than --max-requeue-num
    wait(lambda: "exceeded quota" in user.until("Running")["state"].get("message", ""))
    assert "exceeded quota" in user.until("Pending", "late")["state"]["message"]
    allow("8")
    wait(lambda: len(user.pods()), 8)
    wait(lambda: "reason" not in user.status()["state"])


def test_useless_commands_are_consumed(user):
    user.start(job())
    user.command("Dance")
    user.create(
        obj(kinds.COMMAND, "x") | {"action": "AbortJob", "target": {**obj(kinds.JOB, ""), "name": "no such job"}}
    )

    assert "action is 'Dance'" in user.event("InvalidCommand")
    wait(lambda: user.all(kinds.COMMAND), {})
    assert user.status()["state"]["phase"] == "Running"


def test_a_job_can_be_applied_server_side_again_and_scaled(user, plane, tmp_path):
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}

    def apply(replicas, **spec):
        spec |= {"volumes": [{"mountPath": "/out", "volumeClaim": claim}], "plugins": {"mpi": []}}
        made = job(task("master", replicas, pod_spec(hostNetwork=True)), **spec)
        (tmp_path / "job.json").write_text(json.dumps(made))
        kubectl(plane.admin, "apply", "--server-side", "-n", user.namespace, "-f", str(tmp_path / "job.json"))

    apply(2)
    pods, spec = user.run(), user.field(kinds.JOB, "j", "spec")
    apply(2)
    assert (user.field(kinds.JOB, "j", "spec"), spec["minAvailable"], spec["queue"]) == (spec, 2, "default")

    apply(3)
    wait(lambda: len(user.pods()), 3)
    apply(1, minAvailable=1)
    wait(user.pods, {"j-master-0": pods["j-master-0"]})
    assert len(user.all(kinds.CLAIM)) == 1
