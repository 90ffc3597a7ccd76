"""The commands as a user of kubectl runs them, against the embedded API server and a daemon beside it."""

import json
import os
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from tests.cli.issued_token import ISSUED
from tests.support.cli.stage import nothing_else, serve, stage
from tests.support.workloads.operators import definition, made, samples
from vcsched.cli.common.page_proxy import PageProxy
from vcsched.cli.common.targets import target
from vcsched.cli.main import _COMMANDS, main
from vcsched.client.access import asking, failover, leader
from vcsched.client.workloads import deferral
from vcsched.kube import keys
from vcsched.kube.selector_text import parse_selector
from vcsched.model.rules.selectors import compile_label_selector
from vcsched.simulator.cluster import kubeconfig

__all__ = ["nothing_else", "serve", "stage"]

BIN = Path(sys.executable).parent


@pytest.fixture(scope="module", params=[True, False], ids=["chart", "scheduler alone"])
def has_controllers(request):
    return request.param


@pytest.mark.slow
def test_a_job_from_its_submission_to_its_end(stage, has_controllers):
    assert stage.run("queue create research --capability nvidia.com/gpu=12").output == "queue/research created\n"
    submit = "--context team submit --image torch --gpus 4 -q research --time 2h"
    assert (
        stage.run(f"{submit} --name first --pods 2 --label sweep=1 -- torchrun a.py").output
        == "job.batch/first created\nexpected start: now\n"
    )
    stage.until("jobs -n team", "job/first research Running 2/2 8")
    tried = stage.run(f"{submit} --pods 2 --dry-run")
    assert (tried.exit_code, [each["kind"] for each in yaml.safe_load_all(tried.stdout)]) == (1, ["Job", "Service"])
    assert "would wait" in tried.stderr
    assert stage.run(f"{submit} --dry-run").exit_code == 0
    for name in ("second", "third"):
        stage.run(f"{submit} --name {name} --pods 2")
        stage.until("jobs -A --no-start", f"team job/{name} research Pending 0/2 8")
    stage.until("when job/third --context team", "starts in about")  # a Job is listed before it has its PodGroup

    listed = json.loads(stage.run("--context team jobs --state pending -o json").output)["jobs"]
    found = sorted((each["position"], round(each["startsInSeconds"] / 3600)) for each in listed)
    assert found == [(1, 2), (2, 4)]
    assert stage.run("jobs").output == "No jobs found in namespace default.\n"
    assert stage.run("jobs -A -q default").output == "No jobs found.\n"
    assert stage.run("jobs -A -l sweep=1").output.count("job/") == 1
    assert stage.forwards[-1] == "volcano-system/scheduler-b:11251"
    rows = [line.split()[:7] for line in stage.run("nodes --by rack -l rack").output.splitlines()]
    assert rows[0] == ["GPU-TYPE", "RACK", "NODES", "IDLE", "DOWN", "GPU-FREE", "GPU-USED"]
    assert [sum(int(row[at]) for row in rows[1:]) for at in range(2, 7)] == [3, 1, 0, 4, 8]
    assert "queue research" in stage.run("explain team/second").output
    assert "team/second starts in about" in stage.run("when job/second --context team").output
    assert stage.run("when queue/research").output.count("Pending") == 2

    assert stage.run("cancel third -n team").output == "job/third cancelled\n"
    assert stage.run("suspend -A -l sweep=1").output == "job/first suspended in namespace team\n"
    stage.until("jobs -n team", "job/second research Running")
    stage.run("resume job first -n team")
    stage.until("jobs -n team", "job/first research Pending")
    closed = "Closing" if has_controllers else "Closed"  # the controllers wait for its jobs to end
    assert stage.run("queue close research").output == f"queue/research is {closed}\n"
    stage.until("explain job/first -n team", f"queue research is {closed}")
    assert stage.run("queue open queue/research").output == "queue/research is Open\n"
    assert stage.run("cancel first -n team --dry-run").output == "job/first cancelled (dry run)\n"
    assert stage.names("Job", "batch/v1") == ["first", "second"]
    done = stage.run("cancel first nothing second -n team")
    assert (done.exit_code, done.stdout.count("cancelled"), stage.names("Job", "batch/v1")) == (1, 2, [])
    stage.until("jobs -A", "No jobs found")
    assert not stage.server.objects("Service", namespace="team")


