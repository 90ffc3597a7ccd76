"""The tutorial works as it is written, in the shell that its first command opens."""

import subprocess

import psutil
import pytest
import yaml

from tests.docs.blocks import TUTORIAL, Shell
from tests.support.cli.processes import is_alive
from tests.support.deploy.rendering import chart
from tests.support.polling import eventually
from vcsched.cli.shipped import sharing_configuration

STATUS = "status of the command: "


class Sandbox(Shell):
    """Starts the first command, and types the others into it."""

    def execute(self, command):
        if not self.servers:
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
            self.servers.append(subprocess.Popen(command.split(), env=self.environment, text=True, **pipes))
            command = "true"
        (process,) = self.servers
        self.children = psutil.Process(process.pid).children(recursive=True)
        print(f"{command} </dev/null; echo {STATUS}$?", file=process.stdin, flush=True)
        output = ""
        for line in process.stdout:
            if line.startswith(STATUS):
                return subprocess.CompletedProcess(command, int(line.removeprefix(STATUS)), output, "")
            output += line
        return subprocess.CompletedProcess(command, process.wait(), output, "")


@pytest.mark.slow
def test_the_tutorial_prints_what_is_shown_and_leaves_nothing_behind(tmp_path):
    (tmp_path / "tmp").mkdir()
    startup = tmp_path / ".bashrc"
    startup.write_text(f"export KUBECONFIG={tmp_path}/another-cluster")

    with Sandbox(tmp_path, tmp_path / "another-cluster") as shell:
        shell.environment |= {"TMPDIR": str(tmp_path / "tmp"), "BASH_ENV": str(startup)}
        shell.play(TUTORIAL, "sandbox")

        assert shell.servers[0].poll() == 0
    eventually(lambda: [child for child in shell.children if is_alive(child)], [])
    assert list((tmp_path / "tmp").iterdir()) == []


@pytest.mark.slow
def test_the_sandbox_has_the_chart_s_configuration_with_reclaim():
    config_map = chart(custom={"scheduler_reclaim_enable": True})["ConfigMap/vcsched-scheduler-configmap"]

    assert yaml.safe_load(sharing_configuration()) == yaml.safe_load(config_map["data"]["volcano-scheduler.conf"])
