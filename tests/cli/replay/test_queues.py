"""`replay --queues`, and the delay, interruptions and work lost of each queue."""

import json
from pathlib import Path

import msgspec
import pytest
import yaml
from click.testing import CliRunner

from tests.cli.replay.replaying import figures, history, queue, run
from vcsched.cli.replay import command, replay
from vcsched.cli.replay.sources import export
from vcsched.conf.loader import BUILT_IN
from vcsched.history.answers import ExportedJob, Role
from vcsched.history.collect.cluster import exported
from vcsched.kube.keys import NVIDIA_GPU
from vcsched.kube.objects import ObjectMeta, Queue

__all__ = ["history"]


def test_a_queue_that_borrowed_loses_its_work_to_the_owner():
    done = run(queue("a"), queue("B", deserved={NVIDIA_GPU: 16}))

    assert figures() == {
        "a": {"meanDelayMinutes": pytest.approx(120, abs=1), "interruptions": 1, "workLost": 0.25, "neverEnded": 0},
        "b": {"meanDelayMinutes": pytest.approx(0, abs=1), "interruptions": 0, "workLost": 0, "neverEnded": 0},
    }
    assert "min, interruptions 1, work lost 25.0%" in done.output
    assert "min</td><td>1</td><td>25.0%</td>" in Path("replay.html").read_text()


def capped(**caps):
    annotations = {f"vcsched.io/max-{what}-per-user": text for what, text in caps.items()}
    return queue("a") | {"metadata": {"name": "a", "annotations": annotations}}


@pytest.mark.parametrize("caps", [{"gpus": "4"}, {"jobs": "1"}])
def test_a_cap_delays_only_the_second_job_of_a_user(caps):
    Path("jobs.csv").write_text("submit,runs,gpu,queue,User\n0,3600,4,a,ann\n0,3600,4,a,ann\n0,3600,4,a,bob\n")

    said = run(capped(**caps)).output

    assert figures()["a"]["meanDelayMinutes"] == pytest.approx(60 / 3, abs=1)
    assert "no job names a user" not in said


def test_the_history_keeps_the_caps_and_time_limits_of_a_queue_for_a_replay():
    limits = {"vcsched.io/max-jobs-per-user": "1", "vcsched.io/max-time-limit": "1d"}
    obj = Queue(metadata=ObjectMeta(name="a", annotations=limits | {"example.com/secret": "x"}))

    assert exported(obj)["metadata"]["annotations"] == limits


def test_caps_without_users_and_unreadable_caps_are_named():
    said = run(capped(gpus="nvidia.com/gpu:B200=16", jobs="many")).output

    assert "no job names a user" in said
    assert "nvidia.com/gpu:B200, which no node offers" in said
    assert "Queue a: annotation vcsched.io/max-jobs-per-user is 'many'" in said


def test_a_queue_whose_jobs_never_end_has_no_delay():
    done = run(queue("lab", capability={NVIDIA_GPU: 8}), queue("a", parent="lab"), queue("b", parent="root"))

    assert "queue a: mean delay unknown, interruptions 0, work lost 0.0%, unfinished jobs 1" in done.output
    assert figures()["b"]["neverEnded"] == 0


def test_a_closed_queue_of_other_namespaces_without_a_weight_runs_its_jobs():
    run(queue("a", allowedNamespaces=["lab"]) | {"status": {"state": "Closed"}}, conf="shipped")

    assert figures()["a"]["meanDelayMinutes"] == 0


def test_missing_queues_and_unknown_fields_are_named():
    said = run(queue("a", wieght=3)).output

    assert "Queue a: spec.wieght is unknown" in said
    assert "which get weight 1 and no limits: b\n" in said


def test_the_name_of_a_queue_stays_text():
    Path("jobs.csv").write_text("submit,runs,gpu,queue\n0,60,8,<script>\x1b[2m\n")

    assert "queue <script>\\u001b[2m: mean delay" in run(queue("a")).output
    assert "<script>" not in Path("replay.html").read_text()


@pytest.mark.parametrize(
    ("queues", "said"),
    [
        (["a,13"], "it has no Queue"),
        ([queue("")], "a Queue has no metadata.name"),
        ([queue("a"), queue("a", weight=2)], "Queue a is defined twice"),
        ([queue("a") | {"apiVersion": "scheduling.run.ai/v2"}], "Queue a: apiVersion is scheduling.run.ai/v2"),
        ([queue("a", weight=-1)], "Queue a: spec.weight is -1"),
        ([queue("a", weight="half")], "Queue a: Expected `int`, got `str` - at `$.spec.weight`"),
        ([queue("a", deserved={"memory": "8 GB"})], "Queue a: spec.deserved: memory"),
        ([queue("a", deserved={"cpu": -1})], "Queue a: spec.deserved: cpu"),
        ([queue("a", deserved={"gpu": 8})], "Queue a: spec.deserved: gpu is not a resource"),
        ([queue("a", parent="lab")], "Queue a: spec.parent is lab"),
    ],
)
def test_a_bad_file_is_refused(queues, said):
    assert run(*queues).output.startswith(f"Error: queues.yaml: {said}")


