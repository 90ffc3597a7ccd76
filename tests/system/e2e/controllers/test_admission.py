"""Admission (spec 08 §3, and §11 W, G, D): by the policies alone, and with the optional webhook."""

import base64

import pytest
import yaml

from tests.support.controller_objects import (
    BOTH_TIERS,
    INVALID_JOBS,
    cron,
    flow,
    hypernode,
    job,
    obj,
    pod_spec,
    queue,
    shares,
    task,
)
from tests.support.controlplane.kubectl import DEPLOY
from tests.support.e2e.controllers import wait
from vcsched.controllers import jobflow, kinds
from vcsched.kube import keys
from vcsched.model.limits import ROLES
from vcsched.model.queue_times import KEYS as TIMES
from vcsched.model.queue_times import unreadable_times
from vcsched.model.user_caps import unreadable_caps
from vcsched.model.work import unreadable_protections

pytestmark = pytest.mark.controlplane

MIN, MAX = keys.JDB_MIN_AVAILABLE, keys.JDB_MAX_UNAVAILABLE
GPU = keys.NVIDIA_GPU


def pod(annotations, scheduler="volcano", **fields):
    return obj(kinds.POD, "p", pod_spec(schedulerName=scheduler, **fields), annotations=annotations)


def group(**spec):
    return obj(kinds.POD_GROUP, "g", spec)


def hierarchy(path, weights):
    return queue("x", {keys.HIERARCHY: path, keys.HIERARCHY_WEIGHTS: weights})


def mismatches(user, table):
    """The rows whose refusal lacks the expected text; "" expects that the object is accepted."""
    answers = [(made, text, user.refusal(made)) for made, text in table]
    return [row for row in answers if row[1] not in row[2] or (row[2] and not row[1])]


def test_the_policies_refuse_invalid_jobs(user):
    assert mismatches(user, [(made, text or "") for made, text, _ in INVALID_JOBS.values()]) == []


def test_the_policies_accept_the_examples(user):
    files = sorted((DEPLOY.parent / "examples").glob("vcjob*.yaml"))
    examples = [made for file in files for made in yaml.safe_load_all(file.read_text())]

    assert examples
    assert [
        user.failure(lambda made=made: user.create(made, dryRun="All", fieldValidation="Strict")) for made in examples
    ] == [""] * len(examples)


def test_the_policies_check_queues_groups_pods_and_the_rest(user):
    sub_groups = [{"name": "s", "networkTopology": {key: value}} for key, value in BOTH_TIERS.items()]
    negative = pod_spec({"cpu": "-1"})
    table = [
        (queue("x", capability={"cpu": 4}, **shares(cpu="2")), ""),
        (queue("x", guarantee={"resource": {"cpu": "1"}}), "deserved[cpu] must be >= guarantee[cpu]=1"),
        (queue("x", **shares(cpu="-1")), "greater than or equal to 0"),
        (queue("x", deserved={"cpu": 5}, capability={"cpu": "4"}), "deserved[cpu]=5 must be <= capability[cpu]=4"),
        (queue("x", parent="x"), "itself as parent"),
        (hierarchy("root/a", "1/2"), ""),
        (hierarchy("root/a", "1"), "same length"),
        (hierarchy("root/a", "1/0"), "larger than 0"),
        (group(queue="default", subGroupPolicy=sub_groups), ""),
        (group(minResources={"cpu": "500m", "pods": 0}), ""),
        (group(minResources={"cpu": "-5"}), "or equal to 0"),
        (group(networkTopology=BOTH_TIERS), "simultaneously"),
        (group(subGroupPolicy=[{"name": "s", "networkTopology": BOTH_TIERS}]), "in subGroupPolicy 's'"),
        *((pod({MIN: value}), "") for value in ("3", "50%")),
        *((pod({MAX: value}), "invalid value") for value in ("-1", "0", "0%", "100%", "abc")),
        (pod({MIN: "1", MAX: "1"}), "multiple annotations"),
        (pod({MIN: "abc"}, "other"), ""),
        (cron("@daily", timeZone="Asia/Tokyo"), ""),
        (cron("TZ=UTC * * * * *"), "TZ"),
        (cron("* * *"), "not a valid cron"),
        (cron(timeZone="Local"), "IANA"),
        (cron(name="c" * 53), "52"),
        (flow(a=["b"]), "does not exist"),
        (flow(a=["b"], b=["a"]), "acyclic"),
        (hypernode("h", {"regexMatch": {"pattern": "("}}), "error parsing regexp"),
        (hypernode("h", {}), "Either ExactMatch"),
        (hypernode("h", {"exactMatch": {"name": "a"}, "labelMatch": {}}), "Only one of"),
        (hypernode("h", {"exactMatch": {"name": "gpu-01.example.com"}}), ""),
        (hypernode("h", {"exactMatch": {"name": "GPU_01"}}), "exactMatch.name"),
        (job(task(pod=pod_spec({"cpu": 0.5}, {"cpu": "500m"}, initContainers=None, hostname=None))), ""),
        (
            job(task(pod=pod_spec(initContainers=None, resources={"limits": None})), task("b", pod=negative)),
            "equal to 0",
        ),
        (cron(jobTemplate={"spec": job(task(pod=negative))["spec"]}), "equal to 0"),
        (obj(kinds.JOB_TEMPLATE, "t", job(task(pod=negative))["spec"]), "equal to 0"),
    ]

    assert mismatches(user, table) == []
    assert user.create(queue("x"), dryRun="All")["spec"]["reclaimable"] is True
    for name in ("root", "default"):
        assert "can not be deleted" in user.failure(lambda name=name: user.delete(kinds.QUEUE, name))
    assert "cannot be modified" in user.failure(lambda: user.patch(kinds.QUEUE, "root", {"spec": shares(cpu="1")}))


