"""`submit`, `shell` and `queue` against the embedded API server, with the scheduler as the chart installs it."""

# ruff: noqa: F811

import json
import shutil
import signal
import tempfile
import time
from urllib.request import Request, urlopen

import click
import pytest
import yaml
from click.shell_completion import ShellComplete

from tests.support.cli.stage import (
    nothing_else,  # noqa: F401
    stage,  # noqa: F401
)
from tests.support.workloads.operators import made
from vcsched.cli.common import suggestions
from vcsched.cli.main import main
from vcsched.client.access import asking
from vcsched.client.access.cluster import Cluster
from vcsched.client.submit import checks, policies
from vcsched.client.submit.spec import JobSpec
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError


@pytest.fixture(scope="module")
def has_controllers():
    return True


def job_of(stage, flags):
    return next(yaml.safe_load_all(stage.run(f"submit --image a --dry-run {flags}").stdout))["spec"]


@pytest.mark.slow
def test_a_full_cluster_refuses_only_what_can_never_run_and_tells_when_the_rest_starts(stage, monkeypatch):
    monkeypatch.setattr(checks, "PODS_S", 60.0)
    stage.run("queue create small --capability nvidia.com/gpu=2")
    assert stage.run("submit --image a --name full --pods 3 --gpus 4 --time 2h").stderr == "expected start: now\n"
    stage.until("jobs", "job/full default Running 3/3")

    for flags, said in {
        "--gpus 5": "each pod needs nvidia.com/gpu 5; the largest node has 4",
        "--gpus 1 --gpu-resource amd.com/gpu": "the largest node has 0",
        "--gpus 3 --pods 4": "the nodes hold at most 3 of its 4 pods",
        "--gpus 4 --pods 3 --rack rack": "the nodes of one rack hold at most 2 of its 3 pods",
        "--gpus 4 --pods 2 --selector rack=b": "the selected nodes hold at most 1 of its 2 pods",
        "--gpus 1 --gpu-type h200": f"the values of {keys.GPU_PRODUCT} are H100",
        "--gpus 1 --rack rakc": "no node has the label rakc",
        "--gpus 4 -q small": "queue small may use nvidia.com/gpu 2; the job needs 4",
        "--priority-class hihg": "there is no PriorityClass hihg",
        "--volume dta:/data": "there is no PersistentVolumeClaim dta",
        "--name full": "give another --name, or delete it and its logs with `vcsched cancel job/full -n default`",
        "--secret tokn": "there is no Secret tokn",
    }.items():
        done = stage.run(f"submit --image a {flags}")
        assert (done.exit_code, said in done.stderr) == (1, True), done.output
    assert stage.names("Job", "batch/v1") == ["full"]

    assert (
        "expected start: in about"
        in stage.run("submit --image a --name next --array 5 --gpus 4 --gpu-type H100").stderr
    )
    stage.run("cancel full")
    stage.until("jobs", "job/next default Running 3/5")
    assert "0 of 5 tasks succeeded" in stage.run("jobs").stdout
    stage.run("cancel next")
    stage.until("jobs", "No jobs")


def test_volumes_and_secrets_reach_the_container(stage):
    pod = job_of(stage, "--volume d:/a --volume d:/b:ro --secret s --secret d:/c --workdir /a")["template"]["spec"]
    (container,), (_, claim, secret) = pod["containers"], pod["volumes"]

    assert (claim["persistentVolumeClaim"], secret["secret"]) == ({"claimName": "d"}, {"secretName": "d"})
    assert [tuple(each.values()) for each in container["volumeMounts"][1:]] == [
        (claim["name"], "/a"),
        (claim["name"], "/b", True),
        (secret["name"], "/c"),
    ]
    assert (container["workingDir"], container["envFrom"]) == ("/a", [{"secretRef": {"name": "s"}}])


@pytest.mark.parametrize(("flag", "value"), [("", "false"), ("--force-delete", "true")])
def test_pods_on_a_dead_node_may_be_ended_without_a_fence_only_if_the_user_allows_it(stage, flag, value):
    assert job_of(stage, flag)["template"]["metadata"]["annotations"][keys.SAFE_TO_FORCE_DELETE] == value


@pytest.mark.slow
def test_a_failed_index_ends_a_gang_but_not_an_array(stage):
    fields = "completions", "parallelism", "backoffLimitPerIndex", "maxFailedIndexes"

    assert list(map(job_of(stage, "--pods 4 --retries 2").get, fields)) == [4, 4, 2, 0]
    assert list(map(job_of(stage, "--array 0-9%2").get, fields)) == [10, 2, 3, None]


