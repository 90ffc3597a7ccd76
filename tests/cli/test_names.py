"""The names that `jobs` prints, given to other commands."""

import json

import pytest
from click.testing import CliRunner

from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import as_installed
from tests.support.workloads.operators import definition, everything, indexed, made, pod, template
from vcsched.cli.main import main
from vcsched.kube import keys
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.minting import owner_reference

pytestmark = pytest.mark.slow

LWS = "leaderworkerset.x-k8s.io/v1"
VCJOB = "batch.volcano.sh/v1alpha1"
SOLVER = {
    "apiVersion": "example.com/v1",
    "kind": "Solver",
    "plural": "solvers",
    "roles": [{"name": "w", "replicas": 1}],
}


@pytest.fixture
def server():
    solver = made("example.com/v1", "Solver", "a", {})
    group = {"size": 2, "workerTemplate": template()}
    served = made(LWS, "LeaderWorkerSet", "llm", {"replicas": 2, "leaderWorkerTemplate": group})
    kinds = [definition(each["apiVersion"], each["kind"]) for each in (solver, served)]
    pods = [pod("a-0", template(), solver), pod("solo", template())]
    pods.append(pod("plain-0", template(), labels={keys.KUEUE_GROUP: "plain"}))
    agent = made("apps/v1", "DaemonSet", "agent", {})
    pods.append(pod("agent-0", template(schedulerName="default-scheduler"), agent))
    with ApiServer([*kinds, solver, *pods, *everything(served)]) as server:
        yield server


@pytest.fixture
def run(server, tmp_path):
    kubeconfig = server.write_kubeconfig(tmp_path / "kubeconfig")
    return lambda line: CliRunner().invoke(main, [f"--kubeconfig={kubeconfig}", *line.split()])


def test_explain_and_when_take_every_name_that_jobs_prints(run, server, tmp_path):
    names = {"solver/a", "leaderworkerset/llm-0", "leaderworkerset/llm-1", "pod/solo", "pods/plain"}
    with as_installed(tmp_path / "kubeconfig", f"--workload-kinds={json.dumps([SOLVER])}") as daemon:
        at = f"--daemon={daemon.healthz}"
        wait(lambda: {line.split()[0] for line in run(f"jobs {at}").stdout.splitlines()[1:]} == names)

        for name in names:
            assert run(f"explain {name} {at}").output.startswith(f"{name.partition('/')[2]} ")
            assert run(f"when {name} {at}").output.startswith(f"default/{name.partition('/')[2]} will not start")
        assert "there is no job elsewhere/a" in run(f"explain elsewhere/a {at}").stderr

        server.load([made(VCJOB, "Job", "v", {"tasks": [{"name": "w", "replicas": 2, "template": template()}]})])
        wait(lambda: "vcjob/v" in run(f"jobs {at}").stdout)
        run("suspend vcjob/v")
        wait(lambda: "vcjob/v default Suspended 0/2" in " ".join(run(f"jobs {at}").stdout.split()))
        for command in ("explain vcjob/v", "explain v", "when vcjob/v"):
            wait(lambda line=f"{command} {at}": "until `vcsched resume vcjob/v`" in run(line).stdout)


def test_cancel_takes_a_kind_that_is_not_built_in_only_if_it_controls_pods(run, server):
    assert run("cancel secret/a solver/a").exit_code == 2
    assert run("cancel daemonset/agent").exit_code == 2
    assert "did you mean jobset?" in run("cancel jobsett/a").stderr
    assert run("cancel solver/a").output == "solver/a cancelled\n"
    assert not server.objects("Solver", "example.com/v1")


def test_cancel_of_a_replica_leaves_the_others(run, server):
    assert "cancel leaderworkerset/llm-1, or leaderworkerset/llm for all" in run("cancel lws/llm-0").stderr
    assert "there is no" in run("cancel lws/llm-2").stderr
    assert run("cancel lws/llm-1 --dry-run").exit_code == 0
    assert run("cancel leaderworkerset/llm-1").output == "leaderworkerset/llm-1 cancelled\n"
    assert [each["spec"]["replicas"] for each in server.objects("LeaderWorkerSet", LWS)] == [1]


