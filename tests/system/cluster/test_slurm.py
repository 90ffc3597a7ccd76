"""Scripts for Slurm run unchanged on two nodes."""

# ruff: noqa: F811

import os
import re
import shutil
from pathlib import Path

import pytest

from tests.system.cluster.kubectl import IMAGE, ROOT, get, kubectl, wait
from tests.system.cluster.own_nodes import shared, volume
from tests.system.cluster.users import (
    POD,
    user,  # noqa: F401
)

TORCH, MPI = os.environ.get("TORCH"), os.environ.get("MPI")
TRAINS = """#!/bin/bash
#SBATCH --job-name=train --time=20
#SBATCH --gpus=2 --gpus-per-node=1
set -euo pipefail
first=$(scontrol show hostnames "$SLURM_JOB_NODELIST" | head -n 1)
address=$(srun -N1 -n1 -w "$first" hostname --ip-address)
echo "meets at $address"
srun torchrun --nnodes "$SLURM_NNODES" --nproc_per_node 1 --rdzv_backend c10d --rdzv_id "$RANDOM" \\
    --rdzv_endpoint "$address:29400" train.py --steps 40
"""
MERGES = """#!/bin/bash
#SBATCH --job-name=merge --nodes=2 --ntasks-per-node=1 --time=5
set -e
rm -rf out && mkdir out
srun bash -c 'sleep $((SLURM_PROCID * 5)); echo $(hostname) $CUDA_VISIBLE_DEVICES >out/$SLURM_PROCID'
echo "merged $(cat out/* | wc -l) of 2" >>total
"""
MEETS = """
import os, socket, time
rank, count = int(os.environ["SLURM_PROCID"]), int(os.environ["SLURM_NTASKS"])
if rank == 0:
    server = socket.create_server(("", 5000))
    print("met", *sorted(server.accept()[0].recv(99).decode() for _ in range(count - 1)))
while rank:
    try:
        socket.create_connection((os.environ["FIRST"], 5000)).send(f"{rank}@{socket.gethostname()}".encode())
        break
    except OSError:
        time.sleep(1)
"""
SAVES = """
import signal, time
signal.signal(signal.SIGUSR1, lambda *_: print("warned", flush=True))
signal.signal(signal.SIGTERM, lambda *_: (time.sleep(35), print("saved", flush=True), exit(143)))
time.sleep(600)
"""


@pytest.fixture(autouse=True)
def _at_home(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.skipif(not (os.environ.get("VCSCHED_TEST_STATE") and TORCH), reason="needs nodes of its own and TORCH")
def test_srun_torchrun_trains_to_its_end_on_two_nodes(user, tmp_path):
    torch = Path(TORCH).resolve()
    tmp_path.chmod(0o777)
    shutil.copy(ROOT / "examples/train.py", tmp_path)
    Path("train.sbatch").write_text(TRAINS)
    options = f"{volume('torch', torch)}:ro {volume('data', tmp_path)} --workdir {tmp_path} -e USER=trainer"
    try:
        done = user.run(f"submit {POD} {options} -e PATH={torch}/bin:/usr/bin -e OMP_NUM_THREADS=1 -f train.sbatch")
        pods = sorted(get("pods"), key=lambda pod: pod["metadata"]["name"])
    finally:
        kubectl("delete", "pvc,pv", "torch", "data", "--wait=false")

    assert done.returncode == 0, done
    assert len({pod["spec"]["nodeName"] for pod in pods}) == 2
    assert re.findall(r"meets at (\S+)", done.stdout) == [pods[0]["status"]["podIP"]]
    first, second = re.findall(r"\] weights (\w+)", done.stdout)
    assert (first, Path("checkpoint-00000040.pt").exists()) == (second, True)


@pytest.mark.skipif(not (os.environ.get("VCSCHED_TEST_STATE") and MPI), reason="needs nodes of its own and MPI")
@pytest.mark.parametrize("hosts", [["mpi-0"], ["mpi-0", "mpi-1"]], ids=len)
def test_mpirun_starts_a_rank_for_each_task(user, hosts):
    mpi, ranks = Path(MPI).resolve(), 2 * len(hosts)
    rank = "sh -c 'echo rank $OMPI_COMM_WORLD_RANK of $OMPI_COMM_WORLD_SIZE on $(hostname)'"
    script = f"#!/bin/bash\n#SBATCH -N{len(hosts)} --ntasks-per-node=2\nexport PATH=$PATH:{mpi}/bin\nmpirun {rank}\n"
    try:
        done = user.run(f"submit {POD} {volume('mpi', mpi)}:ro --name mpi -f -", given=script)
    finally:
        kubectl("delete", "jobs.batch,pods", "--all")
        kubectl("delete", "pvc,pv", "mpi")

    expected = [f"rank {number} of {ranks} on {hosts[number // 2]}" for number in range(ranks)]
    assert (done.returncode, sorted(re.findall(r"rank \d.*", done.stdout))) == (0, expected), done


def test_the_script_runs_once_and_goes_on_when_all_tasks_have_ended(user, tmp_path):
    with shared("merge", tmp_path) as folder:
        done = user.run(f"submit {POD} {folder} --name merge --gpus 1 -f -", given=MERGES)

    assert (done.returncode, Path("total").read_text()) == (0, "merged 2 of 2\n"), done
    assert [each.read_text() for each in sorted(Path("out").iterdir())] == ["merge-0 0\n", "merge-1 0\n"]


def test_the_tasks_of_both_pods_find_the_first_by_its_host_name(user):
    Path("meets.py").write_text(MEETS)
    script = "#!/bin/bash -l\n#SBATCH -N2 --ntasks-per-node=2\nexport FIRST=$(hostname)\nsrun python meets.py\n"

    done = user.run(f"submit {POD} --name t --file meets.py -f -", given=script)

    assert (done.returncode, "[0] met 1@t-0 2@t-1 3@t-1\n" in done.stdout) == (0, True), done


@pytest.mark.parametrize("step", ["srun absent", "srun --pty python -V"])
def test_a_job_whose_step_has_not_run_fails_and_holds_back_the_next(user, step):
    done = user.run(f"submit {POD} --name first -f -", given=f"#!/bin/bash\n#SBATCH -N2\n{step}\necho ends\n")
    user.run(f"submit {POD} --name second --after first --force echo publishes")

    assert (done.returncode, done.stdout.count("srun") > 0) == (1, True), done
    wait(lambda: "it waits for first, which has failed" in user.run("explain second").stdout)


def test_tasks_are_warned_before_the_time_limit_and_have_their_grace_period(user):
    Path("saves.py").write_text(SAVES)
    script = "#!/bin/bash\n#SBATCH -n2 --time=0:30 --signal=USR1@10\nsrun python saves.py\n"

    done = user.run(f"submit {POD} --grace-period 1m --file saves.py -f -", given=script)

    assert (re.findall("warned|saved", done.stdout), done.returncode) == (["warned"] * 2 + ["saved"] * 2, 143), done


def test_an_array_with_a_long_list_starts(user):
    numbers = [number * number % 99991 for number in range(1, 1501)]
    script = f"#!/bin/sh\n#SBATCH --array={','.join(map(str, numbers))}%2\necho task $SLURM_ARRAY_TASK_ID\nsleep 600\n"

    assert user.run(f"submit --image {IMAGE} --cpu 10m --name long -", given=script).returncode == 0
    wait(lambda: sorted(user.run("logs long").stdout.splitlines()) == ["[1] task 1", "[4] task 4"])
