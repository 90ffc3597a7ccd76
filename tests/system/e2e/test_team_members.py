"""A team's members stay within its share, on a real API server with the chart and reclaim.

`team add` has made the teams, or they are set up as the guide of 0.5.0 says. The server admits what a member
submits, and a scheduler in memory with the chart's configuration gets the result.
"""

import json
import subprocess
from dataclasses import replace
from functools import cached_property
from pathlib import Path

import pytest
from click.testing import CliRunner
from hypothesis import event, given
from hypothesis import strategies as st

from tests.support.controlplane.kubectl import kubectl, wait_for_crds
from tests.support.controlplane.launch import ControlPlane
from tests.support.deploy.chart_parts import container
from tests.support.deploy.rendering import CHART
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.controllers import wait
from tests.support.generators.effort import examples
from tests.support.plugins.configuring import without_stored_usage
from tests.support.programs import program
from tests.support.workloads.operators import QUEUE, pod
from tests.support.workloads.world import WorkloadWorld
from tests.system.e2e.routing import send
from tests.system.week.faults.marks import require, setting_up
from vcsched.cli.main import main
from vcsched.kube import keys

pytestmark = pytest.mark.controlplane

OF_0_5_0 = Path(__file__).with_name("teams-of-0.5.0.yaml")
JOB_CONTROLLER = "system:serviceaccount:kube-system:job-controller"
MEMBERS = {"vision": "ada", "speech": "bo"}


class Site:
    """The teams `vision` and `speech`, with three quarters and a quarter of the shares."""

    def __init__(self, plane):
        self.plane = plane

    def helm(self, *arguments):
        command = [program("helm"), *arguments, "vcsched", CHART, "-n", SYSTEM, f"--kubeconfig={self.plane.admin}"]
        return subprocess.run(command, env={"HOME": str(self.plane.folder)}, capture_output=True, text=True)

    def kubectl(self, *arguments, given="", ok=True):
        """`given` is the content of the file that the argument `FILE` names."""
        (file := self.plane.folder / "given").write_text(given)
        return kubectl(self.plane.admin, *(str(file) if each == "FILE" else each for each in arguments), ok=ok)

    def install(self, *, has_grants):
        grants = [{"namespace": team, "subjects": [{"kind": "Group", "name": f"{team}-team"}]} for team in MEMBERS]
        values = ["--set=custom.scheduler_reclaim_enable=true"]
        if has_grants:
            values.append(f"--set-json=user_access.grants={json.dumps(grants)}")
            for team in MEMBERS:
                self.plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": team}})
        done = self.helm("install", "--create-namespace", "--no-hooks", *values)
        assert done.returncode == 0, done.stderr
        wait_for_crds(self.plane.admin)
        if has_grants:
            wait(lambda: self.kubectl("apply", "-f", str(OF_0_5_0), ok=False).returncode, 0)
        else:
            self.add("vision", 3)
            self.add("speech", 1)
        for team in MEMBERS:
            wait(lambda team=team: [each["spec"]["schedulerName"] for each in self.routed(team)], ["volcano"])

    def vcsched(self, *words):
        return CliRunner().invoke(main, [*words, f"--kubeconfig={self.plane.admin}"])

    def add(self, team, weight):
        words = "team", "add", team, f"--group={team}-team", f"--weight={weight}", "--daemon=127.0.0.1:1"
        wait(lambda: self.vcsched(*words).exit_code, 0)
        path = f"/api/v1/namespaces/{team}/resourcequotas/vcsched-team"  # what the quota's controller would write
        hard = self.plane.request("GET", path)["spec"]["hard"]
        self.send("PATCH", f"{path}/status", {"status": {"hard": hard, "used": dict.fromkeys(hard, "0")}})

    @cached_property
    def teams(self):
        return json.loads(self.kubectl("get", "queues,namespaces", "-o", "json").stdout)["items"]

    def routed(self, team):
        return self.submit(team, "first", 1, schedulerName="default-scheduler")[1:]

    def send(self, *request):
        return send(self.plane, *request)

    def admitted(self, obj, *login):
        """Return an object as it would be stored, or None if the API server refuses it."""
        version, plural = obj["apiVersion"], f"{obj['kind'].lower()}s"
        path = f"/api{'s' * ('/' in version)}/{version}/namespaces/{obj['metadata']['namespace']}/{plural}"
        code, answer = self.send("POST", f"{path}?dryRun=All", obj, *login)
        require(code in (201, 403, 422), answer)
        return answer if code == 201 else None

    def submit(self, team, name, gpus, annotations=None, cpu=1, on_job=None, **spec):
        """Return what is admitted of a member's Job and its pod."""
        main = {
            "name": "main",
            "image": "image",
            "resources": {"limits": {"cpu": str(cpu), keys.NVIDIA_GPU: str(gpus)}},
        }
        spec = {"schedulerName": "volcano", "restartPolicy": "Never", "containers": [main], **spec}
        template = {"metadata": {"annotations": annotations or {}}, "spec": spec}
        meta = {"name": name, "namespace": team, "annotations": on_job or {}}
        job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": meta, "spec": {"template": template}}
        if (job := self.admitted(job, MEMBERS[team], f"{team}-team")) is None:
            return []
        member = pod(f"{name}-0", job["spec"]["template"], job)
        member["metadata"]["namespace"] = team
        return [job, *filter(None, [self.admitted(member, JOB_CONTROLLER)])]

    def world(self, **on_root):
        """Return a scheduler with one node of 8 GPUs, and these annotations on the queue `root`."""
        conf = self.plane.request("GET", f"/api/v1/namespaces/{SYSTEM}/configmaps/vcsched-scheduler-configmap")
        world = WorkloadWorld(without_stored_usage(conf["data"]["volcano-scheduler.conf"]))
        deployment = self.plane.request("GET", f"/apis/apps/v1/namespaces/{SYSTEM}/deployments/vcsched-scheduler")
        flags = dict(each.partition("=")[::2] for each in container(deployment)["args"])
        world.cache.options = replace(
            world.cache.options, team_namespaces=flags.get("--team-namespaces", "").split(",")
        )
        world.node("n", cpu=64, resources={keys.NVIDIA_GPU: 8})
        world.queue("root", annotations=on_root)
        world.sync()
        world.upsert(self.teams)
        return world


