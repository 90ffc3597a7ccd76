"""Defines the arguments that the emulated `srun` and `scontrol` accept in the pods of a Slurm script.

The emulations in `sh/` and the checks of `submit` both use these definitions.
"""

import re
from collections.abc import Sequence
from typing import NamedTuple

from vcsched.cli.submit.mpi import mpi_advice

VALUED = (
    "ntasks", "nodes", "ntasks-per-node", "nodelist", "cpus-per-task", "gres", "gpus", "gpus-per-node", "gpus-per-task",
    "gpu-bind", "distribution", "jobid", "mpi", "chdir", "export", "output", "error", "relative",
    "vcsched-loop",  # the mark of `loops`
    # These have no effect: the pod has its resources, and all tasks share them.
    "account", "partition", "qos", "constraint", "job-name", "comment", "cpu-bind", "cpu-freq", "cpus-per-gpu", "hint",
    "threads-per-core", "mem", "mem-per-cpu", "mem-per-gpu", "mem-bind", "accel-bind", "gres-flags", "open-mode",
    "wait",
)  # fmt: skip
SWITCHES = (
    "label", "kill-on-bad-exit", "overlap", "unbuffered", "version",
    # These have no effect.
    "exclusive", "exact", "whole", "overcommit", "oversubscribe", "verbose", "quiet", "propagate", "no-kill",
)  # fmt: skip
ALIASES = {
    "-n": "ntasks", "-N": "nodes", "-w": "nodelist", "-c": "cpus-per-task", "-G": "gpus", "-m": "distribution",
    "-D": "chdir", "-o": "output", "-e": "error", "-A": "account", "-p": "partition", "-q": "qos", "-C": "constraint",
    "-J": "job-name", "-W": "wait", "-l": "label", "-K": "kill-on-bad-exit", "-u": "unbuffered", "-O": "overcommit",
    "-s": "oversubscribe", "-v": "verbose", "-Q": "quiet", "-k": "no-kill", "-V": "version",
    "-r": "relative", "--tasks-per-node": "ntasks-per-node", "--cpu_bind": "cpu-bind", "--mem_bind": "mem-bind",
}  # fmt: skip
TASK_VARIABLES = frozenset(
    f"SLURM_{name}"
    for name in (
        "GTIDS", "STEP_ID", "STEPID", "STEP_NODELIST", "STEP_NUM_NODES", "STEP_NUM_TASKS", "STEP_TASKS_PER_NODE",
        "STEP_GPUS", "LAUNCH_NODE_IPADDR", "SRUN_COMM_HOST",
    )
)  # fmt: skip
"""The environment variables that are set only in tasks that `srun` starts."""
NODE_VARIABLES = frozenset(("SLURM_JOB_NODELIST", "SLURM_NODELIST", "SLURM_NODEID"))
"""The Slurm variables that the launcher sets inside the pod, because they differ from pod to pod."""
_OPTION = re.compile(r"(--[^=]+|-[^-])=?(.*)", re.DOTALL)


class Layout(NamedTuple):
    """How an `srun` without options distributes a job's Slurm tasks over its pods and GPUs.

    - `tasks`: the number of Slurm tasks in all pods together.
    - `gpus_per_task`, `tasks_per_gpu`: each group of `tasks_per_gpu` tasks sees only its own `gpus_per_task` GPUs. If
      `gpus_per_task` is 0, every task sees all GPUs of its pod.
    - `calls_srun`: whether the script mentions `srun`.
    """

    tasks: int
    gpus_per_task: int
    tasks_per_gpu: int
    calls_srun: bool


def names_a_node(words: Sequence[str]) -> bool:
    """Return whether the arguments of `srun` name a single node and run a program other than `hostname` on it."""
    given, rest = _options(words)
    is_one = given.get("nodes", "1") in ("1", "1-1") and not re.search(r"[,\[]|NODELIST", given.get("nodelist", ""))
    return is_one and bool({"nodelist", "relative"} & given.keys()) and bool(rest) and not _is_hostname(rest)


def flaw_of_srun(words: Sequence[str], pods: int, tasks: int, *, is_launch: bool = False) -> str:
    """Return why the emulation of `srun` in a pod would refuse the arguments `words`.

    Return "" if it would accept them, or if that depends on a shell variable. `is_launch` means that the call is part
    of a loop that starts one process on each node.
    """
    if ":" in words:  # Slurm splits the line there, also among the program's arguments
        return "`srun … : …`, a heterogeneous step, is not supported; start one program that tests $SLURM_PROCID"
    given, rest = _options(words)
    if rest and (found := _OPTION.fullmatch(rest[0])) and "$" not in (key := found[1]):
        advice = "the tasks run in the pod's --image" if "container" in key else "a pod's `srun` lacks that option"
        return f"`srun {key}` is not supported, as {advice}; remove it"
    if not rest or "$" in rest[0]:  # it may hold further options
        return ""
    count = given.get("ntasks", given.get("ntasks-per-node", str(tasks)))
    if (mpi := given.get("mpi", "none")) != "none" and count != "1" and "$" not in mpi:
        return f"`srun --mpi={mpi}` cannot start MPI ranks; {mpi_advice(count if count.isdigit() else tasks, pods)}"
    if not re.match(r"ALL\b|.*\$", given.get("export", "ALL")):
        return "`srun --export` must begin with ALL, as tasks get all variables of the script"
    few = [name for name in ("nodes", "ntasks") if given.get(name, "").isdecimal() and int(given[name]) < pods]
    if few and not (is_launch or _is_hostname(rest)):
        return (
            f"`srun --{few[0]}={given[few[0]]} {rest[0]}` is not supported, as a step must use all {pods} nodes; "
            "for a command in one pod, test $NODE_RANK; for one on each node, loop over `srun -w NODE … &`, then `wait`"
        )
    return ""


def flaw_of_scontrol(words: Sequence[str]) -> str:
    """Return why the emulation of `scontrol` in a pod would refuse the arguments `words`.

    Return "" if it would accept them, or if that depends on a shell variable.
    """
    named = " ".join([word for word in words if not word.startswith("-d")][:2])
    if re.fullmatch(r"show (hostnames?|job|jobid)|(show )?\S*\$.*", named):
        return ""
    advice = "an evicted job restarts by itself, and a failed one with --retries; " * named.startswith("requeue")
    return f"`scontrol {named}` is not supported; {advice}only `show hostnames` and `show job` are"


def _options(words: Sequence[str]) -> tuple[dict[str, str], list[str]]:
    """Parse the arguments of `srun`.

    Return the option values by long name, and the remaining words, beginning at the first word that is not a known
    option.
    """
    given, rest = dict[str, str](), list(words)
    while rest and (found := _OPTION.fullmatch(rest[0])):
        key, value = found.groups()
        if (name := ALIASES.get(key, key.removeprefix("--"))) not in (*VALUED, *SWITCHES):
            break
        if rest.pop(0) == key and name in VALUED and rest:
            value = rest.pop(0)
        elif name in SWITCHES and len(key) == 2 and value[:1].isalpha():
            rest.insert(0, f"-{value}")
        given[name] = value
    return given, rest


def _is_hostname(command: Sequence[str]) -> bool:
    return any(re.match(r"(\S*/)?hostname\b", word) for word in (command[0], *command[2:3]))
