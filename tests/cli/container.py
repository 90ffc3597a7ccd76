"""Runs the container of a job that `submit` has built as a local process, with folders for its mounts."""

import os
import re
import shlex
import signal
import subprocess
import tempfile
import time
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from vcsched.cli.main import main
from vcsched.cli.submit import command, files, launcher
from vcsched.kube import keys
from vcsched.kube.workloads.outline import at


class Submitted:
    """The result of `submit --dry-run`. The container's working directory is `../image`."""

    def __init__(self, line, given=None):
        self.done = CliRunner().invoke(main, ["submit", "--image=a", "--dry-run", *shlex.split(line)], input=given)
        if self.done.exit_code == 0:
            self.job = next(yaml.load_all(self.done.stdout, yaml.CSafeLoader))
            self.pod = self.job["spec"]["template"]["spec"]
            (self.container,) = self.pod["containers"]

    def start(self, index=0, shell="sh", in_last_pod=False, pod="pod", age_s=0):
        """Start the container of a pod that its node has accepted `age_s` seconds ago."""
        assert self.done.exit_code == 0, self.done.output
        is_mounted = files.FOLDER in [each["mountPath"] for each in self.container["volumeMounts"]]
        if not in_last_pod:
            self._folder = tempfile.mkdtemp(dir=Path.cwd().parent) + ("" if is_mounted else "/read-only")
        folder = self._folder
        if launcher.HOME in [each["mountPath"] for each in self.container["volumeMounts"]]:
            Path(launcher.HOME.replace(files.FOLDER, folder)).mkdir(parents=True, exist_ok=True)

        if age_s:
            os.utime(folder, (time.time() - age_s,) * 2)

        def local(text):
            text = text.replace("/etc/passwd", str(Path.cwd().parent / "image/passwd"))
            return re.sub(rf"(?<![\w.]){files.FOLDER}\b", folder, text.replace("$$", "$"))

        env = {"PATH": os.environ["PATH"], "JOB_COMPLETION_INDEX": str(index)}
        annotations = self.job["spec"]["template"]["metadata"]["annotations"]
        fields = {
            "metadata.name": pod,
            "metadata.namespace": self.job["metadata"]["namespace"],
            f"metadata.labels['{keys.BATCH_JOB_NAME}']": self.job["metadata"]["name"],
            f"metadata.annotations['{keys.COMPLETION_INDEX}']": str(index),
            f"metadata.annotations['{keys.RUNNING_ESTIMATE}']": annotations.get(keys.RUNNING_ESTIMATE, ""),
        }
        for each in self.container["env"]:
            field = at(each, "valueFrom.fieldRef.fieldPath")
            env[each["name"]] = fields[field] if field else local(each["value"])
        first, *rest = map(local, self.container["command"])
        return subprocess.Popen(
            [*(shell.split() if first == "sh" else [first]), *rest],
            cwd=local(self.container.get("workingDir", "../image")),
            env=env,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,  # as in a container, so that `kill 0` reaches nothing else
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # a shell's background jobs ignore it
        )

    def run(self, index=0, shell="sh", in_last_pod=False, pod="pod"):
        """Return the log and the exit code."""
        with self.start(index, shell, in_last_pod, pod) as process:
            return process.stdout.read(), process.wait()

    @property
    def refusal(self):
        assert self.done.exit_code == 2, self.done.output
        return self.done.stderr


@pytest.fixture(autouse=True)
def _at_home(tmp_path, monkeypatch):
    """The user is in an empty folder, and the scheduler would start any job."""
    for name in ("home", "image"):
        (tmp_path / name).mkdir()
    monkeypatch.chdir(tmp_path / "home")
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    monkeypatch.setattr(command, "ask", lambda *_: [{"starts": True}])
    monkeypatch.setattr(command, "job_lines", lambda *_: [])


def write(name, content, mode=0o644):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_bytes(content.encode() if isinstance(content, str) else content)
    Path(name).chmod(mode)