def starts(world, objects):
    with setting_up():
        world.create(*objects)
    return any(each["spec"].get("nodeName") for each in objects)


@pytest.fixture(scope="module", params=["team add", "0.5.0"])
def site(request, tmp_path_factory):
    with setting_up(), ControlPlane(tmp_path_factory.mktemp("teams")) as plane:
        (site := Site(plane)).install(has_grants=request.param == "0.5.0")
        yield site


def test_a_pod_with_gpus_goes_through_its_teams_queue_or_is_refused(site):
    objects = site.submit("speech", "plain", 8, schedulerName="default-scheduler")

    assert [each["spec"]["schedulerName"] for each in objects[1:]] == ["volcano"]


def test_a_pod_with_a_system_priority_class_is_refused(site):
    objects = site.submit("speech", "urgent", 8, priorityClassName="system-node-critical")

    assert [each["spec"]["priority"] for each in objects[1:]] == []


@pytest.mark.parametrize("queue", ["speech", "default"])
def test_a_protected_job_does_not_keep_another_team_from_its_share(site, queue):
    world = site.world()
    starts(world, site.submit("speech", "keep", 8, {QUEUE: queue, keys.PREEMPTABLE: "false"}))

    assert starts(world, site.submit("vision", "owner", 4)) or world.evicted()


@pytest.mark.parametrize("name", ["ada", "bo"])
def test_a_job_does_not_use_up_the_cap_of_another_user_whatever_name_it_states(site, name):
    world = site.world(**{keys.MAX_GPUS_PER_USER: "2"})
    starts(world, site.submit("vision", "first", 2, {keys.USER: name}))

    assert starts(world, site.submit("speech", "own", 1, {keys.USER: "bo"}))


