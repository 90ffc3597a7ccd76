"""What `cancel` and `shell` do about a pod that may still run on an unreachable node."""

import shutil
import signal
from contextlib import nullcontext

import click
import pytest
from click.testing import CliRunner

from tests.cli.container import Submitted, _at_home  # noqa: F401
from tests.support.workloads.operators import made
from vcsched.cli import shell
from vcsched.cli.main import main
from vcsched.kube import keys
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "is_fenced"),
    [("--volume d:/d python a.py", True), ("--volume d:/d --force-delete", False), ("python a.py", False)],
)
def test_cancel_names_the_job_to_submit_again_only_if_a_fence_would_stop_the_old_pod(tmp_path, line, is_fenced):
    with ApiServer([*World().objects(), Submitted(line).job]) as server:
        (meta,) = (job["metadata"] for job in server.objects("Job", "batch/v1"))
        about = {"involvedObject": {"uid": meta["uid"]}, "reason": keys.REASON_NODE_NOT_READY}
        server.create(made("v1", "Event", "outage", {}) | about)
        kubeconfig = server.write_kubeconfig(tmp_path / "kubeconfig")

        done = CliRunner().invoke(main, ["cancel", f"job/{meta['name']}", f"--kubeconfig={kubeconfig}"])

    assert (done.exit_code, "other paths" in done.stderr) == (0, True)
    assert (f"--name {meta['name']} " in done.stderr) == is_fenced


@pytest.mark.parametrize("flags", [[], ["--volume=d:/d"], ["--no-force-delete"]])
def test_the_pod_of_a_shell_has_no_fence_and_is_not_force_deleted(monkeypatch, flags):
    templates = []

    def create(prepared, _):
        templates.append(prepared.job["spec"]["template"])
        raise click.Abort

    monkeypatch.setattr(shutil, "which", lambda name: name)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    monkeypatch.setattr(shell, "create", create)
    monkeypatch.setattr(shell, "connected", nullcontext)

    CliRunner().invoke(main, ["shell", "--image=a", *flags])

    (template,) = templates
    assert template["metadata"]["annotations"][keys.SAFE_TO_FORCE_DELETE] == "false"
    assert "tolerations" not in template["spec"]
