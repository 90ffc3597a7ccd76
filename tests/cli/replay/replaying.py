"""Histories with queues, and the figures of their replay."""

import json
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from vcsched.cli.migrate.model import configuration
from vcsched.cli.replay import replay
from vcsched.kube.keys import SCHEDULING_API


@pytest.fixture(autouse=True)
def history(tmp_path, monkeypatch):
    """Queue a fills the cluster for four hours. After one hour, queue b needs all of it for an hour."""
    monkeypatch.chdir(tmp_path)
    Path("nodes.csv").write_text("count,gpu\n2,8\n")
    Path("jobs.csv").write_text("submit,runs,pods,gpu,queue\n0,4h,2,8,a\n3600,1h,2,8,B\n")
    Path("tree.conf").write_text(configuration(preempt=False, reclaim=True))


def queue(name, **spec):
    return {"apiVersion": SCHEDULING_API, "kind": "Queue", "metadata": {"name": name}, "spec": spec}


def run(*queues, source="jobs.csv", conf="tree.conf", output="replay.html"):
    Path("queues.yaml").write_text(yaml.safe_dump({"kind": "List", "items": queues}))
    arguments = [source, "--queues", "queues.yaml", "--conf", conf, "-o", output]
    return CliRunner().invoke(replay, arguments, catch_exceptions=False)


def figures():
    return json.loads(Path("replay.json").read_text())["runs"][0]["figures"]["delayByQueue"]
