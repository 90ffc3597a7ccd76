"""Builders of the objects that the tests of the controllers submit."""

from vcsched.controllers import kinds


def obj(resource, name, spec=None, **meta):
    made = {"apiVersion": resource.api_version, "kind": resource.kind, "metadata": {"name": name, **meta}}
    return made if spec is None else made | {"spec": spec}


def pod_spec(requests=None, limits=None, container="main", **fields):
    resources = {"requests": requests or {}, "limits": limits or {}}
    containers = [{"name": container, "image": "busybox", "resources": resources}]
    return {"restartPolicy": "Never", "containers": containers, **fields}


def task(name="w", replicas=1, pod=None, **fields):
    return {"name": name, "replicas": replicas, "template": {"spec": pod or pod_spec()}, **fields}


def job(*tasks, name="j", **spec):
    return obj(kinds.JOB, name, {"tasks": list(tasks or [task()]), **spec})


def on(event, action, **fields):
    return {"exitCode" if isinstance(event, int) else "event": event, "action": action, **fields}


def queue(name, annotations=None, **spec):
    return obj(kinds.QUEUE, name, spec, annotations=annotations or {})


def shares(**amounts):
    """The fields of a queue that is guaranteed what it deserves."""
    return {"deserved": amounts, "guarantee": {"resource": amounts}}


def flow(name="f", policy="retain", **targets):
    steps = [{"name": step, "dependsOn": {"targets": after}} for step, after in targets.items()]
    return obj(kinds.JOB_FLOW, name, {"flows": steps, "jobRetainPolicy": policy})


def cron(schedule="* * * * *", name="c", **spec):
    return obj(kinds.CRON_JOB, name, {"schedule": schedule, "jobTemplate": {"spec": job()["spec"]}, **spec})


def hypernode(name, *selectors):
    members = [{"type": "Node", "selector": selector} for selector in selectors]
    return obj(kinds.HYPER_NODE, name, {"tier": 1, "members": members})


BOTH_TIERS = {"highestTierAllowed": 1, "highestTierName": "rack"}
PARTS = {"totalPartitions": 2, "partitionSize": 2}

INVALID_JOBS = {
    # name: (the job, a word of the policy's refusal or None if only the controller notices, a word of the controller's)
    "no task": (job(tasks=[]), "No task specified", "at least one task"),
    "duplicate task": (job(task("a"), task("a")), "duplicated task name a", "duplicated task name a"),
    "task name": (job(task("A_b")), "lower case", "lower-case"),
    "long pod name": (job(task("t" * 30), name="j" * 31), "63 characters", "63 characters"),
    "task minimum": (job(task(minAvailable=2), minAvailable=1), "greater than 'replicas'", r"tasks\[0\].minAvailable"),
    "job minimum": (job(minAvailable=2), "total replicas", "spec.minAvailable is 2"),
    "no container": (job(task(pod={"containers": []})), "one container", "one container"),
    "event and code": (job(policies=[on("PodFailed", "AbortJob", exitCode=1)]), "simultaneously", "either events"),
    "neither": (job(policies=[{"action": "AbortJob"}]), "either event", "either events"),
    "exit code 0": (job(policies=[on(0, "AbortJob")]), "0 is not a valid", "0 is not a valid"),
    "no action": (job(policies=[{"event": "PodFailed"}]), "invalid policy action", "action is"),
    "internal event": (job(policies=[on("OutOfSync", "AbortJob")]), "invalid policy event", "invalid policy event"),
    "timeout": (job(policies=[on("PodPending", "AbortJob", timeout="soon")]), "duration", "not a duration"),
    "event twice": (job(task(policies=[on("PodFailed", "AbortJob")] * 2)), "duplicate event", "duplicate event"),
    "code twice": (job(policies=[on(1, "AbortJob")] * 2), "duplicate exitCode", "duplicate exitCode"),
    "star": (job(policies=[on("*", "AbortJob"), on("PodFailed", "AbortJob")]), "no other policy", "no other event"),
    "plugin": (job(plugins={"jax": []}), "unable to find job plugin", "unable to find job plugin: jax"),
    "unknown dependency": (job(task(dependsOn={"name": ["x"]})), "does not exist", "does not exist"),
    "cycle": (job(task("a", dependsOn={"name": ["b"]}), task("b", dependsOn={"name": ["a"]})), "acyclic", "cycle"),
    "partitions": (job(task(replicas=3, partitionPolicy=PARTS)), "totalPartitions", "totalPartitions"),
    "partition minimum": (
        job(task(replicas=4, minAvailable=3, partitionPolicy=PARTS | {"minPartitions": 1})),
        "minPartitions",
        "minPartitions",
    ),
    "both tiers": (job(networkTopology=BOTH_TIERS), "simultaneously", "simultaneously"),
    "volume": (job(volumes=[{"mountPath": "/a"}]), "either volumeClaim", "either volumeClaim"),
    "mount path": (job(volumes=[{"mountPath": "/a", "volumeClaimName": "c"}] * 2), "mountPath", "mountPath /a"),
    "negative request": (job(task(pod=pod_spec({"cpu": "-1"}))), "or equal to 0", "negative amount of cpu"),
    "negative limit of an init container": (
        job(task(pod=pod_spec({"cpu": 2}, initContainers=pod_spec(limits={"cpu": -1})["containers"]))),
        "or equal to 0",
        "container main has a negative",
    ),
    "above the limit": (job(task(pod=pod_spec({"cpu": 1.5}, {"cpu": "900m"}))), "its limit", "its limit of 900m"),
    "above the pod's limit": (
        job(task(pod=pod_spec(resources={"requests": {"memory": "1Gi"}, "limits": {"memory": "1G"}}))),
        "its limit",
        "the pod requests more memory",
    ),
    "line break": (job(task(pod=pod_spec(subdomain="a\n  User b")), plugins={"ssh": []}), "subdomain", "subdomain is"),
    "final line break": (job(task(pod=pod_spec(hostname="a\n"))), "hostname", "hostname is"),
    "long subdomain": (job(task(pod=pod_spec(subdomain="a" * 64))), "up to 63", "up to 63"),
    "too many pods": (job(task(replicas=2**31 - 1), plugins={"svc": []}), None, "150000 at most"),
    "claim name": (job(volumes=[{"mountPath": "/a", "volumeClaimName": "a/b"}]), None, "not a valid name"),
    "mpi without master": (job(plugins={"mpi": []}), None, "master task 'master' is not found"),
    "ray without head": (job(plugins={"ray": []}), None, "head task 'head' is not found"),
    "part of a CPU": (job(task(pod=pod_spec({"cpu": "500m"}), topologyPolicy="restricted")), None, "whole CPUs"),
    "quantity": (job(task(pod=pod_spec({"cpu": "lots"}))), None, "lots"),
    "wrong type": (job(task(pod=pod_spec(volumes="none"))), None, r"spec.tasks\[0\].template.spec.volumes: expected"),
}
