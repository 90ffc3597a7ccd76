"""Records what real Slurm makes of generated directives and `srun` options, in `answers.jsonl`.

It also records the output and the status of each of the `scripts`, in `results.json`. With the argument `scripts`, it
records only those.

Run `python -m tests.cli.slurm.record` as root, with Debian's slurmctld, slurmd, slurm-client and iproute2.
"""

import itertools
import json
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tests.cli.slurm.real import slurm
from tests.cli.slurm.scripts import SCRIPTS, whole

ANSWERS = Path(__file__).with_name("answers.jsonl")
RESULTS = ANSWERS.with_name("results.json")
OF_JOB = (
    "SLURM_NNODES", "SLURM_JOB_NODELIST", "SLURM_NTASKS", "SLURM_NTASKS_PER_NODE", "SLURM_GPUS_ON_NODE", "SLURM_GPUS",
    "SLURM_GPUS_PER_NODE", "SLURM_GPUS_PER_TASK", "SLURM_CPUS_ON_NODE", "SLURM_JOB_GPUS", "CUDA_VISIBLE_DEVICES",
)  # fmt: skip
OF_STEP = ("SLURM_NTASKS", "SLURM_NNODES", "SLURM_STEP_NODELIST", "SLURM_STEP_TASKS_PER_NODE", "SLURM_STEP_ID")
OF_TASK = ("SLURM_PROCID", "SLURM_LOCALID", "SLURM_NODEID", "SLURMD_NODENAME", "SLURM_GTIDS", "CUDA_VISIBLE_DEVICES")

_NODES = "", "-N2", "-N2-4"
_TASKS = "", "-n4", "-n5", "-n8"
_PER_NODE = "", "--ntasks-per-node=2", "--ntasks-per-node=4"
_GPUS = (
    "", "--gres=gpu:4", "--gpus-per-node=4", "--gpus=8", "--gpus-per-task=2", "--gpus=8 --gpus-per-task=1",
    "--gpus=16 --gpus-per-node=4", "--gpus-per-task=1 --gpus-per-node=4", "--gres=gpu:4 --gpus-per-task=1",
    "--gres=gpu:4 --ntasks-per-gpu=1", "--gpus=8 --ntasks-per-gpu=1",
)  # fmt: skip
_CPUS = "", "-c3", "", "--cpus-per-gpu=2", ""
_OTHERS = "-N2 -n1", "-N4 -n2 --gres=gpu:2", "-n16 --gpus-per-task=1 --gpus-per-node=8", "--gpus=16 --gpus-per-node=8"
_JOBS = "-N2 --ntasks-per-node=4 --gres=gpu:4", "-N3 -n6 --gpus-per-task=1", "-n4 --gres=gpu:4", "-N2 -c4 --gres=gpu:2"
_STEPS = (
    "-n1", "-n2", "-n3", "-n6", "-N$SLURM_NNODES", "-N$SLURM_NNODES -n$SLURM_NNODES", "--ntasks-per-node=1",
    "--ntasks-per-node=2", "-n$SLURM_NNODES --ntasks-per-node=1", "-N$SLURM_NNODES --ntasks-per-node=1",
    "--gpus-per-task=1", "--gpu-bind=none", "--gres=gpu:1", "--gpus-per-node=2", "--gres=none", "-l -K -u",
)  # fmt: skip


def cases() -> list[tuple[str, str]]:
    """Return pairs of directives and options of `srun`."""
    combined = zip(itertools.product(_NODES, _TASKS, _PER_NODE, _GPUS), itertools.cycle(_CPUS))
    jobs = [
        " ".join(filter(None, (*words, cpus if words[-1] or "gpu" not in cpus else ""))) for words, cpus in combined
    ]
    return [*((each, "") for each in (*jobs, *_OTHERS) if each), *itertools.product(_JOBS, _STEPS)]


def probe(directives: str, options: str) -> str:
    """Return a script that prints a line for the job, and two for each task. Unset variables are printed as `-`."""
    job, step, task = (" ".join(f"${{{name}:--}}" for name in names) for names in (OF_JOB, OF_STEP, OF_TASK))
    return (
        f"#!/bin/sh\n#SBATCH {directives}\necho job {job}\nsrun {options} sh -c 'echo step {step}; echo task {task}'\n"
    )


def answer_in(output: str) -> dict[str, list[str]]:
    """Return the distinct lines of a probe's output, by their kind."""
    lines = sorted(set(output.splitlines()))
    return {
        kind: [line.replace(f"{kind} ", "", 1) for line in lines if line.split(": ")[-1].startswith(f"{kind} ")]
        for kind in ("job", "step", "task")
    }


def _ask(home: Path, directives: str, options: str) -> dict[str, list[str]]:
    """Run a probe on the idle cluster. The answer is empty if Slurm refuses the job or cannot start it."""
    (output := home / "output").write_text("")
    subprocess.run(["sbatch", "-o", output], input=probe(directives, options), text=True, capture_output=True)
    give_up = time.monotonic() + 5
    while subprocess.getoutput("squeue --noheader"):
        if time.monotonic() > give_up:
            subprocess.run(["scancel", "--me"], check=True)
        time.sleep(0.05)
    return answer_in(output.read_text())


def _result(home: Path, body: str) -> dict[str, object]:
    folder = Path(tempfile.mkdtemp(dir=home))
    words = ["sbatch", "--wait", "-o", folder / ".output"]
    done = subprocess.run(words, input=whole(body), text=True, capture_output=True, cwd=folder, check=False)
    return {"output": (folder / ".output").read_text(), "status": done.returncode}


def main() -> None:
    with slurm() as home:
        results = {name: _result(home, body) for name, body in SCRIPTS.items()}
        RESULTS.write_text(json.dumps(results, indent=1) + "\n")
        if sys.argv[1:] != ["scripts"]:
            _record_answers(home)


def _record_answers(home: Path) -> None:
    with ANSWERS.open("w") as file:
        print(json.dumps({"version": subprocess.getoutput("sbatch --version")}), file=file)
        for directives, options in cases():
            answer = {"sbatch": directives, "srun": options} | _ask(home, directives, options)
            print(json.dumps(answer, separators=",:"), file=file, flush=True)


if __name__ == "__main__":
    main()
