"""What a script and its tasks can rely on under Slurm."""

import sys
from contextlib import ExitStack

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from tests.system.week.faults.marks import known_fault, require, setting_up

pytestmark = pytest.mark.slow


def run(script, pods=1):
    """Run the pods of a script's job side by side, and return their logs as one text."""
    write("job.sbatch", f"#!/bin/bash\n{script}\n")
    job = Submitted("--name t ./job.sbatch")
    with setting_up(), ExitStack() as stack:
        containers = [stack.enter_context(job.start(index, pod=f"pod-{index}")) for index in range(pods)]
        log = "".join(each.stdout.read() for each in containers)
    require(not any(each.returncode for each in containers), f"the job succeeds: {log}")
    return log


@known_fault("every pod runs the whole script")
def test_the_lines_outside_srun_run_once(tmp_path):
    run(f"#SBATCH --nodes=2\necho once >> {tmp_path}/runs\nsrun sh -c 'touch {tmp_path}/rank-$SLURM_PROCID'", pods=2)

    assert sorted(each.name for each in tmp_path.glob("rank-*")) == ["rank-0", "rank-1"]
    assert (tmp_path / "runs").read_text() == "once\n"


@known_fault("CUDA_VISIBLE_DEVICES is set only if the submitted script names it")
def test_a_called_script_sees_all_gpus(tmp_path):
    write(tmp_path / "train.sh", 'echo "devices=$CUDA_VISIBLE_DEVICES"\n')

    log = run(f"#SBATCH --gres=gpu:8\nbash {tmp_path}/train.sh")

    assert "devices=0,1,2,3,4,5,6,7" in log.splitlines()


@known_fault("MASTER_ADDR and MASTER_PORT are set, although Slurm sets neither")
def test_submitit_finds_the_variables_unset_that_it_exports(tmp_path):
    """Its `TorchDistributedEnvironment.export` raises an error otherwise."""
    write(tmp_path / "train.py", "import os\nprint('set:', sorted({'MASTER_ADDR', 'MASTER_PORT'} & set(os.environ)))\n")
    options = "#SBATCH --nodes=1 --ntasks-per-node=2 --gpus-per-node=2"

    log = run(f"{options}\nexport SUBMITIT_EXECUTOR=slurm\nsrun {sys.executable} {tmp_path}/train.py")

    require(log.count("set:") == 2, f"both tasks run: {log}")
    assert log.count("set: []") == 2