@pytest.mark.slow
@pytest.mark.parametrize("may_patch", [True, False])
def test_a_shell_ends_with_the_status_of_its_session_and_leaves_no_job(stage, tmp_path, monkeypatch, may_patch):
    send, noted = Cluster.request, []

    def request(cluster, method, path, *more, **options):
        if method == "PATCH" and not may_patch:
            raise ApiError(403, "Forbidden", "cannot patch jobs")
        if method == "DELETE":
            noted.append(cluster.find(path)["metadata"].get("annotations", {}).get(keys.EXIT_CODE))
        return send(cluster, method, path, *more, **options)

    monkeypatch.setattr(Cluster, "request", request)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    assert "kubectl is not on the PATH" in stage.run("shell --image a").stderr
    (tmp_path / "kubectl").write_text('#!/bin/sh\necho "$@" >"$0.args"; exit 5')
    (tmp_path / "kubectl").chmod(0o755)

    done = stage.run("shell --image a --name mine nvidia-smi -L")

    assert (done.exit_code, "mine" in stage.names("Job", "batch/v1")) == (5, False), done.output
    assert (tmp_path / "kubectl.args").read_text().endswith(" -- nvidia-smi -L\n")
    assert noted == ["5" if may_patch else None]


@pytest.mark.slow
def test_a_queue_is_changed_closed_and_deleted_once_it_is_empty(stage):
    assert (
        stage.run("queue create lab --capability cpu=1,amd.com/gpu=1,memory=1Gi --no-reclaimable --force").exit_code
        == 0
    )
    spec = json.loads(stage.run("queue set lab --capability cpu=2,amd.com/gpu- -o json").stdout)["spec"]
    assert (spec["capability"], spec["reclaimable"]) == ({"cpu": "2", "memory": "1Gi"}, False)
    assert stage.run("queue set lab --guarantee cpu=1 --deserved cpu=1").output == "queue/lab changed\n"
    stage.run("submit --image a --name last -q lab --cpu 2")
    stage.until("jobs", "job/last lab Running")

    assert "queue lab has jobs" in stage.run("queue delete lab").stderr
    stage.run("cancel last")
    stage.run("queue close lab")
    stage.until("queues", "Closed")
    assert "cannot run: queue lab is Closed" in stage.run("submit --image a -q lab").stderr
    stage.until("queue delete lab", "queue/lab deleted")
    assert "there is no queue lab" in stage.run("queue set lab --weight 2").stderr


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("submit --image a --volume data", "with an absolute path"),
        ("submit --image a --volume a:/x --secret b:/x/", "two volumes are mounted"),
        ("submit --image a --workdir src", "no absolute path"),
        ("submit --image a --selector a!=b", "not the key of a node label"),
        ("submit --image a --gpu-type H100", "add --gpus"),
        ("submit --image a --array 1-10", "needs a script or a command"),
        ("submit --image a --array 4 --pods 2", "independent single pods"),
        ("submit --image a -f --dry-run", "leave out --dry-run"),
        ("logs job/a job/b", "give one name"),
        ("queue create q --capability gpu=4", "no node offers gpu; the resources are cpu"),
        ("queue set default --deserved cpu=4", "lacks plugin capacity"),
        ("queue set default", "give what is to change"),
        ("queue delete default", "cannot be deleted"),
    ],
)
def test_wrong_use_is_named(stage, line, said):
    done = stage.run(line)

    assert (done.exit_code, said in done.stderr) == (2, True), done.output


@pytest.mark.parametrize(("is_guessed", "end"), [(False, "5m"), (True, "a guess from the run times of earlier jobs)")])
def test_submit_says_whether_the_expected_start_is_a_guess(monkeypatch, is_guessed, end):
    why = {"stage": "no room", "sentence": "no room"}
    row = {"placed": 0, "startsInSeconds": 300, "startIsGuessed": is_guessed, "why": why}
    monkeypatch.setattr(checks, "ask", lambda *_: {"jobs": [row]})

    said = checks.expected_start(JobSpec(name="a", namespace="a"), {"starts": False})

    assert said.endswith(f"{end}; no room")