def test_the_policies_refuse_the_settings_of_a_queue_that_the_scheduler_cannot_read(user):
    durations = ["0", "+0", "1d12h", "1.5h", ".5w", "300µs", "", "1", "00", "-1h", "1hr", "1 h", "1h ", "7-00:00:00"]
    gpus = ["0", " 8 ", f"{GPU}=8, {GPU}:T4 = 4", "nvidia.com/mig-1g.5gb=1", "gpu.intel.com/i915=1", "", "8,", "=8"]
    gpus += ["-1", "1.5", "cpu=1", "gpu=1", "a.io/b:gpu=1", f"{GPU}:a|b=1", f"{GPU}:=1", f"{GPU}:8", "9" * 10]
    stated = [{key: text} for key in (*TIMES, keys.PROTECTION_LIMIT, keys.MIN_RUNTIME) for text in durations]
    stated += [{keys.MAX_GPUS_PER_USER: text} for text in gpus]
    stated += [{keys.MAX_JOBS_PER_USER: text} for text in ("1", " 05", "0", "", "1.5", "many", "9" * 10)]
    readers = unreadable_times, unreadable_protections, unreadable_caps
    table = [(queue("x", each), next(iter(each)) * any(read(each) for read in readers)) for each in stated]
    table += [(queue("x", capability={name: 1}), "one type") for name in (f"{GPU}:a|b", f"{GPU}:", "cpu:fast")]
    table += [(queue("x", capability={f"{GPU}:T4": 1, "requests.cpu": 1}), "")]
    table += [(queue("x", {keys.NODE_GROUP_LIMITS: "{"}), "")]  # Volcano accepts it

    assert mismatches(user, table) == []
    user.create(queue("capped", {keys.MAX_JOBS_PER_USER: "5"}))
    typo = {"metadata": {"annotations": {keys.MAX_JOBS_PER_USER: "5x"}}}
    assert keys.MAX_JOBS_PER_USER in user.failure(lambda: user.patch(kinds.QUEUE, "capped", typo))


def test_the_policies_admit_the_largest_job_and_flow_and_no_larger_one(user):
    tasks = [task(f"t{n}", pod=pod_spec({"cpu": 1}, {"cpu": 1})) for n in range(ROLES)]
    steps = {f"s{n}": [f"s{n - 1}"] if n else [] for n in range(jobflow.MOST_STEPS + 1)}
    user.create(job(*tasks))
    table = [
        (job(*tasks, task()), f"{ROLES} tasks at most"),
        (flow(**steps), f"{jobflow.MOST_STEPS} steps at most"),
        (flow(**dict(list(steps.items())[:-1])), ""),
    ]

    assert mismatches(user, table) == []
    user.until("Pending")
    assert len(user.group()["spec"]["minTaskMember"]) == ROLES
    assert user.field(kinds.JOB, "j", "spec", "minAvailable") == ROLES  # an update was admitted, too
    user.delete(kinds.JOB, "j")


def test_an_update_may_scale_a_job_and_little_else(user):
    user.create(job(plugins={"mpi": ["--master=w"]}))
    user.until("Pending")

    def refusal(**spec):
        return user.failure(lambda: user.patch(kinds.JOB, "j", {"spec": spec}, dryRun="All"))

    assert refusal(tasks=[task(replicas=3)], minAvailable=2, priorityClassName="high", schedulerName=None) == ""
    assert "may not add or remove tasks" in refusal(tasks=[task(), task("b")])
    assert "may not change fields" in refusal(queue="other")
    assert "may not change fields" in refusal(tasks=[task(pod=pod_spec(container="other"))])


def test_the_policies_refuse_a_queue_that_does_not_allow_the_namespace(user):
    for name, allowed in (("ours", [user.namespace]), ("all", ["*"]), ("unlisted", []), ("theirs", ["other"])):
        user.create(queue(name, allowedNamespaces=allowed))
    text = f"namespace {user.namespace} may not use queue theirs; use another queue, or add"
    table = [(job(queue=name), "") for name in ("ours", "all", "unlisted")]

    wait(lambda: mismatches(user, [(job(queue="theirs"), text), (group(queue="theirs"), text), *table]), [])
    assert user.refusal(job()) == ""
    user.patch(kinds.NAMESPACE, user.namespace, {"metadata": {"annotations": {keys.QUEUE_NAME: "theirs"}}})
    wait(lambda: text in user.refusal(job()))


