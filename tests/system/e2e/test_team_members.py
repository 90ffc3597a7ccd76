"""A team's members stay within its share, on a real API server with the chart, reclaim and the guide's queues.

The server admits what a member submits, and a scheduler in memory with the chart's configuration gets the result.
"""

import json
import re
import subprocess
from pathlib import Path

import pytest

from tests.support.controlplane.kubectl import kubectl, wait_for_crds
from tests.support.controlplane.launch import ControlPlane
from tests.support.deploy.rendering import CHART
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.controllers import wait
from tests.support.programs import program
from tests.support.workloads.operators import QUEUE, pod
from tests.support.workloads.world import WorkloadWorld
from tests.system.week.faults.marks import faulty, known_fault, require, setting_up
from vcsched.kube import caller_tokens, keys

pytestmark = pytest.mark.controlplane

GUIDE = Path(__file__).parents[3] / "docs/tasks/share-a-cluster.md"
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

    def install(self):
        grants = [{"namespace": team, "subjects": [{"kind": "Group", "name": f"{team}-team"}]} for team in MEMBERS]
        for team in MEMBERS:
            self.plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": team}})
        values = "--set=custom.scheduler_reclaim_enable=true", f"--set-json=user_access.grants={json.dumps(grants)}"
        done = self.helm("install", "--create-namespace", "--no-hooks", *values)
        assert done.returncode == 0, done.stderr
        wait_for_crds(self.plane.admin)
        teams = re.search(r"```yaml\n(# teams\.yaml.*?)```", GUIDE.read_text(), re.DOTALL)[1]
        wait(lambda: self.kubectl("apply", "-f", "FILE", given=teams, ok=False).returncode, 0)
        wait(lambda: "ValidatingAdmissionPolicy" in self.token({"username": "nobody"}, *as_member("vision")).stderr)

    def token(self, user, *login):
        path, body = caller_tokens.token_request(SYSTEM, user)
        return self.kubectl("create", "--raw", path, "-f", "FILE", *login, given=json.dumps(body), ok=False)

    def admitted(self, obj, *login):
        """Return an object as it would be stored, or None if admission refuses it."""
        words = "create", "--dry-run=server", "--validate=false", "-o", "json", "-f", "FILE", *login
        done = self.kubectl(*words, given=json.dumps(obj), ok=False)
        require(not done.returncode or re.search("denied|quota", done.stderr), done.stderr)
        return None if done.returncode else json.loads(done.stdout)

    def submit(self, team, name, gpus, annotations=None, **spec):
        """Return what is admitted of a member's Job and its pod."""
        main = {"name": "main", "image": "image", "resources": {"limits": {"cpu": "1", keys.NVIDIA_GPU: str(gpus)}}}
        spec = {"schedulerName": "volcano", "restartPolicy": "Never", "containers": [main], **spec}
        template = {"metadata": {"annotations": annotations or {}}, "spec": spec}
        job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name, "namespace": team}}
        if (job := self.admitted(job | {"spec": {"template": template}}, *as_member(team))) is None:
            return []
        member = pod(f"{name}-0", job["spec"]["template"], job)
        member["metadata"]["namespace"] = team
        return [job, *filter(None, [self.admitted(member)])]

    def world(self, **on_root):
        """Return a scheduler with one node of 8 GPUs, and these annotations on the queue `root`."""
        conf = self.plane.request("GET", f"/api/v1/namespaces/{SYSTEM}/configmaps/vcsched-scheduler-configmap")
        world = WorkloadWorld(conf["data"]["volcano-scheduler.conf"])
        world.node("n", cpu=64, resources={keys.NVIDIA_GPU: 8})
        world.queue("root", annotations=on_root)
        world.sync()
        world.upsert(json.loads(self.kubectl("get", "queues,namespaces", "-o", "json").stdout)["items"])
        return world


def as_member(team):
    return f"--as={MEMBERS[team]}", f"--as-group={team}-team"