@pytest.mark.slow
def test_when_calls_a_job_by_its_own_name(stage):
    stage.run("submit --context team --image a --gpus 4 --time 2h --name full --pods 3")
    stage.until("jobs -n team", "job/full default Running 3/3")
    stage.run("submit --context team --image a --gpus 4 --name next")
    try:
        answer = stage.until("when job/next --context team", " starts in about").output
    finally:
        stage.run("cancel full next -n team")
        stage.until("jobs -A", "No jobs found")

    assert "team/next starts in about" in answer


@pytest.mark.parametrize(
    ("words", "kind"),
    [
        ("job/a", "job"),
        ("jobs.batch a", "job"),
        ("pytorchjob/team/a", "job"),
        ("pg/a", "podgroup"),
        ("team/a", ""),
        ("a", ""),
    ],
)
def test_explain_and_when_take_names_as_kubectl_writes_them(words, kind):
    assert target(words.split(), "team", is_listing=False)[:2] == (kind, "team/a")


@pytest.mark.slow
def test_submit_gives_torchrun_its_variables(stage):
    done = stage.run(
        "submit --image a/b:1 --name t --pods 3 --gpus 2 --rack rack --time 90m --dry-run sh -c", "echo $(id)"
    )
    job, service = yaml.safe_load_all(done.stdout)
    given = job["spec"]["template"]
    (container,) = given["spec"]["containers"]
    env = {each["name"]: each.get("value") or each["valueFrom"]["fieldRef"]["fieldPath"] for each in container["env"]}

    assert (env["PET_NNODES"], env["PET_NPROC_PER_NODE"], env["PET_MASTER_ADDR"]) == ("3", "2", "t-0.t")
    assert keys.COMPLETION_INDEX in env["PET_NODE_RANK"]
    assert given["spec"]["subdomain"] == service["metadata"]["name"]
    assert container["command"][-3:] == ["sh", "-c", "echo $$(id)"]
    assert given["metadata"]["annotations"] == {
        keys.GROUP_MIN_MEMBER: "3", keys.TOPOLOGY_REQUIRED: "rack", keys.RUNNING_ESTIMATE: "5400s",
        keys.JUDGE_FAILURES: "true", keys.SAFE_TO_FORCE_DELETE: "false",
    }  # fmt: skip
    disrupted = [{"type": keys.DISRUPTION_TARGET, "status": "True"}]
    assert {"action": "Ignore", "onPodConditions": disrupted} in job["spec"]["podFailurePolicy"]["rules"]


@pytest.mark.slow
def test_a_job_whose_service_is_refused_is_withdrawn(stage):
    stage.server.fault(verb="create", resource="services", code=403)

    assert "withdrawn" in stage.run("submit --image a --name lone --pods 2").stderr
    assert "lone" not in stage.names("Job", "batch/v1")
    assert "queue typo does not exist" in stage.run("submit --image a -q typo").stderr


def test_the_kinds_of_operators_are_suspended_by_their_own_fields(stage):
    for kind in ("PyTorchJob", "JobSet", "LeaderWorkerSet"):
        obj = samples()[kind][0]
        obj["metadata"]["name"] = "same"
        stage.server.load([definition(obj["apiVersion"], kind), obj])

    assert "ambiguous; write jobset/same or pytorchjob/same" in stage.run("suspend same").stderr
    assert "cannot be suspended" in stage.run("suspend lws/same").stderr
    assert stage.run("suspend pytorchjob/same").exit_code == 0
    assert stage.server.objects("PyTorchJob", "kubeflow.org/v1")[0]["spec"]["runPolicy"] == {"suspend": True}


