"""Jobs get the nodes, tasks, GPUs and variables that real Slurm gave the same scripts. `record.py` has asked it."""

import json
import re

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from tests.cli.slurm.record import ANSWERS, OF_JOB, answer_in, cases, probe

_, *RECORDED = map(json.loads, ANSWERS.read_text().splitlines())
BY_CASE = {(each["sbatch"], each["srun"]): each for each in RECORDED}
STARTED = [each for each in RECORDED if each["task"]]


def submitted(answer):
    write("t.sh", probe(answer["sbatch"], answer["srun"]))
    return Submitted("--name t t.sh")


def of_job(answer):
    return dict(zip(OF_JOB, answer["job"][0].split(), strict=True))


def gpus_in_all(answer):
    """Return the GPUs that Slurm has allocated. Its variables count only those of the first node."""
    if per_node := re.search(r"(?:--gres=gpu:|--gpus-per-node=)(\d+)", answer["sbatch"]):
        return int(per_node[1]) * int(of_job(answer)["SLURM_NNODES"])
    if (total := of_job(answer)["SLURM_GPUS"]) != "-":
        return int(total)
    seen = {(task.split()[2], gpu) for task in answer["task"] for gpu in task.split()[-1].split(",") if gpu != "-"}
    return len(seen)


def contradicts_itself(answer):
    """Whether Slurm's variables for the job differ from what the job gets, as with --ntasks-per-gpu beside --ntasks."""
    words = answer["sbatch"]
    return ("--ntasks-per-gpu" in words and re.search("-n[0-9]|-N2-4.*--gres", words)) or bool(
        re.fullmatch(r"--ntasks-per-node=\d --gpus=16 .*", words)
    )


def test_the_answers_are_those_to_todays_cases():
    assert list(BY_CASE) == cases()


@pytest.mark.slow
@pytest.mark.parametrize("nodes", ["", "-N2 ", "-N2-4 ", "-N4 "])
def test_a_job_has_slurms_nodes_and_tasks_and_no_fewer_gpus(nodes):
    answers = [a for a in STARTED if not a["srun"] and re.match(r"(-N\S+ )?", a["sbatch"] + " ")[0] == nodes]
    compared = 0
    for answer in (each for each in answers if not contradicts_itself(each)):
        job, theirs, case = submitted(answer), of_job(answer), answer["sbatch"]
        if job.done.exit_code:  # pods are equal, and Slurm's nodes need not be
            assert ("cannot be divided" in job.refusal, 8 % int(theirs["SLURM_NNODES"]) > 0) == (True, True), case
            continue
        pods, ours = job.job["spec"]["completions"], job.plan.slurm
        if nodes == "-N2-4 " and 2 <= pods < int(theirs["SLURM_NNODES"]):  # an idle Slurm takes the most of a range
            continue
        gpus, tasks = job.container["resources"].get("limits", {}).get("nvidia.com/gpu", 0), len(answer["task"])
        assert (pods, ours.tasks) == (int(theirs["SLURM_NNODES"]), tasks), case
        assert gpus * pods == gpus_in_all(answer) or (tasks % pods and gpus * pods > gpus_in_all(answer)), case
        compared += 1
    assert compared > len(answers) / 3


def is_even(answer):
    """Whether Slurm has given all nodes the same, and reserved nothing for absent tasks. It fills the first node if it
    may."""
    job, words, tasks = of_job(answer), answer["sbatch"], answer["step"][0].split()[-2]
    has_free_gpus = "--gpus=8" in words and not ("per-task" in words and "per-node" in words)
    is_full = job["SLURM_NTASKS_PER_NODE"] in ("-", tasks.partition("(")[0])
    is_fixed = job["SLURM_NNODES"] == "1" or ("," not in tasks and not has_free_gpus and "-N2-4" not in words)
    return is_full and is_fixed and not contradicts_itself(answer)


def comparable(answer, theirs):
    """Leave out what differs on purpose. A pod has SLURM_NTASKS and SLURM_GPUS_ON_NODE also where Slurm sets none, and
    lists all GPUs for --gpu-bind=none. Without a count of tasks for each node, Slurm may reserve more CPUs."""
    job, unset = of_job(answer), [name for name, value in of_job(theirs).items() if value == "-"]
    job |= dict.fromkeys({"SLURM_NTASKS", "SLURM_GPUS_ON_NODE"}.intersection(unset))
    if "SLURM_NTASKS_PER_NODE" in unset and job["SLURM_NNODES"] != "1":
        del job["SLURM_CPUS_ON_NODE"]
    all_gpus = job["SLURM_JOB_GPUS"] if theirs["srun"] == "--gpu-bind=none" else "-"
    return job, answer["step"], [re.sub(" -$", f" {all_gpus}", each) for each in answer["task"]]


_STEPS = [each for each in STARTED if each["srun"] and "-N3" not in each["sbatch"]]
_PLAIN = [each for each in STARTED if not each["srun"] and is_even(each)]


@pytest.mark.slow
@pytest.mark.parametrize("answer", [*_PLAIN[::7], *_STEPS[::2]], ids=lambda each: f"{each['sbatch']}; {each['srun']}")
def test_each_task_has_slurms_variables(answer):
    job = submitted(answer)
    output, code = job.run()
    ours = answer_in(output)

    if (per_node := re.fullmatch(r"(-N\S+ )?--ntasks-per-node=(\d)", answer["srun"])) and "-c4" not in answer["sbatch"]:
        # Slurm 22.05 overrules this option with the job's count of tasks; a pod follows it.
        assert len(ours["task"]) == int(per_node[2]) * job.job["spec"]["completions"]
    else:
        assert comparable(ours, answer) == comparable(answer, answer)
    assert code == 0
