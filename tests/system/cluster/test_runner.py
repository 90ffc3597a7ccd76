"""The runner works in any image, and starts tasks only for its own job."""

# ruff: noqa: F811

import json
import re
import shutil
from pathlib import Path

import pytest

from tests.system.cluster.kubectl import IMAGE, JOBS, OTHER, apply, get, kubectl, run, running, wait
from tests.system.cluster.own_nodes import NODES, STATE
from tests.system.cluster.users import (
    POD,
    user,  # noqa: F401
)

STRANGER = """
import asyncio, sys
from vcsched.runner import gang, wire

async def main(uid, *hosts):
    for host in hosts:
        for kind in wire.RUNNING, wire.JOINING:
            try:
                link = await wire.connect(wire.Address(host, gang.PORT), kind, uid)
            except ConnectionRefusedError as error:
                print("refused" if error.errno is None else error)
            else:
                link.send("join", rank=1, token="", address=["", 0])
                print(await link.receive() or "refused")

asyncio.run(main(*sys.argv[1:]))
"""


@pytest.fixture
def busybox(tmp_path):
    """An image with a shell, and with no Python, bash, /usr or accounts."""
    if not STATE:
        return "busybox"
    name, program, root = "localhost/busybox:test", shutil.which("busybox"), tmp_path / "root"
    for file in (program, *re.findall(r"/\S+", run("ldd", program, ok=False))):
        place = root / ("bin/busybox" if file == program else file[1:])
        place.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, place)
    for tool in "sh", "id", "hostname", "touch":
        (root / "bin" / tool).symlink_to("busybox")
    (tmp_path / "Dockerfile").write_text("FROM scratch\nCOPY root /\n")
    buildah = "buildah", f"--root={tmp_path}/storage", f"--runroot={tmp_path}/run", "--storage-driver=vfs"
    run(*buildah, "bud", "--isolation=chroot", "-t", name, tmp_path)
    run(*buildah, "push", name, f"docker-archive:{tmp_path}/image.tar:{name}")
    run(NODES / "load.sh", STATE, tmp_path / "image.tar")
    return name


def test_a_script_runs_in_an_image_without_python_as_any_user_with_a_read_only_root(user, busybox):
    script = "#!/bin/sh -e\n#SBATCH -N2\nsrun -l sh -c 'touch /a 2>&- || echo $(hostname) $(id -u)'\n"
    line = f"submit --image {busybox} --cpu 10m --name bare --run-as 4321 --dry-run -o json -"
    objects = json.loads(user.run(line, given=script).stdout)["items"]
    pod = next(each for each in objects if each["kind"] == "Job")["spec"]["template"]["spec"]
    for each in *pod["initContainers"], *pod["containers"]:
        each["securityContext"] = each.get("securityContext", {}) | {"readOnlyRootFilesystem": True}

    apply(*objects)

    done = user.run("logs -f bare")
    assert sorted(done.stdout.splitlines()) == ["[0] 0: bare-0 4321", "[0] 1: bare-1 4321"], done
    assert user.run("wait bare").returncode == 0
    kubectl("delete", "service", "bare")


def test_a_plain_command_has_no_runner_and_ends_at_sigterm(user):
    assert user.run(f"submit {POD} --name plain --grace-period 10m sleep 600").returncode == 0
    (pod,) = wait(lambda: running("plain"))

    user.run("cancel plain")

    assert "initContainers" not in pod["spec"]
    wait(lambda: not get("pods"), 60)


def test_another_team_s_pod_starts_no_task_even_with_the_job_s_uid(user):
    script = "#!/bin/sh -e\n#SBATCH -N2\nsrun hostname\nuntil [ -e /dev/shm/go ]; do sleep 1; done\nsrun hostname\n"
    assert user.run(f"submit {POD} --name mine -", given=script).returncode == 0
    wait(lambda: user.run("logs mine").stdout.count("] mine-") == 2)
    known = get("jobs.batch", "mine")["metadata"]["uid"], *(pod["status"]["podIP"] for pod in running("mine"))
    kubectl("create", "namespace", OTHER)
    wait(lambda: get("serviceaccounts", namespace=OTHER))

    command = "--command", "--", "python", "-c", STRANGER, *known
    kubectl("run", "stranger", f"--image={IMAGE}", "--restart=Never", *command, namespace=OTHER)
    wait(lambda: get("pod", "stranger", namespace=OTHER)["status"]["phase"] in ("Succeeded", "Failed"))

    assert kubectl("logs", "stranger", namespace=OTHER).splitlines() == ["refused"] * 4
    user.run("shell mine touch /dev/shm/go")
    assert user.run("wait mine").returncode == 0
    assert user.run("logs mine").stdout.count("] mine-") == 4


def test_a_team_s_defaults_make_the_script_s_name_the_whole_command(user, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    kubectl("annotate", "namespace", JOBS, f"vcsched.io/submit-defaults=image: {IMAGE}\ncpu: 10m\nenv: [A=1, B=1]")
    Path(".vcsched.yaml").write_text("env: {B: 2}\n")
    Path("train.sbatch").write_text("#!/bin/bash\n#SBATCH -N2\nsrun sh -c 'echo $A $B'\n")

    done = user.run("submit -f train.sbatch")
    kubectl("annotate", "namespace", JOBS, "vcsched.io/submit-defaults-")

    assert (done.returncode, done.stdout.splitlines()[1:], "Warning" in done.stderr) == (0, ["[0] 1 2"] * 2, False), (
        done
    )