@pytest.mark.parametrize(
    ("spec", "field"),
    [
        ({}, "shutdownAfterJobFinishes"),
        ({"shutdownAfterJobFinishes": True, "clusterSelector": {"a": "b"}}, "clusterSelector"),
    ],
)
def test_a_rayjob_that_kuberay_would_reject_is_not_suspended(stage, spec, field):
    stage.add(made("ray.io/v1", "RayJob", field.lower(), spec))

    done = stage.run(f"suspend rayjob/{field.lower()}")

    assert (done.exit_code, field in done.stderr) == (1, True)
    assert not any("suspend" in each["spec"] for each in stage.server.objects("RayJob", "ray.io/v1"))


def test_a_job_that_its_owner_would_resume_is_not_suspended(stage):
    owner = made("trainer.kubeflow.org/v1alpha1", "TrainJob", "whole", {})
    stage.add(owner, made("jobset.x-k8s.io/v1alpha2", "JobSet", "part", {}, owner))

    assert "controlled by trainjob/whole; suspend that" in stage.run("suspend jobset/part").stderr


def test_a_job_of_kueue_is_suspended_and_resumed_through_its_workload(stage):
    api, job = "kueue.x-k8s.io/v1beta2", made("kubeflow.org/v1", "TFJob", "managed", {})
    stage.add(
        job, made(api, "Workload", "w", {"active": True}, job, labels={keys.KUEUE_JOB_UID: job["metadata"]["uid"]})
    )

    def after(command):
        done = stage.run(f"{command} tfjob/managed")
        return done.exit_code, stage.server.objects("Workload", api)[0]["spec"]["active"]

    assert [after(each) for each in ("suspend --dry-run", "suspend", "resume")] == [(0, True), (0, False), (0, True)]
    stage.server.fault(verb="patch", resource="workloads.*", code=403)
    assert "list and patch workloads.kueue.x-k8s.io" in stage.run("suspend tfjob/managed").stderr
    assert stage.server.objects("TFJob", "kubeflow.org/v1")[0]["spec"] == {}


@pytest.mark.slow
def test_owners_of_one_name_are_told_apart_by_their_kind_whatever_their_podgroups_are_called(stage):
    for kind, minimum in (("RayJob", 3), ("RayCluster", 2)):
        owner = made("ray.io/v1", kind, "twin", {})
        stage.add(owner)
        stage.server.load([made(keys.SCHEDULING_API, "PodGroup", f"ray-{minimum}-pg", {"minMember": minimum}, owner)])

    for command in ("explain", "when"):
        stage.until(f"{command} rayjob/twin -o json", "ray-3-pg")
        stage.until(f"{command} raycluster/twin -o json", "ray-2-pg")
    stage.run("cancel rayjob/twin raycluster/twin")


def test_a_user_without_port_forward_asks_through_the_proxy_past_a_standby(serve, tmp_path):
    seen = []

    def api_server(request):
        if "selfsubjectaccessreviews" in request.path:
            return 201, json.dumps({"status": {"allowed": b"portforward" not in request.body}}).encode()
        if "selfsubjectreviews" in request.path:
            return 403, b'{"reason": "Forbidden"}'
        seen.append((request.path.partition("?")[0], request.headers[keys.TOKEN_HEADER]))
        return (200, b'{"jobs": []}') if seen[1:] else (503, b'{"message": "this replica stands by; b leads"}')

    (tmp_path / "config").write_text(kubeconfig(serve(api_server)))
    line = ["jobs", "--kubeconfig", str(tmp_path / "config")]

    assert "user_access" in CliRunner().invoke(main, line).stderr
    assert CliRunner().invoke(main, [*line, "--token", ISSUED]).exit_code == 0
    assert seen == [("/api/v1/namespaces/volcano-system/services/https:vcsched-tls:https/proxy/jobs", ISSUED)] * 2


@pytest.mark.slow
def test_cancel_warns_only_of_the_job_whose_node_was_down(stage):
    for name, reason in ("cut-off", keys.REASON_NODE_NOT_READY), ("healthy", "FailedScheduling"):
        assert stage.run(f"submit --image a --name {name} --label trial=outage").exit_code == 0
        (job,) = (each for each in stage.server.objects("Job", "batch/v1") if each["metadata"]["name"] == name)
        about = {"involvedObject": {"uid": job["metadata"]["uid"]}, "reason": reason}
        stage.server.create(made("v1", "Event", name, {}) | about)

    done = stage.run("cancel -l trial=outage")

    assert done.stdout.count("cancelled") == 2
    assert [line.split()[1] for line in done.stderr.splitlines() if line.startswith("Warning")] == ["job/cut-off"]