def test_cancel_ends_pods_groups_and_sets_with_what_would_create_their_pods_again(run, server):
    def names(kind, version="v1"):
        return {each["metadata"]["name"] for each in server.objects(kind, version)}

    member = template() | {"metadata": {"annotations": {keys.GROUP_NAME: "g"}}}
    web, web_1, db = (
        made("apps/v1", kind, name, {"replicas": 1})
        for kind, name in (("Deployment", "web"), ("ReplicaSet", "web-1"), ("StatefulSet", "db"))
    )
    web_1["metadata"]["ownerReferences"] = [owner_reference(web)]
    before, group = names("Pod"), made(keys.SCHEDULING_API, "PodGroup", "g", {"minMember": 2})
    server.load([web, web_1, db, group, pod("g-0", member), made("batch/v1", "Job", "j", indexed(1, member))])
    wait(lambda: len(names("Pod") - before) == 2)

    assert "it is a part of solver/a; cancel that" in run("cancel pod/a-0").stderr
    assert "cannot be suspended" in run("suspend pods/plain").stderr
    done = run("cancel pod/solo pods/plain podgroup/g replicaset/web-1 statefulset/db")

    assert (done.exit_code, done.stdout.count("cancelled")) == (0, 5), done.output
    assert done.stderr.splitlines() == [
        "pods/plain was deleted together with pod/plain-0",
        "podgroup/g was deleted together with job/j, pod/g-0",
        "replicaset/web-1 was deleted together with deployment/web",
    ]
    wait(lambda: names("Pod") == before - {"solo", "plain-0"})
    assert not names("Deployment", "apps/v1") | names("Job", "batch/v1") | names("PodGroup", keys.SCHEDULING_API)
    assert "db" not in names("StatefulSet", "apps/v1")


def test_cancel_refuses_a_replicaset_during_a_rollout(run, server):
    web = made("apps/v1", "Deployment", "web", {"replicas": 2}) | {"status": {"replicas": 3}}
    server.load([web, made("apps/v1", "ReplicaSet", "web-1", {"replicas": 2}, ownerReferences=[owner_reference(web)])])

    done = run("cancel rs/web-1")

    assert (done.exit_code, done.output) == (
        1,
        "Error: replicaset/web-1: it is a part of deployment/web; cancel that\n",
    )
    assert [len(server.objects(kind, "apps/v1")) for kind in ("Deployment", "ReplicaSet")] == [1, 1]


def test_cancel_refuses_a_podgroup_whose_controller_has_other_pods(run, server):
    (solver,) = server.objects("Solver", "example.com/v1")
    member = template() | {"metadata": {"annotations": {keys.GROUP_NAME: "g"}}}
    server.load([made(keys.SCHEDULING_API, "PodGroup", "g", {"minMember": 1}), pod("a-1", member, solver)])

    done = run("cancel podgroup/g")

    assert (done.exit_code, done.output) == (1, "Error: podgroup/g: it is a part of solver/a; cancel that\n")
    assert len(server.objects("Solver", "example.com/v1")) == len(server.objects("PodGroup", keys.SCHEDULING_API)) == 1


def test_commands_say_that_a_job_has_ended_or_is_deleted(run, server):
    server.load([made(VCJOB, "Job", "v", {}) | {"status": {"state": {"phase": "Completed"}}}])

    suspend, tried, cancel, logs = map(run, ("suspend v", "cancel v --dry-run", "cancel v", "logs v"))

    assert (suspend.exit_code, suspend.stdout, "it has already completed" in suspend.stderr) == (1, "", True)
    assert "would be deleted" in tried.stderr
    assert cancel.stdout == "vcjob/v cancelled\n"
    assert cancel.stderr == "vcjob/v had already completed, and was deleted with its logs\n"
    assert "logs are deleted with their pods, but `vcsched explain v -n default`" in logs.stderr


@pytest.mark.parametrize("command", ["suspend", "resume"])
@pytest.mark.parametrize(
    ("api", "status", "end"),
    [
        ("batch/v1", {"conditions": [{"type": "Complete", "status": "True"}]}, "completed"),
        (VCJOB, {"state": {"phase": "Failed"}}, "failed"),
    ],
)
def test_an_ended_job_is_neither_suspended_nor_resumed(run, server, command, api, status, end):
    server.load([made(api, "Job", "over", {}) | {"status": status}])

    done = run(f"{command} over")

    assert (done.exit_code, done.stdout) == (1, "")
    assert f"job/over: it has already {end}" in done.stderr


def test_a_job_may_have_the_short_name_of_a_kind(run, server):
    server.load([made("batch/v1", "Job", "vj", indexed(1))])

    assert run("suspend vj").output == "job/vj suspended\n"
    assert "no job matches a=b" in run("suspend vj -l a=b").stderr


@pytest.mark.parametrize("verb", ["create", "set", "open", "close", "delete"])
def test_a_name_that_is_checked_while_the_line_is_parsed_is_a_usage_error(verb):
    done = CliRunner().invoke(main, ["queue", verb, "B d"])

    assert (done.exit_code, "'B d'" in done.stderr) == (2, True)