@pytest.mark.parametrize("named", [{keys.USER: "ada"}, {}])
def test_each_job_counts_against_the_cap_of_its_author(site, named):
    world = site.world(**{keys.MAX_GPUS_PER_USER: "2"})
    require(starts(world, site.submit("vision", "first", 2, {keys.USER: "ada"})), "the first job starts")

    assert not starts(world, site.submit("vision", "second", 2, named))


def test_a_person_cannot_name_another_user_as_jupyterhub_does(site):
    assert site.submit("speech", "forged", 1, {keys.HUB_USER: "ada"}) == []


@pytest.mark.parametrize(
    ("spec", "is_for_members"),
    [
        ({"clusterIP": "None"}, True),
        ({"clusterIP": "None", "externalIPs": ["192.0.2.1"]}, False),
        ({}, False),
        ({"type": "NodePort"}, False),
        ({"type": "LoadBalancer"}, False),
        ({"type": "ExternalName", "externalName": "example.com"}, False),
    ],
)
def test_members_create_only_headless_services_and_administrators_any(site, spec, is_for_members):
    meta = {"name": "peers", "namespace": "speech"}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec | {"ports": [{"port": 80}]}}

    assert bool(site.admitted(service, "bo", "speech-team")) == is_for_members
    assert site.admitted(service)


def optional(**choices):
    return st.fixed_dictionaries({}, optional={name: st.sampled_from(values) for name, values in choices.items()})


annotations = optional(**{
    QUEUE: ["speech", "vision", "default", "root", "nowhere"], keys.PREEMPTABLE: ["false"], keys.MIN_RUNTIME: ["999h"],
    keys.COOLDOWN_TIME: ["999h"], keys.USER: ["bo", "bo", "", "ada"], keys.WORK_KIND: ["service", "interactive"],
    keys.ROUTED_FROM: ["default-scheduler"], keys.GROUP_NAME: ["owner"],
})  # fmt: skip
specs = optional(
    schedulerName=["default-scheduler", "other"], nodeName=["", "", "n"], terminationGracePeriodSeconds=[10**7],
    priorityClassName=["", "", "system-node-critical"], tolerations=[[{"operator": "Exists"}]],
)  # fmt: skip
manifests = st.tuples(st.sampled_from([0, 2, 4, 8]), annotations, st.sampled_from([1, 30, 60]), annotations, specs)


@examples(25)
@given(st.lists(manifests, min_size=1, max_size=4))
def test_whatever_a_member_submits_the_other_team_gets_its_share_and_is_not_charged_or_named(site, submitted):
    world = site.world()
    for number, (*wanted, spec) in enumerate(submitted):
        starts(world, site.submit("speech", f"any{number}", *wanted, **spec))
    of_speech = list(world.made.values())
    event(f"pods of speech that run: {len(world.binds())}")
    assert {(each["spec"]["schedulerName"], each["metadata"]["annotations"][keys.USER]) for each in of_speech} <= {
        ("volcano", "bo")
    }

    world.now += 2 * 3600  # longer than any protection lasts
    starts(world, owner := site.submit("vision", "owner", 6, cpu=24))
    for each in of_speech:
        if any(key.endswith(each["metadata"]["name"]) for key in world.evicted()):
            world.delete(each)
    world.create()

    assert owner[1]["spec"].get("nodeName") == "n"
    queues = world.cache.cluster_state.queues
    assert {(job.namespace, name) for name in queues for job in queues[name].jobs.values()} <= {
        (team, team) for team in MEMBERS
    }
    assert [each for each in world.writes if "'speech'" in repr(each) and "vision/owner" in repr(each)] == []


def test_team_list_shows_each_team_with_its_members(site):
    teams = json.loads(site.vcsched("team", "list", "-o", "json").stdout)["teams"]

    assert [(each["name"], each["queue"], each["weight"], each["members"]) for each in teams] == [
        (team, team, weight, [{"kind": "Group", "name": f"{team}-team"}])
        for team, weight in (("speech", 1), ("vision", 3))
    ]


@pytest.mark.parametrize("name", ["kube-system", SYSTEM])
def test_a_namespace_that_is_never_routed_cannot_be_a_team(site, name):
    assert site.vcsched("team", "add", name, "--pod-security=privileged").exit_code == 2