@pytest.mark.parametrize(
    ("seconds", "start"), [(300, "in about 5m, plus the time that the autoscaler"), (0, "unknown")]
)
def test_submit_says_that_the_expected_start_needs_new_nodes(monkeypatch, seconds, start):
    why = {"stage": "queue limit", "sentence": "at its limit"}
    row = {"placed": 0, "startsInSeconds": seconds, "needsAutoscaler": True, "why": why}
    monkeypatch.setattr(checks, "ask", lambda *_: {"jobs": [row]})

    said = checks.expected_start(JobSpec(name="a", namespace="a"), {"starts": False})

    assert said.startswith(f"expected start: {start}")


@pytest.mark.parametrize(
    ("refusal", "flag", "is_kept"),
    [("violates PodSecurity", "", False), ("violates PodSecurity", "--force", True), ("exceeded quota: x", "", True)],
)
def test_a_job_whose_pods_are_refused_is_withdrawn_unless_that_may_pass(stage, monkeypatch, refusal, flag, is_kept):
    send, lists = Cluster.request, {"default/pods": [], "default/events": [{"message": f"Error creating: {refusal}"}]}

    def request(cluster, method, path, *more, **options):
        listed = lists.get(path.removeprefix("/api/v1/namespaces/"))
        return send(cluster, method, path, *more, **options) if listed is None else {"items": listed}

    monkeypatch.setattr(Cluster, "request", request)

    done = stage.run(f"submit --image a --name refused {flag}")

    assert (done.exit_code == 0, stage.run("cancel refused").exit_code == 0) == (is_kept, is_kept)
    assert (refusal in done.stderr, "expected start" in done.stderr) == (True, False)


@pytest.mark.parametrize(
    ("line", "interrupt", "at"),
    [
        ("shell", KeyboardInterrupt, "/pods"),
        ("shell", SystemExit, "/pods"),  # a closed terminal
        ("submit --pods 2", KeyboardInterrupt, "/services"),
    ],
)
def test_an_interrupted_creation_leaves_no_job(stage, monkeypatch, line, interrupt, at):
    send = Cluster.request

    def request(cluster, method, path, *more, **options):
        if path == f"/api/v1/namespaces/default{at}":
            raise interrupt
        return send(cluster, method, path, *more, **options)

    monkeypatch.setattr(shutil, "which", str)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    with monkeypatch.context() as patched:
        patched.setattr(Cluster, "request", request)
        stage.run(f"{line} --image a --name cut")

    assert "there is no job cut" in stage.run("cancel cut").stderr


@pytest.mark.slow
def test_a_forbidden_queue_is_refused_also_for_a_large_array_and_without_an_answer(stage, monkeypatch):
    monkeypatch.setattr(policies, "CREATION_S", 60.0)
    queue = {"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": "Queue", "metadata": {"name": "theirs"}}
    stage.server.load([queue | {"spec": {"weight": 1, "allowedNamespaces": ["team"]}}])
    stage.until("queues", "theirs")

    for flags, said in ("--array 50000", "cannot run:"), (f"--daemon {asking.LOCAL}", "its pods are refused:"):
        done = stage.run(f"submit --image a --name kept-out -q theirs {flags}")
        assert (done.exit_code, f"{said} namespace default may not use" in done.stderr) == (1, True), done.output
    assert "kept-out" not in stage.names("Job", "batch/v1")


def stored(stage, name, kind="Job", version="batch/v1"):
    return next(each for each in stage.server.objects(kind, version) if each["metadata"]["name"] == name)