def test_a_source_with_its_own_queues_takes_no_others():
    assert "--queues is for CSV and sacct" in run(queue("a"), source="queues.yaml").output


def test_the_report_does_not_replace_the_queues():
    assert "would replace the input" in run(queue("a"), output="queues.yaml").output


def test_a_weight_of_zero_is_reported_and_a_missing_one_is_not():
    output = run(queue("a", weight=0), queue("b")).output

    assert "Queue a: spec.weight is 0 and counts as 1" in output
    assert "Queue b: spec.weight" not in output


@pytest.mark.parametrize("conf", ["tree.conf", "shipped"])
def test_jobs_that_never_start_are_grouped_by_their_reason(conf):
    Path("jobs.csv").write_text("submit,runs,pods,gpu,queue\n0,1h,1,8,b\n0,1h,1,9,b\n1,1h,1,8,a\n2,1h,2,4,a\n")

    done = run(queue("a", capability={NVIDIA_GPU: 4}), queue("b"), conf=conf)

    for text in done.output, Path("replay.html").read_text():
        assert "2 jobs of queue a never started (queue limit), for example: queue a may use nvidia.com/gpu 4" in text
        assert "1 job of queue b never started (does not fit): " in text


def test_only_the_json_file_has_all_of_many_reasons():
    Path("jobs.csv").write_text("submit,runs,pods,gpu,queue\n" + "".join(f"0,1h,1,9,{name}\n" for name in "abcdefg"))

    assert "2 more jobs never started" in run(queue("a")).output
    assert len(json.loads(Path("replay.json").read_text())["runs"][0]["figures"]["whyNeverStarted"]) == 7


@pytest.mark.parametrize(
    ("spec", "said"),
    [({"guarantee": {"resource": {NVIDIA_GPU: 8}}}, "guaranteed to queue b"), ({"parent": "a"}, "(queue fault)")],
)
def test_a_job_that_never_starts_has_the_reason_of_the_plugin_that_refuses_it(spec, said):
    assert said in run(queue("a"), queue("b", **spec)).output


def test_a_time_limit_cuts_a_job_short_and_counts_its_time_before_an_eviction():
    limited = queue("a")
    limited["metadata"]["annotations"] = {"vcsched.io/max-time-limit": "90m"}

    done = run(limited, queue("B", deserved={NVIDIA_GPU: 16}))

    found = json.loads(Path("replay.json").read_text())["runs"][0]["figures"]
    assert (found["endedByTimeLimit"], done.exit_code) == (1, 0)
    assert found["byQueue"]["a"]["resourceHours"] == pytest.approx(16 * 0.5, abs=0.5)  # of its last attempt
    assert found["series"]["hours"][-1] == pytest.approx(2.5, abs=0.05)


@pytest.mark.parametrize(("kind", "ended"), [("Job", 1), ("Notebook", 1), ("Deployment", 0), ("StatefulSet", 0)])
def test_a_time_limit_spares_the_services_of_a_history(kind, ended, monkeypatch):
    job = ExportedJob(
        uid="1", namespace="n", name="j", queue="a", state="Completed", priority=0, submitted=1.8e9, min_member=1,
        roles=[Role(name="", pods=1, requests={NVIDIA_GPU: "1"})], run_seconds=7200, limit_seconds=None, kind=kind,
    )  # fmt: skip
    node = {"metadata": {"name": "n"}, "status": {"allocatable": {NVIDIA_GPU: "8", "cpu": "8", "pods": "8"}}}
    limited = queue("a") | {"metadata": {"name": "a", "annotations": {"vcsched.io/max-time-limit": "1h"}}}
    answer = {"jobs": [msgspec.to_builtins(job)], "next": "", "nodes": [node], "queues": [limited], "gaps": []}
    answer |= {"formatVersion": 1, "recordedSince": 0}
    monkeypatch.setattr(export, "paged", lambda *_: answer)
    monkeypatch.setattr(export, "gap_notes", lambda *_: ())
    monkeypatch.setattr(command, "ask", lambda *_: {"text": BUILT_IN, "leftOut": ["extender"]})

    done = CliRunner().invoke(replay, "--history --daemon http://127.0.0.1:1 -o replay.html", catch_exceptions=False)

    assert done.exit_code == 0, done.output
    found = json.loads(Path("replay.json").read_text())["runs"][0]["figures"]
    assert (found["started"], found.get("endedByTimeLimit", 0)) == (1, ended)
    assert "extender" in done.stderr

    Path("other.yaml").write_text(yaml.safe_dump(queue("other")))
    done = CliRunner().invoke(replay, "--history --daemon http://127.0.0.1:1 --queues other.yaml -o replay.html")
    assert "keep the cluster's settings: a" in done.output