def test_a_port_forward_that_is_refused_during_a_failover_is_repeated(stage, monkeypatch):
    refusals = [ConnectionRefusedError("connection refused")] * 3

    def forward(*arguments):
        if refusals:
            raise refusals.pop()
        return stage.forward(*arguments)

    monkeypatch.setattr(leader, "port_forward", forward)
    monkeypatch.setattr(failover, "_PAUSE_S", 0)

    assert (stage.run("queues").exit_code, refusals) == (0, [])


def test_an_impersonated_administrator_gets_the_page_of_the_leader_by_port_forward(stage, monkeypatch):
    monkeypatch.setattr(PageProxy, "serve_forever", lambda _: None)

    assert stage.run("ui --as=root --port=0").exit_code == 0
    assert stage.forwards[-1] == "volcano-system/scheduler-b:8090"


def test_a_proxied_question_is_refused_on_plain_http_even_from_this_machine(stage):
    request = urllib.request.Request(f"{stage.daemon.healthz}/jobs", headers={keys.TOKEN_HEADER: "unknown"})

    with pytest.raises(urllib.error.HTTPError) as refused:
        urllib.request.urlopen(request)
    assert (refused.value.code, "TLS" in json.load(refused.value)["message"]) == (403, True)


@pytest.mark.parametrize(
    ("status", "body", "said"),
    [
        (404, b"404: Not Found", "not that of"),
        (200, b"{}", "of another version"),
        (200, b"ok", "not that of"),
    ],
)
def test_a_scheduler_of_another_version_is_named_as_the_cause(serve, status, body, said):
    done = CliRunner().invoke(main, ["jobs", "--daemon", serve(lambda _: (status, body))])

    assert (done.exit_code, said in done.stderr) == (1, True)


@pytest.mark.parametrize(
    ("line", "status", "said"),
    [
        ("jbos", 2, "Did you mean jobs?"),
        ("jobs --queu x", 2, "--queue"),
        ("explain jobsett x", 2, "did you mean jobset?"),
        ("explain job/x -A", 2, "leave the name out"),
        ("when node/x", 2, "does not start"),
        ("cancel", 2, "give either names"),
        ("cancel node/x", 2, "use kubectl"),
        ("cancel pod -l a=b", 2, "use kubectl"),
        ("cancel ..", 2, "is no name"),
        ("submit --image a --time soon", 2, "no length of time"),
        ("submit --image a --memory lots", 2, "no amount"),
        ("submit --image a --name A_", 2, "lower-case"),
        ("queue create q --capability cpu", 2, "is not RESOURCE=AMOUNT"),
        ("queue create q --protection-limit 1day", 2, "is not a duration"),
        ("examples pytroch", 1, "did you mean pytorch?"),
        ("jobs", 1, "give --kubeconfig or --daemon"),
        ("cancel x", 1, "check --kubeconfig"),
    ],
)
def test_an_error_is_one_line_with_the_next_step(line, status, said):
    done = CliRunner().invoke(main, line.split())

    assert (done.exit_code, done.stdout, done.stderr.count("\n")) == (status, "", 1), done.output
    assert said in done.stderr


@pytest.mark.parametrize("command", _COMMANDS)
def test_every_command_has_help_on_h(command, monkeypatch):
    # click caches the option, without -h if another test has invoked the command outside its group.
    monkeypatch.setattr(main.get_command(None, command), "_help_option", None)
    done = CliRunner().invoke(main, [command, "-h"])

    assert (done.exit_code, "usage" in done.output.lower()) == (0, True)


@pytest.mark.parametrize(
    ("text", "matches"),
    [("a=1,b", True), ("a!=1", False), ("a in (0, 1),!c", True), ("b notin (2)", False), ("", True)],
)
def test_selectors_are_read_as_kubectl_reads_them(text, matches):
    assert compile_label_selector(parse_selector(text)).matches({"a": "1", "b": "2"}) == matches


