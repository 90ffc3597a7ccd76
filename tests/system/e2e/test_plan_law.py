"""What `plan -f FILE` says is what happens after `kubectl apply -f FILE`.

The API server and the controllers of Jobs, Deployments, StatefulSets and vcjobs are the real ones. Equal nodes are
chosen at random, so the numbers of pods that are created and placed are compared, and not the nodes.
"""

import json
import os
import random
import urllib.error
import urllib.request
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from tests.support.controlplane.beside import controllers
from tests.support.e2e.daemon import CONFIGURATION
from vcsched.cli.plan import plan

pytestmark = pytest.mark.controlplane

EXAMPLES = Path(__file__).parents[3] / "examples"
GPU, RACK, MINIMUM = "nvidia.com/gpu", "example.com/rack", "scheduling.volcano.sh/group-min-member"
OWNERS = "jobs.batch,jobs.batch.volcano.sh,deployments,replicasets,statefulsets,podgroups.scheduling.volcano.sh"
RELOADED = "a new configuration is in force"
ROUNDS, MANIFESTS = int(os.environ.get("ROUNDS", "12")), 5


@pytest.fixture(scope="module", autouse=True)
def real_controllers(installed, tmp_path_factory):
    folder = tmp_path_factory.mktemp("controllers")
    names = [f"{name}-controller" for name in ("job", "deployment", "replicaset", "statefulset", "resourceclaim")]
    with controllers(folder, installed.admin, names):
        yield


class Law:
    def __init__(self, cluster, scheduler, kubectl):
        self.cluster, self.scheduler, self.kubectl = cluster, scheduler, kubectl

    def check(self, file, namespace):
        """Plan and apply a file, and return the planned jobs."""
        arguments = ["-f", str(file), "-n", namespace, "-o", "json", "--daemon", self.scheduler.healthz]
        done = CliRunner().invoke(plan, arguments)
        assert done.exit_code in (0, 1), done.output
        print(file.read_text(), done.output)
        planned, (created, bound) = json.loads(done.stdout), self.counts(namespace)
        assert not any(job["stopped"] for job in planned)
        created += sum(job["pods"] for job in planned)
        bound += sum(pods for job in planned for _, pods in job["nodes"])

        if len(planned) == 1:
            self.kubectl("apply", "-n", namespace, "-f", str(file))
        else:
            self.apply_together(file, namespace, created)

        if "batch.volcano.sh" in file.read_text() and not planned[0]["starts"]:  # it gets pods only if it is admitted
            self.cluster.wait(lambda: self.vcjob_waits(planned[0]) and self.has_settled(namespace), 60)
            assert self.counts(namespace)[1] == bound
        else:
            self.cluster.wait(lambda: self.reaches(namespace, created, bound) and self.has_settled(namespace), 60)
            assert self.counts(namespace) == (created, bound)
        return planned

    def apply_together(self, file, namespace, created):
        """`plan` lets the jobs of a file arrive together, so nothing is placed until all have their pods."""
        self.reconfigure(CONFIGURATION.replace("enqueue, allocate, backfill", "enqueue"))
        self.kubectl("apply", "-n", namespace, "-f", str(file))
        self.cluster.wait(lambda: self.seen(namespace) >= created, 60)
        self.reconfigure(CONFIGURATION)

    def reconfigure(self, text):
        reloads = self.scheduler.log.count(RELOADED)
        self.scheduler.configure(text)
        self.cluster.wait(lambda: self.scheduler.log.count(RELOADED) > reloads)

    def vcjob_waits(self, job):
        """Whether the scheduler has refused to admit a vcjob, or has seen all its pods."""
        group = self.explained("job", job["job"])
        if group is None or group["why"] is None:
            return False
        is_refused = group["phase"] == "Pending" and group["why"]["stage"] != "gang incomplete"
        return is_refused or group["gang"]["created"] == job["pods"]

    def explained(self, kind, key):
        try:
            with urllib.request.urlopen(f"{self.scheduler.healthz}/explain?kind={kind}&key={key}") as reply:
                return json.load(reply)
        except urllib.error.HTTPError as error:
            if error.code != 404:
                raise
            return None

    def counts(self, namespace):
        pods = [pod for (home, _), pod in list(self.cluster.kubelet.pods.items()) if home == namespace]
        return len(pods), sum("nodeName" in pod["spec"] for pod in pods)

    def reaches(self, namespace, created, bound):
        has_created, has_bound = self.counts(namespace)
        return has_created >= created and has_bound >= bound

    def groups(self, namespace):
        """What the scheduler says of each job; None for one whose pods have joined another group since."""
        with urllib.request.urlopen(f"{self.scheduler.healthz}/jobs?namespace={namespace}") as reply:
            names = [job["podGroup"] for job in json.load(reply)["jobs"]]
        return [self.explained("podgroup", name) for name in names]

    def seen(self, namespace):
        """How many pods the scheduler has seen."""
        return sum(group["gang"]["created"] for group in self.groups(namespace) if group is not None)

    def has_settled(self, namespace):
        """Whether the scheduler has seen every pod, and has a lasting reason for each that has no node."""
        groups = self.groups(namespace)
        if None in groups:
            return False
        seen = tuple(sum(group["gang"][key] for group in groups) for key in ("created", "placed"))
        waiting = [group for group in groups if group["gang"]["placed"] < group["gang"]["created"]]
        return seen == self.counts(namespace) and all(group["why"] for group in waiting)

    def clear(self, namespace):
        self.kubectl("delete", "-n", namespace, OWNERS, "--all", "--wait=false")
        # No garbage collector runs, and a vcjob waits for the objects of an earlier one of its name to go.
        left = "services,configmaps,networkpolicies"
        self.kubectl("delete", "-n", namespace, left, "--field-selector=metadata.name!=kubernetes")

        def is_empty():
            self.cluster.api.delete_all("Pod", namespace, gracePeriodSeconds="0")
            return self.counts(namespace) == (0, 0) and self.has_settled(namespace)

        self.cluster.wait(is_empty)


