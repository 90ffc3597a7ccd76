"""A node is cut off from the control plane, and its pods live on with their volume while their successors start."""

import json
from pathlib import Path

import pytest

from tests.cluster.kubectl import get, kubectl, name_of, run, running, wait
from tests.cluster.test_node_failures import NODES, STATE, volume
from tests.cluster.test_user import POD, granted, offer_gpus

pytestmark = pytest.mark.skipif(not STATE, reason="needs nodes of its own; see README.md here")

WRITER = """#!/usr/bin/env python3
import json, os, pathlib, signal, sys, time
checkpoint, copy = pathlib.Path(sys.argv[1]), os.urandom(4).hex()
step = int(checkpoint.read_text()) if checkpoint.exists() else 0

def save(why):
    checkpoint.with_suffix(f".{copy}").write_text(str(step))
    checkpoint.with_suffix(f".{copy}").replace(checkpoint)
    with checkpoint.with_suffix(".writes").open("a") as file:
        print(json.dumps({"copy": copy, "step": step, "why": why}), file=file)

signal.signal(signal.SIGTERM, lambda *_: (save("SIGTERM"), sys.exit(143)))
while True:
    time.sleep(0.5)
    step += 1
    print(copy, step, flush=True)
    if step % 4 == 0:
        save("due")
"""
JOBS = ("script", "plain")


@pytest.fixture(scope="module")
def user(empty_cluster, tmp_path_factory):
    """A further node has the only GPUs. It joins after the chart is installed, so none of its pods is there."""
    with granted(tmp_path_factory.mktemp("user") / "kubeconfig", gpus=0) as made:
        run(NODES / "power.sh", STATE, "on", 5)
        run(NODES / "load.sh", STATE, Path(STATE).with_name("vcsched.tar"))
        offer_gpus("node5", "3")
        yield made
        run(NODES / "power.sh", STATE, "off", 5)
        kubectl("delete", "node", "node5")
        kubectl("delete", "pv", "partitioned", "--ignore-not-found", "--wait=false")


def test_a_pod_on_a_node_that_is_cut_off_never_writes_over_its_successor(user, tmp_path):
    def writes(job):
        file = tmp_path / f"{job}.writes"
        return [json.loads(line) for line in file.read_text().splitlines()] if file.exists() else []

    def copies(job):
        return list(dict.fromkeys(each["copy"] for each in writes(job)))

    tmp_path.chmod(0o777)
    (writer := tmp_path / "writer.py").write_text(WRITER)
    submit = f"submit {POD} --gpus 1 --time 1h {volume('partitioned', tmp_path)} --workdir {tmp_path}"
    for line in (
        f"--name script --log-dir logs --script {writer} script",
        "--name plain python writer.py plain",
        "--name unfenced env python writer.py unfenced",
    ):
        assert (done := user.run(f"{submit} {line}")).returncode == 0, done
    wait(lambda: all(map(writes, (*JOBS, "unfenced"))))
    (old,) = running("script")

    offer_gpus("node1", "3")
    run(NODES / "power.sh", STATE, "unplug", 5)
    wait(lambda: all(len(copies(job)) == 2 for job in JOBS), 400)
    (new,) = running("script")
    for job in JOBS:
        assert user.run(f"suspend job/{job}").returncode == 0
    wait(lambda: all(writes(job)[-1]["why"] == "SIGTERM" for job in JOBS))
    run(NODES / "power.sh", STATE, "plug", 5)
    cancelled = user.run("cancel job/unfenced")  # when it has saved, the kubelet has seen all deletions
    assert (cancelled.returncode, "Warning" in cancelled.stderr) == (0, True)
    wait(lambda: not get("pods", "-l", "job-name=unfenced"))

    for job in JOBS:
        steps, writers = ([each[key] for each in writes(job)] for key in ("step", "copy"))
        assert (steps, writers) == (sorted(steps), sorted(writers, key=copies(job).index))
        assert [each["copy"] for each in writes(job) if each["why"] == "SIGTERM"] == copies(job)[1:]
        assert (tmp_path / job).read_text() == str(steps[-1])
        assert not get("jobs.batch", job)["status"].get("failed")
    assert (len(copies("unfenced")), writes("unfenced")[-1]["why"]) == (1, "SIGTERM")

    parts = [part.splitlines() for part in (tmp_path / "logs/script-0.log").read_text().split("vcsched: ")[1:]]
    assert [(start.split()[0], {line.split()[0] for line in lines}) for start, *lines in parts] == [
        (name_of(pod), {copy}) for pod, copy in zip((old, new), copies("script"), strict=True)
    ]
    timeline = user.run("explain script --history").stdout
    print(timeline)
    assert "may still run" in timeline
