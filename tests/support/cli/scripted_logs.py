"""Scripted pods and logs for the commands that follow them."""

import json
from urllib.parse import parse_qsl, urlsplit

import pytest
from click.testing import CliRunner

from vcsched.cli.main import main
from vcsched.client.logs import progress
from vcsched.simulator.cluster import kubeconfig

RUNS = {"phase": "Running", "containerStatuses": [{"name": "main", "state": {"running": {"startedAt": "2026"}}}]}
BOUND = {"conditions": [{"type": "PodScheduled", "status": "True"}]}
WAITS = {"phase": "Pending", "conditions": [{"type": "PodScheduled", "message": "no GPU is free"}]}


def ended(code, **status):
    containers = [{"name": "main", "state": {"terminated": {"exitCode": code}}}]
    return {"phase": "Failed" if code else "Succeeded", "containerStatuses": containers, **status}


class Script:
    """The Job `t` of two pods. Each read of it is the next step: its condition, and the statuses of its pods.
    Instead of the condition, a step may have fields of the Job, or None if there is no Job."""

    def __init__(self, steps, log):
        self.steps, self.log, self.now = list(steps), log, steps[0]

    def __call__(self, request):
        url = urlsplit(request.path)
        *_, name, last = url.path.split("/")
        if last == "log":
            log = self.log(name, dict(parse_qsl(url.query)))
            return (404, b"{}") if log is None else (200, log.encode())
        if last == "events":
            refusal = f'Error creating: pods "t-{len(self.steps)}" is forbidden: exceeded quota: gpus'
            return 200, json.dumps({"items": [{"message": refusal}] * (len(self.now) == 1)}).encode()
        if last == "t" and self.steps:
            self.now = self.steps.pop(0)
        job = {
            "metadata": {"name": "t", "namespace": "default", "uid": "u"},
            "spec": {"completionMode": "Indexed", "completions": 2},
            "status": {"conditions": [{"type": self.now[0], "status": "True"}]},
        }
        if self.now[0] is None:
            return 404, b"{}"
        fields = self.now[0] if isinstance(self.now[0], dict) else {}
        job = {part: values | fields.get(part, {}) for part, values in job.items()}
        meta = {"creationTimestamp": "2026-01-01T00:00:00Z", "ownerReferences": [{"uid": job["metadata"]["uid"]}]}
        meta |= fields.get("pods", {})
        pods = [
            {"metadata": meta | {"name": f"t-{n}", "uid": str(n)}, "status": each}
            | ({"spec": {"nodeName": f"n{n}"}, "status": BOUND | each} if "containerStatuses" in each else {})
            for n, each in enumerate(self.now[1:])
        ]
        answers = {
            "apis": {"groups": [{"name": "batch", "versions": [{"version": "v1", "groupVersion": "batch/v1"}]}]},
            "v1": {"resources": [{"name": "jobs"}]},
            "jobs": job if request.command == "POST" else {"items": [job]},
            "t": job,
            "pods": {"items": pods},
            "selfsubjectaccessreviews": {"status": {"allowed": False}},
        }
        return (200, json.dumps(answers[last]).encode()) if last in answers else (404, b"{}")


@pytest.fixture
def run(serve, tmp_path, monkeypatch):
    def invoke(line, *steps, log=lambda pod, _: f"2026-01-01T00:00:01Z from {pod}"):
        (tmp_path / "config").write_text(kubeconfig(serve(Script(steps, log))))
        return CliRunner().invoke(main, [f"--kubeconfig={tmp_path / 'config'}", *line.split()])

    monkeypatch.setattr(progress, "POLL_S", 0.02)
    return invoke
