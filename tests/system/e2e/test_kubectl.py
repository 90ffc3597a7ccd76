"""`kubectl vcsched` on a real API server, for a user with the chart's rights in one namespace."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from tests.support.deploy.rendering import chart
from tests.support.e2e.daemon import TLS_PORT
from tests.support.programs import program
from tests.system.e2e.credentials import fetch
from vcsched.cli.main import main
from vcsched.kube.keys import TOKEN_HEADER

pytestmark = pytest.mark.controlplane

AT_ONCE = {"VCSCHED_RETRY_SECONDS": "0"}


def test_a_user_of_one_namespace_submits_asks_and_cancels(installed, cluster, daemon, kubectl, tmp_path):
    home = cluster.default_namespace
    cluster.gang("mine", cpu=1)
    cluster.gang("theirs", cpu=1, namespace="default")
    cluster.submit()
    scheduler = daemon(TLS_PORT)
    subjects = [{"kind": "ServiceAccount", "name": "user", "namespace": home}]
    rendered = chart(user_access={"grants": [{"namespace": home, "subjects": subjects}]})
    granted = [obj for name, obj in rendered.items() if name.endswith("/vcsched-user")]
    meta = {"name": "vcsched-tls", "namespace": "volcano-system"}
    granted.append({"apiVersion": "v1", "kind": "Endpoints", "metadata": meta})  # no controller makes it here
    # This is enough for kubectl's port-forward, but not for a WebSocket, so the proxy must still be used.
    forwards = {"apiGroups": [""], "resources": ["pods/portforward"], "verbs": ["create"]}
    role, binding = (rendered[f"{kind}/vcsched-user-questions"] for kind in ("Role", "RoleBinding"))
    own = {"metadata": meta | {"name": "forwards"}}
    granted += [
        role | own | {"rules": [forwards]},
        binding | own | {"roleRef": binding["roleRef"] | {"name": "forwards"}},
    ]
    (tmp_path / "grant.yaml").write_text(yaml.safe_dump_all(granted))
    kubectl("create", "serviceaccount", "user", "-n", home)
    kubectl("apply", "-f", str(tmp_path / "grant.yaml"))
    user = installed.service_account_kubeconfig(home, "user")

    def run(line, kubeconfig=user):
        return CliRunner().invoke(main, [f"--kubeconfig={kubeconfig}", *line.split()], env=AT_ONCE)

    try:
        submit = (
            f"vcsched submit --kubeconfig {user} -n {home} --image a --name t --pods 2 --gpus 1 --time 1h -- torchrun"
        )
        path = {"PATH": f"{Path(sys.executable).parent}{os.pathsep}/usr/bin", **AT_ONCE}
        done = subprocess.run([program("kubectl"), *submit.split()], capture_output=True, text=True, env=path)
        assert (done.stdout, done.stderr.count("\n")) == ("job.batch/t created\n", 1)
        assert done.stderr.startswith("Warning: the scheduler has not checked the job: no endpoints available")
        assert run(f"suspend t -n {home}").output == "job/t suspended\n"
        assert run(f"cancel t -n {home} --dry-run").exit_code == 0
        assert run(f"cancel t -n {home}").output == "job/t cancelled\n"
        assert "there is no pod of deployment web" in run(f"logs deployment/web -n {home}").stderr
        assert "forbidden" in run("logs deployment/web -n default").stderr
        assert "forbidden" in run("submit --image a -n default").stderr

        # The proxy lets the user in, and has no pod to send to: this control plane runs none.
        assert "no endpoints available" in run(f"jobs -n {home}").stderr
        token = kubectl("create", "token", "user", "-n", home, "--audience=vcsched").stdout.strip()
        jobs = json.loads(fetch(f"{scheduler.secure_url}/jobs", token, TOKEN_HEADER)[1])["jobs"]
        assert [job["name"] for job in jobs] == ["mine"]
        status, text = fetch(f"{scheduler.secure_url}/jobs", token[:-8], TOKEN_HEADER)
        assert (status, "the cluster does not know this token" in text) == (403, True)

        create = f"queue create q --guarantee cpu=1 --weight 2 --daemon {scheduler.healthz}"
        assert run(create, installed.admin).exit_code == 0
        assert run("queue close q", installed.admin).output == "queue/q is Closed\n"
    finally:
        kubectl("delete", "--ignore-not-found", "-f", str(tmp_path / "grant.yaml"))
        kubectl("delete", "pod/theirs-0", "podgroups.scheduling.volcano.sh/theirs", "-n", "default")
