"""The folder that an init container copies works without anything of the user's image."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.support.programs import program
from vcsched.runner import bundle
from vcsched.runner.install import install
from vcsched.runner.plan import PLAN, SCRIPT, Plan, Script, Slurm

SAMPLE = Path(__file__).with_name("plan-version-1.json")


@pytest.fixture(scope="module")
def pod_folder(tmp_path_factory):
    top = tmp_path_factory.mktemp("bundle")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATH", f"{Path(program('patchelf')).parent}:{os.environ['PATH']}")
        bundle.build(top / "image", str(top / "pod/.runner"))
    (top / "pod").mkdir()
    os.utime(top / "pod", (10**9, 10**9))
    install(top / "image", top / "pod/.runner")
    shutil.rmtree(top / "image")
    return top / "pod"


@pytest.mark.slow
def test_a_script_runs_its_steps_on_the_bundles_own_interpreter_and_libraries(pod_folder, tmp_path):
    plan = Plan("t", folder=str(pod_folder), in_first_pod=True, script=Script("t.sh"), slurm=Slurm(7, "t", 2))
    script = (
        "#!/bin/sh\nsrun -n2 -l echo task | sort; scontrol show job | grep -o 'StartTime=....'\n"
        "awk '/ \\//{print $6}' /proc/$PPID/maps | sort -u >libraries"
    )
    variables = {PLAN: plan.as_text(), SCRIPT: script, "JOB_COMPLETION_INDEX": "0", "PATH": os.defpath}
    variables |= {"PYTHONHOME": "/nowhere", "LD_LIBRARY_PATH": "/usr/lib/x86_64-linux-gnu:/lib"}

    done = subprocess.run([pod_folder / ".runner/run"], env=variables, cwd=tmp_path, capture_output=True, text=True)

    assert (done.stdout, done.stderr, done.returncode) == ("0: task\n1: task\nStartTime=2001\n", "", 0)
    mapped = (tmp_path / "libraries").read_text().split()
    assert [each for each in mapped if ".so" in each and not each.startswith(str(pod_folder))] == []


@pytest.mark.slow
def test_it_has_every_module_that_is_loaded_only_when_needed(pod_folder):
    uses = (
        "import asyncio, hmac, io, socket, tarfile; hmac.new(b'', b'', 'sha256'); 'a'.encode('idna');"
        "tarfile.open(fileobj=(b := io.BytesIO()), mode='w:gz').close(); b.seek(0); tarfile.open(fileobj=b);"
        "asyncio.run(asyncio.to_thread(socket.getaddrinfo, 'localhost', 1))"
    )

    subprocess.run([pod_folder / ".runner/bin/python", "-IBS", "-c", uses], check=True)


def test_version_1_of_a_plan_is_read_and_written():
    plan = Plan.from_text(SAMPLE.read_text())

    assert (plan.pods, plan.script.path, plan.slurm.gpus) == (2, "train.sbatch", 8)
    assert json.loads(plan.as_text()) == json.loads(SAMPLE.read_text())


def test_a_plan_of_another_version_is_refused_with_the_remedy():
    with pytest.raises(ValueError, match="submit it with the cluster's release"):
        Plan.from_text('{"version": 2, "unknown": 1}')
