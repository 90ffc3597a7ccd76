"""What `submit` makes of a namespace's rules, judged by the admission of a real API server."""

import json
import time

import pytest
from click.testing import CliRunner

from vcsched.cli.main import main
from vcsched.cli.submit import dry_run
from vcsched.client.access.cluster import connected
from vcsched.client.submit import policies
from vcsched.kube.http.errors import ApiError
from vcsched.kube.http.login import Login

pytestmark = pytest.mark.controlplane


def limit_range(kind="Container", **rule):
    return "limitranges", {"limits": [{"type": kind, **rule}]}


def quota(hard, **more):
    return "resourcequotas", {"hard": hard, **more}


CASES = [
    (None, "", "runs as user 1000", 0),
    (None, "--run-as 5:0 --shm-size 1Gi", "", 0),
    (None, "--fs-group 1000", "runs as user 1000", 0),
    (limit_range(default={"memory": "2Gi", "cpu": "500m"}), "--memory 16Gi", "limited to memory 16Gi", 0),
    (limit_range(default={"memory": "2Gi"}), "--memory 1Gi", "", 0),
    (limit_range(default={"cpu": "8"}, maxLimitRequestRatio={"cpu": "2"}), "", "limited to cpu 1", 0),
    (limit_range(maxLimitRequestRatio={"cpu": "2"}), "--cpu-limit 3", "limit of 2 times the request", 1),
    (limit_range(max={"memory": "8Gi"}), "--memory 16Gi", "at most memory 8Gi, not 16Gi", 1),
    (limit_range(min={"cpu": "2"}), "", "at least cpu 2, not 1", 1),
    (limit_range("Pod", max={"cpu": "2"}), "--gpus 1", "limited to cpu 1", 0),
    (quota({"limits.memory": "20Gi", "limits.cpu": "9"}), "--memory 16Gi", "limited to memory 16Gi", 0),
    (quota({"limits.memory": "20Gi"}), "--memory-limit 21Gi", "allows only limits.memory 20Gi", 1),
    (quota({"memory": "20Gi"}), "", "give --memory", 1),
    (quota({"pods": "0"}, scopes=["NotTerminating"]), "--time 1h", "", 0),
]


@pytest.mark.parametrize("number", range(len(CASES)))
def test_submit_accepts_exactly_the_jobs_whose_pods_are_admitted(installed, monkeypatch, number):
    (rule, options, said, status), name = CASES[number], f"policies-{number}"
    monkeypatch.setattr(dry_run, "ask", lambda *_: [{"starts": True}])
    monkeypatch.setattr(dry_run, "job_lines", lambda *_: [])
    home, labels = f"/api/v1/namespaces/{name}", {} if rule else {"pod-security.kubernetes.io/enforce": "restricted"}
    with connected(Login.load(str(installed.admin))) as api:
        api.request("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})
        if rule:
            api.request("POST", f"{home}/{rule[0]}", {"metadata": {"name": "x"}, "spec": rule[1]})
        if hard := rule and rule[1].get("hard"):  # no controller writes it here
            api.request(
                "PATCH", f"{home}/{rule[0]}/x/status", {"status": {"hard": hard, "used": dict.fromkeys(hard, 0)}}
            )

        line = f"--kubeconfig={installed.admin} submit -n {name} --image a --dry-run -o json {options} -"
        done = CliRunner().invoke(main, line, input="true")

        pod = {"metadata": {"name": "p"}, "spec": json.loads(done.stdout)["items"][0]["spec"]["template"]["spec"]}
        give_up = time.monotonic() + 30  # admission reads the rules from a cache
        while bool(refusal := refusal_of(api, home, pod)) != status:
            assert time.monotonic() < give_up, refusal
            time.sleep(0.05)
    assert (done.exit_code, said in done.stderr, bool(done.stderr)) == (status, True, bool(said)), done.stderr
    assert policies.is_lasting(refusal) == (status == 1 and "allows only" not in said), refusal


def refusal_of(api, home, pod):
    try:
        api.request("POST", f"{home}/pods", pod, {"dryRun": "All"})
    except ApiError as error:
        return error.message
    return ""