@pytest.mark.slow
def test_a_waiting_job_is_updated_and_starts_but_stays_whenever_that_would_harm_it(stage, monkeypatch, tmp_path):
    stage.server.load(
        [{"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"}, "value": 9}]
    )
    stage.run("queue create tight --capability cpu=2")
    stage.run("submit --image a --name ahead -q tight")
    stage.until("jobs", "job/ahead tight Running")
    stage.run("submit --image a --name mine -q tight --pods 2 --label a=b true")
    before = stored(stage, "mine")
    for line, said in {
        "ahead --time 1h": "it has started",
        "mine -q none": "queue none does not exist",
        "mine --priority-class none": "there is no PriorityClass none",
        f"mine --time 1h --daemon {asking.LOCAL}": "the scheduler cannot check it",
        "mine --time 1h --dry-run": "updated (dry run)",
        "mine -q tight": "updated",
        "pod/scheduler-a -n volcano-system --time 1h": "it is a part of replicaset/scheduler; change that",
    }.items():
        assert said in stage.run(f"update {line}").output
    assert stored(stage, "mine")["metadata"]["uid"] == before["metadata"]["uid"]

    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    stage.server.fault(verb="create", resource="services", code=403)
    assert "submitted again as before" in stage.run("update mine --time 1h").stderr
    assert stored(stage, "mine")["spec"]["template"]["spec"] == before["spec"]["template"]["spec"]
    for _ in range(2):
        stage.server.fault(verb="create", resource="services", code=403)
    said, (saved,) = stage.run("update mine --time 1h").stderr, tmp_path.glob("mine-*")
    assert f"kubectl create -f {saved}" in said
    stage.server.load(json.loads(saved.read_text())["items"][:1])

    assert stage.run("update -l a=b -q default --priority-class high --time 2d").output == (
        "job/mine: queue tight -> default, priority class unset -> high, time limit unset -> 2d\n"
        "job/mine was deleted and created again with the change\njob/mine updated\n"
    )
    stage.until("jobs -o wide", "job/mine default Running 2/2 0 9")
    after, (owner,) = stored(stage, "mine"), stored(stage, "mine", "Service", "v1")["metadata"]["ownerReferences"]
    assert (after["spec"]["template"]["spec"]["activeDeadlineSeconds"], owner["uid"]) == (
        172800,
        after["metadata"]["uid"],
    )
    stage.run("cancel mine ahead")


@pytest.mark.slow
def test_a_running_job_is_listed_in_full_completed_and_entered(stage, tmp_path, monkeypatch):
    def offered(line):
        name, *words, begun = line.split(" ")
        words = [name, f"--kubeconfig={stage.kubeconfig}", *words]
        return [each.value for each in ShellComplete(main, {}, "vcsched", "").get_completions(words, begun)]

    monkeypatch.setattr(suggestions, "PATIENCE_S", 60.0)
    monkeypatch.setenv("PATH", str(tmp_path))
    (tmp_path / "kubectl").write_text('#!/bin/sh\necho "$@" >"$0.args"; exit 5')
    (tmp_path / "kubectl").chmod(0o755)
    stage.run(f"submit -n team --image a --name sweep --array 5,9 --gpus 4 --time 2d30m --label {keys.USER}=u true")

    listed = stage.until("jobs -n team -o wide", "Running 2/2").stdout
    pods = [each for each in stage.server.objects("Pod", "v1") if each["metadata"]["namespace"] == "team"]
    user = pods[0]["metadata"]["annotations"].get(keys.USER, "u")
    assert f" {user} 2d {','.join(sorted(pod['spec']['nodeName'] for pod in pods))} " in " ".join(listed.split())
    for line, names in {
        "logs -n team s": ["sweep"],
        "cancel --context team job/": ["job/sweep"],
        "explain -n team job ": ["sweep"],
        "shell -n team ": ["sweep"],
        "submit -n team --after s": ["sweep"],
        "submit -n team --after a,any:s": ["a,any:sweep"],
        "update -q def": ["default"],
        "submit --gpu-type ": ["H100"],
        "logs --context none ": [],
    }.items():
        assert offered(line) == names, line
    for line in ("job/sweep -n team --rank 9 ls -n", "-n team sweep --rank 9 -- ls -n"):
        assert stage.run(f"shell {line}").exit_code == 5
        words = (tmp_path / "kubectl.args").read_text().split()
        pod, _, *command = words[words.index("--") - 1 :]
        assert (pod[:7], command) == ("sweep-1", ["/vcsched/.runner/enter", "ls", "-n"])
    assert "give --image for a new job" in stage.run("shell -n team --gpus 1 sweep").stderr
    assert stage.run("cancel -n team sweep").exit_code == 0


@pytest.mark.slow
def test_an_update_keeps_a_dependency_met_whose_job_is_gone(stage):
    def is_recorded():
        return 'met\\":[\\"job/a' in json.dumps(stage.server.objects("PodGroup", "scheduling.volcano.sh/v1beta1"))

    printed = [stage.run(f"submit --image a --name {each}").stdout for each in ("a", "hold -o name")]
    assert printed == ["job.batch/a created\n", "job.batch/hold\n"]
    stage.until("jobs", "job/a default Running")
    assert stage.run("submit --image a --name two --after", ",".join(printed)).exit_code == 0
    stage.until("jobs", "dependency: it waits for job/a to succeed, and for 1 more job")
    (pod,) = [each for each in stage.server.objects("Pod") if each["metadata"]["name"].startswith("a-0")]
    url = f"{stage.server.url}/api/v1/namespaces/default/pods/{pod['metadata']['name']}/status"
    headers = {"Content-Type": "application/merge-patch+json"}
    urlopen(Request(url, b'{"status": {"phase": "Succeeded"}}', headers, method="PATCH")).close()
    stage.until("jobs", "dependency: it waits for job/hold to succeed")
    give_up = time.monotonic() + 60
    while not is_recorded():
        assert time.monotonic() < give_up
        time.sleep(0.05)
    stage.run("cancel a")

    assert stage.run("update two --time 1h").output == (
        "job/two: time limit unset -> 1h\njob/two was deleted and created again with the change\njob/two updated\n"
    )

    assert stored(stage, "two")["spec"]["template"]["metadata"]["annotations"][keys.AFTER] == "job/hold"
    stage.until("jobs", "dependency: it waits for job/hold to succeed")
    stage.run("cancel hold")
    stage.until("jobs", "dependency: it waits for job/hold, which")
    stage.run("cancel two")