def test_the_shipped_files_are_found_by_name():
    shipped = CliRunner().invoke(main, ["examples", "shipped"]).output

    assert shipped == (Path(__file__).parents[2] / "deploy/volcano-scheduler.conf").read_text()
    assert CliRunner().invoke(main, ["check-conf", "shipped"]).exit_code == 0
    assert {"job", "pytorch", "headroom"} <= set(CliRunner().invoke(main, ["examples"]).output.split())


@pytest.mark.parametrize("limit", ["1h", "01:00:00"])
def test_a_queue_gets_and_loses_a_protection_limit(stage, limit):
    lines = f"create kept --protection-limit {limit}", "set kept --no-reclaimable", "set kept --protection-limit none"

    made = [json.loads(stage.run(f"queue {line} -o json").stdout)["metadata"] for line in lines]
    stage.run("queue delete kept --force")

    assert [each.get("annotations", {}).get("vcsched.io/protection-limit") for each in made] == ["1h", "1h", None]


@pytest.mark.slow
def test_kubectl_finds_the_plugin_and_its_completion():
    def run(program, *words):
        return subprocess.run([BIN / program, *words], capture_output=True, text=True, env=os.environ).stdout

    assert run("kubectl-vcsched", "-h").startswith("Usage: kubectl vcsched")
    assert run("kubectl_complete-vcsched", "su").split() == ["submit", "suspend", ":4"]


@pytest.mark.slow
def test_submit_warns_of_a_closed_queue_and_of_a_label_that_no_node_has(stage, has_controllers):
    without_scheduler = f"submit --image a --daemon {asking.LOCAL}"
    stage.run("queue create shut")
    fine = stage.run("submit --image a --name fine -q shut --rack rack")
    stage.until("jobs", "job/fine shut Running")  # the controllers now know that the queue has a job
    stage.run("queue close shut")
    refused = stage.run(f"{without_scheduler} --name waits -q shut --rack rakc")
    waits = stage.run(f"{without_scheduler} --name waits -q shut --rack rakc --force")
    stage.server.fault(verb="list", resource="nodes", code=403)
    unchecked = stage.run(f"{without_scheduler} --name unchecked --rack rakc")
    stage.run("cancel fine waits unchecked")

    assert (fine.exit_code, fine.stderr) == (0, "expected start: now\n")
    assert (unchecked.exit_code, "has not checked the job" in unchecked.stderr) == (0, True)
    assert (refused.exit_code, waits.exit_code, waits.stdout) == (1, 0, "job.batch/waits created\n")
    for each in (refused, waits):
        assert f"queue shut is {'Closing' if has_controllers else 'Closed'}" in each.stderr
        assert "no node has the label rakc" in each.stderr


@pytest.mark.parametrize(
    ("line", "status", "said"),
    [
        ("submit --image a --memory 64", 2, "less than a megabyte"),
        ("submit --image a --memory 512m", 2, "less than a megabyte"),
        ("submit --image a --rack rack=a", 2, "not the key of a node label"),
        ("jobs -q reserch", 1, "there is no queue reserch"),
        ("nodes --by rakc", 0, "has a value for the label rakc"),
        ("explain job/paused", 1, "it may be suspended"),
        ("when sparkapplication/unsubmitted", 1, "have ended or failed to start"),
        ("explain pipelinerun/build", 1, "name one of its jobs"),
        ("when pipelinerun/build", 1, "name one of its jobs"),
    ],
)
def test_a_likely_mistake_is_named(stage, line, status, said):
    done = stage.run(line)

    assert (done.exit_code, said in done.stderr) == (status, True), done.output


@pytest.mark.slow
def test_a_job_waits_with_pods_only_if_no_controller_would_resume_it(stage, has_controllers, monkeypatch):
    monkeypatch.setattr(deferral, "ADOPTION_S", 60.0 if has_controllers else 0.2)

    done = stage.run("submit --image a --name second --after first --force")

    assert ("the job waits with pods" in done.stderr) != has_controllers
    stage.until("explain second", "it waits for first, which does not exist")
    assert any(name.startswith("second") for name in stage.names("Pod", "v1")) != has_controllers
    stage.run("cancel second")