def test_a_job_that_names_no_queue_gets_that_of_its_namespace_once(user):
    user.create(queue("home"))
    user.patch(kinds.NAMESPACE, user.namespace, {"metadata": {"annotations": {keys.QUEUE_NAME: "home"}}})
    user.create(job())
    user.create(job(name="named", queue="default"))
    user.create(job(task(pod=pod_spec({"cpu": "much"})), name="invalid"))

    assert [wait(lambda name=name: user.group(name))["spec"]["queue"] for name in ("j", "named")] == ["home", "default"]
    wait(lambda: user.field(kinds.JOB, "invalid", "spec", "queue"), "home")
    assert "may not change" in user.failure(lambda: user.patch(kinds.JOB, "j", {"spec": {"queue": None}}))


@pytest.fixture
def webhook(user, plane, webhook_port):
    """The configurations of deploy/admission/webhook, pointed at the process, for the length of one test."""
    paths = []
    for conf in yaml.safe_load_all((DEPLOY / "admission/webhook/configurations.yaml").read_text()):
        for hook in conf["webhooks"]:
            url = f"https://127.0.0.1:{webhook_port}{hook['clientConfig']['service']['path']}"
            hook["clientConfig"] = {"url": url, "caBundle": base64.b64encode(plane.ca.read_bytes()).decode()}
        paths.append(f"/apis/{conf['apiVersion']}/{conf['kind'].lower()}s")
        plane.request("POST", paths[-1], conf)

    def effects():
        mutated = "svc" in user.create(job(plugins={"pytorch": []}), dryRun="All")["spec"]["plugins"]
        return mutated, "unable to find queue" in user.refusal(group(queue="none"))

    wait(effects, (True, True))
    yield
    for path in paths:
        plane.request("DELETE", f"{path}/vcsched")
    wait(effects, (False, False))


def test_the_webhook_refuses_what_needs_more_than_one_object(user, webhook):
    user.create(queue("top", capability={"cpu": "100", "nvidia.com/gpu": "8"}, **shares(cpu="8")))
    user.create(queue("mid", parent="top", capability={"memory": "50Gi"}, **shares(cpu="5")))
    user.create(queue("low", parent="mid", capability={"cpu": "25"}))
    table = [
        (queue("x", parent="low"), "exceeds the maximum allowed depth of 3"),
        (queue("x", parent="none"), "failed to get parent queue"),
        (queue("x", parent="mid", capability={"cpu": "80"}), ""),
        (queue("x", parent="mid", capability={"cpu": "200"}), "exceeds its ancestor's capability=100"),
        (queue("x", parent="mid", capability={"memory": "55Gi"}), "exceeds its ancestor's capability=50Gi"),
        (queue("x", parent="mid", capability={"nvidia.com/gpu": "10"}), "exceeds its ancestor's capability=8"),
        (queue("x", parent="top", **shares(cpu="4")), "sum of children's guarantee (cpu 9) exceeds"),
        (job(queue="none"), "unable to find job queue"),
        (cron("61 * * * *"), "spec.schedule"),
        (cron(timeZone="Mars/Olympus"), "spec.timeZone"),
        (cron(), ""),
        (flow(a=["c"], b=["a"], c=["b"]), "cycle"),
        (hypernode("h", {"regexMatch": {"pattern": "^a"}}), ""),
        *((made, "denied the request") for made, by_policy, _ in INVALID_JOBS.values() if not by_policy),
    ]

    assert mismatches(user, table) == []
    shrunk = user.failure(lambda: user.patch(kinds.QUEUE, "top", {"spec": {"capability": {"cpu": "20"}}}))
    assert "smaller than its descendants' max capability=25" in shrunk
    user.delete(kinds.QUEUE, "low")


def test_the_webhook_adds_the_gate_resource_groups_and_defaults(user, webhook):
    def created(made):
        return user.create(made, dryRun="All")

    user.create(queue("team"))
    user.patch(kinds.NAMESPACE, user.namespace, {"metadata": {"annotations": {keys.QUEUE_NAME: "team"}}})
    gated = created(pod({keys.QUEUE_ALLOCATION_GATE: "true"}))["spec"]
    grouped = created(pod({keys.RESOURCE_GROUP: "gpu"}, "other", nodeSelector={"zone": "a"}))["spec"]
    defaulted = created(job(task("", 2), plugins={"pytorch": []}))["spec"]

    assert gated["schedulingGates"] == [{"name": keys.QUEUE_ALLOCATION_GATE}]
    assert (grouped["schedulerName"], grouped["nodeSelector"]) == ("volcano", {"zone": "a", "pool": "gpu"})
    assert (defaulted["minAvailable"], defaulted["tasks"][0]["name"]) == (2, "default0")
    assert sorted(defaulted["plugins"]) == ["pytorch", "svc"]
    assert created(group(minMember=1))["spec"]["queue"] == "team"
    assert (defaulted["queue"], created(job(queue="default"))["spec"]["queue"]) == ("team", "default")
    assert created(hierarchy("a/b", "2/3"))["metadata"]["annotations"][keys.HIERARCHY] == "root/a/b"
