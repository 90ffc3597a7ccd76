"""Reads the options of `srun`, from its arguments and from the variables that it takes them from."""

import getopt
import re
from collections.abc import Mapping

from vcsched.runner.pod import FailureError

# `=` marks an option with a value, and `=?` one whose value may be left out.
_FOLLOWED = (
    "nodes=", "ntasks=", "ntasks-per-node=", "tasks-per-node=", "ntasks-per-gpu=", "nodelist=", "nodefile=", "exclude=",
    "relative=", "distribution=", "cpus-per-task=", "gres=", "gpus=", "gpus-per-node=", "gpus-per-task=", "gpu-bind=",
    "exact", "exclusive=?", "overlap", "whole", "label", "unbuffered", "input=", "output=", "error=", "open-mode=",
    "chdir=", "export=", "kill-on-bad-exit=?", "wait=", "time=", "mpi=", "jobid=", "job-name=", "quiet", "version",
    "help",
)  # fmt: skip
_WITHOUT_EFFECT = (
    # Tasks share the memory and CPUs of their pod, and are bound to none.
    "mem=", "mem-per-cpu=", "mem-per-gpu=", "cpus-per-gpu=", "cpu-bind=", "mem-bind=", "accel-bind=", "hint=",
    "threads-per-core=", "ntasks-per-core=", "ntasks-per-socket=", "cpu-freq=", "gres-flags=", "overcommit",
    "oversubscribe",
    # These apply to a new job, or to Slurm's own daemons and messages.
    "partition=", "account=", "qos=", "constraint=", "reservation=", "comment=", "network=", "external-launcher",
    "verbose", "slurmd-debug=", "disable-status", "quit-on-interrupt",
)  # fmt: skip
_SHORT = {
    "A:": "account", "c:": "cpus-per-task", "C:": "constraint", "D:": "chdir", "e:": "error", "F:": "nodefile",
    "G:": "gpus", "h": "help", "i:": "input", "J:": "job-name", "K::": "kill-on-bad-exit", "l": "label",
    "m:": "distribution", "n:": "ntasks", "N:": "nodes", "o:": "output", "O": "overcommit", "p:": "partition",
    "q:": "qos", "Q": "quiet", "r:": "relative", "s": "oversubscribe", "t:": "time", "u": "unbuffered", "v": "verbose",
    "V": "version", "w:": "nodelist", "W:": "wait", "x:": "exclude", "X": "disable-status",
}  # fmt: skip
_VARIABLES = {
    "SLURM_NNODES": "nodes", "SLURM_JOB_NUM_NODES": "nodes", "SLURM_NTASKS": "ntasks",
    "SLURM_NTASKS_PER_NODE": "ntasks-per-node", "SLURM_NTASKS_PER_GPU": "ntasks-per-gpu",
    "SLURM_GPUS_PER_TASK": "gpus-per-task", "SLURM_GPU_BIND": "gpu-bind", "SLURM_CPUS_PER_TASK": "cpus-per-task",
    "SRUN_CPUS_PER_TASK": "cpus-per-task", "SLURM_DISTRIBUTION": "distribution", "SLURM_EXACT": "exact",
    "SLURM_OVERLAP": "overlap", "SLURM_LABELIO": "label", "SLURM_UNBUFFEREDIO": "unbuffered", "SLURM_WAIT": "wait",
    "SLURM_KILL_BAD_EXIT": "kill-on-bad-exit", "SLURM_EXPORT_ENV": "export", "SRUN_EXPORT_ENV": "export",
    "SLURM_MPI_TYPE": "mpi", "SLURM_OPEN_MODE": "open-mode",
}  # fmt: skip
_ADVICE = {
    "container": "submit the job with --image",
    "pty": "open a terminal with `vcsched shell`",
    "multi-prog": "start one program that tests $SLURM_PROCID",
}
SUPPORTED = ", ".join(f"--{name.rstrip('=?')}" for name in _FOLLOWED)


class Options:
    """The options of one call by their long names, and its `command`. `given` are those on the command line."""

    def __init__(self, words: list[str], variables: Mapping[str, str]) -> None:
        """Raises `FailureError`."""
        older = [f"--{name}_bind=" for name in ("cpu", "mem", "gpu")]
        names = [*_FOLLOWED, *_WITHOUT_EFFECT, *(each[2:] for each in older)]
        try:
            pairs, self.command = getopt.getopt(words, "".join(_SHORT), names)
        except getopt.GetoptError as error:
            option = "-" * min(2, len(error.opt)) + error.opt
            advice = next((f"; {text}" for start, text in _ADVICE.items() if error.opt.startswith(start)), "")
            flaw = "is not supported" if "not recognized" in error.msg else f"is wrong: {error.msg}"
            raise FailureError(f"`srun {option}` {flaw}{advice}") from None
        long = {f"-{letter[0]}": name for letter, name in _SHORT.items()} | {"--tasks-per-node": "ntasks-per-node"}
        self.given = {long.get(option, option[2:].replace("_", "-")): value for option, value in pairs}
        self._all = {name: variables[each] for each, name in _VARIABLES.items() if variables.get(each)} | self.given

    def text(self, name: str) -> str:
        return self._all.get(name, "")

    def is_on(self, name: str) -> bool:
        return self._all.get(name, "0") != "0"

    def count(self, name: str) -> int:
        """Return the number that an option gives, after any type of GPU, or 0. Of a range, return the upper end."""
        if name not in self._all:
            return 0
        if not (found := re.fullmatch(r"(?:[\w.-]+:|[0-9]+-)?([0-9]{1,7})", self._all[name])):
            raise self.error(name, "needs a number")
        return int(found[1])

    def error(self, name: str, flaw: str) -> FailureError:
        return FailureError(f"`srun --{name}={self.text(name)}` {flaw}")