def starts(world, objects):
    with setting_up():
        world.create(*objects)
    return any(each["spec"].get("nodeName") for each in objects)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with setting_up(), ControlPlane(tmp_path_factory.mktemp("teams")) as plane:
        (site := Site(plane)).install()
        yield site


@known_fault("a team's pods may go to kube-scheduler, outside all queues and bills")
def test_a_pod_with_gpus_goes_through_its_teams_queue_or_is_refused(site):
    objects = site.submit("speech", "plain", 8, schedulerName="default-scheduler")

    assert [each["spec"]["schedulerName"] for each in objects[1:]] in ([], ["volcano"])


@known_fault("a team's pods may have a system priority class, and so evict any job")
def test_a_pod_with_a_system_priority_class_is_refused(site):
    objects = site.submit("speech", "urgent", 8, priorityClassName="system-node-critical")

    assert [each["spec"]["priority"] for each in objects[1:]] == []


@pytest.mark.parametrize("queue", ["speech", faulty("default", reason="the queue default is open, and has no limits")])
def test_a_protected_job_does_not_keep_another_team_from_its_share(site, queue):
    world = site.world()
    starts(world, site.submit("speech", "keep", 8, {QUEUE: queue, keys.PREEMPTABLE: "false"}))

    assert starts(world, site.submit("vision", "owner", 4)) or world.evicted()


@pytest.mark.parametrize("name", ["ada", faulty("bo", reason="anybody may write any user's name")])
def test_a_job_does_not_use_up_the_cap_of_another_user_whatever_name_it_states(site, name):
    world = site.world(**{keys.MAX_GPUS_PER_USER: "2"})
    starts(world, site.submit("vision", "first", 2, {keys.USER: name}))

    assert starts(world, site.submit("speech", "own", 1, {keys.USER: "bo"}))


@pytest.mark.parametrize("named", [{keys.USER: "ada"}, faulty({}, reason="a job without a name counts for nobody")])
def test_each_job_counts_against_the_cap_of_its_author(site, named):
    world = site.world(**{keys.MAX_GPUS_PER_USER: "2"})
    require(starts(world, site.submit("vision", "first", 2, {keys.USER: "ada"})), "the first job starts")

    assert not starts(world, site.submit("vision", "second", 2, named))


LDAP_GROUP = "activedirectory_group://CN=research-cluster-{:04},OU=Security Groups,OU=Groups,DC=corp,DC=example,DC=com"
TOO_LONG = "the token names each of the user's groups"


@pytest.mark.parametrize(
    ("name", "groups", "extra"),
    [
        pytest.param("arn:aws:sts::1:assumed-role/r/ada@x", [], {"sigs.k8s.io/a/principalid": ["AROA"]}, id="EKS"),
        pytest.param("ada@example.com", [], {"iam.gke.io/user-assertion": ["A+/" * 150 + "=="]}, id="GKE"),
        pytest.param("ada", [], {"scopes.authorization.openshift.io": ["user:full"]}, id="OpenShift"),
        faulty("ada@example.com", [f"{n:036}" for n in range(200)], {}, reason=TOO_LONG, id="AKS"),
        faulty("u-abcde", [LDAP_GROUP.format(n) for n in range(60)], {}, reason=TOO_LONG, id="Rancher"),
    ],
)
def test_a_members_token_fits_into_a_header_that_nginx_accepts(site, name, groups, extra):
    login = {"token": site.plane.token, "as": name, "as-groups": ["vision-team", *groups], "as-user-extra": extra}
    flag = f"--kubeconfig={site.plane.write_kubeconfig('member', login)}"
    with setting_up():
        user = json.loads(site.kubectl("auth", "whoami", "-o", "json", flag).stdout)["status"]["userInfo"]

    done = site.token(user, flag)

    require(done.returncode == 0, done.stderr)
    assert len(f"{keys.TOKEN_HEADER}: {json.loads(done.stdout)['status']['token']}") <= 8192