@pytest.mark.slow
def test_a_job_that_waits_for_another_is_refused_only_if_it_could_never_run(stage):
    hard = {"hard": {f"requests.{keys.NVIDIA_GPU}": "2"}}
    quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "gpus", "namespace": "lab"}}
    stage.server.load([{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "lab"}}])
    stage.server.load([quota | {"spec": hard, "status": hard}])
    submit = "submit -n lab --image a"
    stage.run(f"{submit} --name busy --gpus 1")
    train = yaml.safe_load(stage.run(f"{submit} --name train --gpus 2 --dry-run").stdout)
    task = {"name": "w", "replicas": 1, "template": train["spec"]["template"]}
    stage.server.load([train | {"spec": train["spec"] | {"suspend": True}}])
    stage.add(made("batch.volcano.sh/v1alpha1", "Job", "side", {"queue": "none", "tasks": [task]}, namespace="lab"))
    stage.until("jobs -n lab", "job/busy default Running")

    for flags, said in {
        "busy --gpus 1 --gpu-type h200": "no node matches",
        "busy --cpu 9": "the largest node has 8",
    }.items():
        done = stage.run(f"{submit} --after {flags}")
        assert (done.exit_code, said in done.stderr) == (1, True), done.output
    for flags in ("train", "busy --gpus 2", "train --gpus 1", "any:side --gpus 1"):
        assert "cannot run" not in stage.run(f"{submit} --dry-run --after {flags}").stderr
    assert stage.run(f"{submit} --name eval --after train --gpus 1").exit_code == 0
    assert not [each for each in stage.server.objects("Pod") if each["metadata"]["name"].startswith("eval")]
    stage.run("cancel -n lab busy train side eval")


@pytest.mark.slow
def test_a_signed_time_changes_the_present_limit(stage):
    stage.run("submit --image a --name signed --time 4h --after none --force")
    stage.run("submit --image a --name endless --after none --force")

    for line, (said, limit_s) in {
        "signed --time=+30m": ("time limit 4h -> 4h30m", 16200),
        "signed --time -01:00:01": ("time limit 4h30m -> 3h29m59s", 12599),
        "signed --time +1-00": ("time limit 3h29m59s -> 1d3h29m59s", 98999),
        "signed --time +1h --dry-run": ("-> 1d4h29m59s", 98999),
        "signed --time 1h": ("-> 1h", 3600),
        "signed --time -1h": ("its time limit is 1h, so -1h leaves no time", 3600),
        "signed --time +30": ("is no length of time", 3600),
        "signed --time -+1m": ("is no length of time", 3600),
        "endless --time +1h": ("it has no time limit to change by +1h; give --time without a sign", 3600),
    }.items():
        assert said in stage.run(f"update {line}").stderr
        assert stored(stage, "signed")["spec"]["template"]["spec"]["activeDeadlineSeconds"] == limit_s
    stage.run("cancel signed endless")


@pytest.mark.slow
def test_shell_reads_gpu_types_and_options_of_slurm_as_submit_does(stage, monkeypatch):
    def create(prepared, _):
        raise click.ClickException(str(prepared.job["spec"]["template"]["spec"]["nodeSelector"]))

    monkeypatch.setattr(shutil, "which", lambda name: name)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    monkeypatch.setattr("vcsched.cli.shell.create", create)

    assert "'H100'" in stage.run("shell --image a --gpus 1 --gpu-type h100").stderr
    assert "give --queue" in stage.run("shell --image a -p gpu").stderr
    assert "No such option" in stage.run("shell --image a -N 2").stderr