def template(chance, name, pods):
    amounts = {"cpu": chance.choice(["500m", "1", "1", "2", "3", "9"])}
    has_gpus = chance.random() < 0.3
    resources = {"limits": amounts | ({GPU: chance.choice([1, 2])} if has_gpus else {})}
    if not has_gpus and chance.random() < 0.6:
        resources = {"requests": amounts}
    spec = {"schedulerName": "volcano", "containers": [{"name": "main", "image": "image", "resources": resources}]}
    meta = {"labels": {"app": name}, "annotations": {}}
    if chance.random() < 0.5:
        meta["annotations"][MINIMUM] = str(chance.randint(1, pods + 1))
    match chance.randrange(9):
        case 0:
            selector = {"matchLabels": {chance.choice(["job-name", "batch.kubernetes.io/job-name", "app"]): name}}
            term = {"labelSelector": selector, "topologyKey": RACK}
            spec["affinity"] = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
        case 1:
            spec["nodeSelector"] = {RACK: chance.choice("abc")}
        case 2:
            spec["hostNetwork"], spec["containers"][0]["ports"] = True, [{"containerPort": 8000}]
        case 3:
            spec["initContainers"] = [{"name": "init", "image": "image", "resources": {"limits": {"cpu": "4"}}}]
        case 4:
            spec["tolerations"] = [{"operator": "Exists"}]
        case 5:
            meta["annotations"]["vcsched.io/topology-required"] = RACK
    return {"metadata": meta, "spec": spec}


def manifest(chance, name):
    pods, kind = chance.randint(1, 5), chance.choice(["Job", "Job", "Job", "vcjob", "Deployment", "StatefulSet"])
    pod = template(chance, name, pods)
    version, spec = "apps/v1", {"replicas": pods, "selector": {"matchLabels": {"app": name}}, "template": pod}
    if kind == "Job":
        pod["spec"]["restartPolicy"] = "Never"
        version, spec = "batch/v1", {"parallelism": pods, "template": pod, "suspend": chance.random() < 0.1}
        if chance.random() < 0.6:
            spec["completions"] = chance.choice([pods, pods, chance.randint(1, 6)])
            spec["completionMode"] = chance.choice(["Indexed", "NonIndexed"])
    elif kind == "vcjob":
        pod["metadata"]["annotations"].pop(MINIMUM, None)
        tasks = [{"name": "worker", "replicas": pods, "template": pod}]
        version, kind = "batch.volcano.sh/v1alpha1", "Job"
        spec = {"schedulerName": "volcano", "minAvailable": chance.randint(1, pods), "tasks": tasks}
    elif kind == "StatefulSet":
        spec["podManagementPolicy"] = "Parallel"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


@pytest.mark.fuzz
def test_random_manifests(cluster, daemon, kubectl, tmp_path):
    chance = random.Random(int(os.environ.get("SEED", "1")))
    cluster.node("control-plane", cpu=4, taints=["node-role.kubernetes.io/control-plane:NoSchedule"])
    cluster.nodes(2, prefix="a", cpu=8, labels={RACK: "a"}, resources={GPU: 2})
    cluster.nodes(2, prefix="b", cpu=8, labels={RACK: "b"})
    cluster.submit()
    law, starts = Law(cluster, daemon(), kubectl), []

    for number in range(ROUNDS):
        kubectl("create", "namespace", namespace := f"plan-{number}")
        try:
            for index in range(MANIFESTS):
                (file := tmp_path / f"{number}-{index}.yaml").write_text(yaml.safe_dump(manifest(chance, f"w{index}")))
                starts += [job["starts"] for job in law.check(file, namespace)]
        finally:
            law.clear(namespace)

    print(f"{sum(starts)} of {len(starts)} jobs start")
    assert set(starts) == {True, False}


@pytest.mark.parametrize("nodes", [1, 4])
@pytest.mark.parametrize("file", sorted(EXAMPLES.glob("*.yaml")), ids=lambda file: file.stem)
def test_the_examples(cluster, daemon, kubectl, file, nodes):
    cluster.nodes(nodes, cpu=2 * nodes, memory="64Gi")
    cluster.submit()
    law = Law(cluster, daemon(), kubectl)

    try:
        assert law.check(file, "default")
    finally:
        law.clear("default")
        kubectl("delete", "-f", str(file), "--ignore-not-found", "--wait=false")
