"""Runs the containers of a job that `submit` has built as local processes, with folders for their mounts."""

import json
import os
import random
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import uuid
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import psutil
import pytest
import yaml
from click.testing import CliRunner

import vcsched
from vcsched.cli.main import main
from vcsched.cli.submit import dry_run
from vcsched.kube import keys
from vcsched.kube.workloads.outline import at
from vcsched.runner import bundle
from vcsched.runner.plan import FOLDER, HOME, PLAN, Plan

SETTINGS = {}
"""Constants of the runner to change, such as "fence.POLL_S"."""
_PACKAGES, _TESTS = str(Path(vcsched.__file__).parents[1]), str(Path(__file__).parents[2])


class Submitted:
    """The result of `submit --dry-run`. The container's working directory is `../image`."""

    def __init__(self, line, given=None):
        self.done = CliRunner().invoke(main, ["submit", "--image=a", "--dry-run", *shlex.split(line)], input=given)
        self.uid = str(uuid.uuid4())
        if self.done.exit_code == 0:
            self.job = next(yaml.load_all(self.done.stdout, yaml.CSafeLoader))
            self.pod = self.job["spec"]["template"]["spec"]
            (self.container,) = self.pod["containers"]

    @property
    def env(self):
        return {each["name"]: each.get("value") for each in self.container["env"]}

    @property
    def plan(self):
        return Plan.from_text(self.env[PLAN].replace("$$", "$")) if PLAN in self.env else None

    def start(self, index=0, wrapper="", in_last_pod=False, pod="pod", age_s=0, annotations=(), has_name=True):
        """Start the container of a pod that its node has accepted `age_s` seconds ago. Its name then leads to it."""
        assert self.done.exit_code == 0, self.done.output
        top, name = Path.cwd().parent, self.job["metadata"]["name"]
        if not in_last_pod:
            self.folder = tempfile.mkdtemp(dir=top)
            bundle.write_programs(Path(self.folder, ".runner"), f"{self.folder}/.runner", sys.executable, _PACKAGES)
            os.utime(f"{self.folder}/.runner", (time.time() - age_s,) * 2)
        if HOME in [each["mountPath"] for each in self.container["volumeMounts"]]:
            Path(self._local(HOME)).mkdir(parents=True, exist_ok=True)
        self.address = "127." + ".".join(str(random.SystemRandom().randrange(1, 255)) for _ in range(3))
        if has_name:
            name_address(f"{name}-{index}.{name}", self.address)
        env = {"PATH": os.environ["PATH"], "JOB_COMPLETION_INDEX": str(index), "HOSTNAME": f"{name}-{index}"}
        own = self.job["spec"]["template"]["metadata"]["annotations"] | {keys.COMPLETION_INDEX: str(index)}
        fields = {f"metadata.annotations['{key}']": value for key, value in (own | dict(annotations)).items()} | {
            "metadata.name": pod,
            "metadata.namespace": self.job["metadata"]["namespace"],
            f"metadata.labels['{keys.BATCH_JOB_NAME}']": name,
            f"metadata.labels['{keys.BATCH_CONTROLLER_UID}']": self.uid,
            "status.podIP": self.address,
        }
        for each in self.container["env"]:
            field = at(each, "valueFrom.fieldRef.fieldPath")
            env[each["name"]] = fields.get(field, "") if field else self._local(each["value"])
        words = list(map(self._local, self.container["command"]))
        if PLAN in env:
            env[PLAN] = json.dumps(json.loads(env[PLAN]) | {"folder": self.folder})
        if words[0].endswith("/.runner/run"):
            start = f"import sys; sys.path[:0] = {[_PACKAGES, _TESTS]}; from tests.cli.pod_process import *"
            inputs = f"{self.folder}/.runner", str(top / "image"), str(top / "names"), json.dumps(SETTINGS)
            words = [sys.executable, "-IS", "-c", f"{start}; main(*sys.argv[1:])", *inputs, *words[1:]]
        return subprocess.Popen(
            [*wrapper.split(), *words],
            cwd=self._local(self.container.get("workingDir", "../image")),
            env=env,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,  # as in a container, so that `kill 0` reaches nothing else
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # a shell's background jobs ignore it
        )

    def _local(self, text):
        return re.sub(rf"(?<![\w.]){FOLDER}\b", self.folder, text.replace("$$", "$"))

    @contextmanager
    def gang(self, **options):
        """Yield the containers of all pods, and kill those that are left afterwards."""
        with ExitStack() as stack:
            indexes = range(self.job["spec"]["completions"])
            pods = [stack.enter_context(self.start(each, pod=f"pod-{each}", **options)) for each in indexes]
            for each in pods:
                stack.callback(kill, each)
            yield pods

    def run(self, index=0, wrapper="", in_last_pod=False, pod="pod", **options):
        """Return the log and the exit code of one pod. A script for Slurm gets the job's other pods, too."""
        assert self.done.exit_code == 0, self.done.output
        if self.plan and self.plan.in_first_pod and self.plan.pods > 1:
            with self.gang(**options) as pods:
                return pods[index].stdout.read(), pods[index].wait()
        with self.start(index, wrapper, in_last_pod, pod, **options) as process:
            return process.stdout.read(), process.wait()

    @property
    def refusal(self):
        assert self.done.exit_code == 2, self.done.output
        return self.done.stderr


def name_address(name, address):
    names = Path.cwd().parent / "names"
    (draft := names.with_suffix(".new")).write_text(json.dumps(json.loads(names.read_text()) | {name: address}))
    draft.replace(names)


def skip_time(container, seconds):
    """Move the clock of a container's runner ahead, once."""
    (Path.cwd().parent / f"skipped-{container.pid}").symlink_to(str(seconds))
    container.send_signal(signal.SIGCHLD)  # which wakes it


def kill(container):
    """Kill all processes of a container at once, as a power cut does."""
    if container.poll() is None:
        with suppress(psutil.Error):
            container.send_signal(signal.SIGSTOP)
            for each in psutil.Process(container.pid).children(recursive=True):
                with suppress(psutil.Error):
                    each.kill()
        container.kill()
        container.wait()


@pytest.fixture(autouse=True)
def _at_home(tmp_path, monkeypatch):
    """The user is in an empty folder, and the scheduler would start any job."""
    for name in ("home", "image"):
        (tmp_path / name).mkdir()
    (tmp_path / "names").write_text("{}")
    monkeypatch.chdir(tmp_path / "home")
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    monkeypatch.setitem(SETTINGS, "gang.AGAIN_S", 0.05)
    monkeypatch.setattr(dry_run, "ask", lambda *_: [{"starts": True}])
    monkeypatch.setattr(dry_run, "job_lines", lambda *_: [])


def write(name, content, mode=0o644):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_bytes(content.encode() if isinstance(content, str) else content)
    Path(name).chmod(mode)
