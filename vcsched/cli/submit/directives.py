"""Reads the `#SBATCH` lines of a script, and warns about Slurm features that the script uses and a pod lacks."""

import re
import shlex
from collections.abc import Collection, Iterator
from typing import Any, NamedTuple, override

import click

from vcsched.cli.client.asking import WrongUseError
from vcsched.cli.submit import calls
from vcsched.cli.submit.script import Script
from vcsched.kube.printable import printable

READ = {
    "array": "--array", "chdir": "--workdir", "cpus-per-gpu": "--cpu", "cpus-per-task": "--cpu",
    "dependency": "--after", "gpus": "--gpus", "gpus-per-node": "--gpus", "gpus-per-task": "--gpus", "gres": "--gpus",
    "job-name": "--name", "mem": "--memory", "mem-per-cpu": "--memory", "mem-per-gpu": "--memory", "nodes": "--pods",
    "ntasks": "--cpu", "ntasks-per-node": "--cpu", "output": "--log-dir", "partition": "--queue", "time": "--time",
    "gpu-bind": "--gpus", "ntasks-per-gpu": "--gpus", "signal": "--signal",
}  # fmt: skip
"""The `#SBATCH` directives that `submit` supports, each with the option of `submit` that has the same effect."""
_ALIASES = {
    "-a": "array", "-A": "account", "-b": "begin", "-c": "cpus-per-task", "-C": "constraint", "-d": "dependency",
    "-D": "chdir", "-e": "error", "-G": "gpus", "-H": "hold", "-J": "job-name", "-n": "ntasks", "-N": "nodes",
    "-o": "output", "-p": "partition", "-q": "qos", "-t": "time", "-w": "nodelist", "-W": "wait", "-x": "exclude",
    "--tasks-per-node": "ntasks-per-node",
}  # fmt: skip
_ADVICE = {
    "account": "usage is booked to the queue, which -q chooses",
    "begin": "the job may start now, so submit it when it is due",
    "constraint": "give --gpu-type or --selector",
    "error": "standard error is kept together with standard output",
    "exclusive": "request all GPUs or CPUs of a node",
    "export": "your variables are not passed on; give -e KEY=VALUE",
    "hold": "the job may start now; `vcsched suspend` stops it",
    "open-mode": "output is always appended",
    "wait": "give --follow",
    **dict.fromkeys(("mail-type", "mail-user"), "no mail is sent; --follow waits for the end"),
    **dict.fromkeys(("nodelist", "exclude", "reservation"), "choose nodes with --selector"),
    **dict.fromkeys(("qos", "nice", "priority"), "give --priority-class"),
    **dict.fromkeys(("requeue", "no-requeue"), "an evicted job always restarts, and a failed one with --retries"),
}


class Directive(NamedTuple):
    """One `#SBATCH` option of a script. `place` gives the file, the line and the option as written, for messages."""

    place: str
    value: str

    def error(self, text: str) -> WrongUseError:
        return WrongUseError(printable(f"{self.place}: {text}"))


class CommandForSlurmUsers(click.Command):
    """A click command that answers an unknown Slurm option with an error that names the equivalent vcsched option."""

    @override
    def make_context(self, *args: Any, **more: Any) -> click.Context:
        try:
            return super().make_context(*args, **more)
        except click.NoSuchOption as error:
            theirs = error.option_name
            ours = READ.get(_ALIASES.get(theirs, theirs.removeprefix("--")))
            if not any(ours in each.opts for each in self.params):
                raise
            raise click.UsageError(f"{theirs} is an option of Slurm; give {ours}", error.ctx) from None


def read(script: Script) -> tuple[dict[str, Directive], list[str]]:
    """Return a script's `#SBATCH` directives by their long names, and warnings about the directives that are ignored.

    As in sbatch, the last of repeated directives wins, and directives after the first command are ignored. Raises
    `WrongUseError`.
    """
    found, warnings, has_begun = dict[str, Directive](), [], False
    for number, line in enumerate(script.text.split("\n"), 1):
        whole = Directive(f"{script.path}:{number}: #SBATCH", line.removeprefix("#SBATCH"))
        if line.startswith("#SBATCH") and not has_begun:
            found.update(_options(whole))
        elif line.lstrip().startswith("#SBATCH"):
            warnings.append(f"{whole.place} is ignored; write it unindented, above the first command")
        elif line.strip()[:1] not in ("", "#"):
            has_begun = True
    for name, each in found.items():
        if name not in READ:
            warnings.append(f"{each.place} is ignored; {_ADVICE.get(name, 'remove it, or see `vcsched submit -h`')}")
    return found, warnings


def _options(line: Directive) -> Iterator[tuple[str, Directive]]:
    try:
        words = shlex.split(line.value, comments=True)
    except ValueError:
        raise line.error("a quote is not closed, or the line ends with a backslash") from None
    while words:
        word = words.pop(0)
        if word in ("hetjob", "packjob"):
            raise line.error("all pods of `submit` are equal; write a vcjob or a JobSet for different ones")
        if not (found := re.fullmatch(r"(--[a-z][-\w]*|-[A-Za-z])(?:=?(.*))", word)):
            raise line.error(f"{word!r} is no option; write --NAME=VALUE, and # before a comment")
        option, value = found.groups()
        if word == option and words and not words[0].startswith("-"):
            value = words.pop(0)
        yield _long_name(option), Directive(f"{line.place} {option}", value)


def _long_name(option: str) -> str:
    """Return the long name of an sbatch option. Like sbatch, accept any unique prefix, such as --depend."""
    meant = [name for name in (*READ, *_ADVICE) if f"--{name}".startswith(option)]
    return _ALIASES.get(option) or (meant[0] if len(meant) == 1 else option.removeprefix("--"))


def missing(script: Script, variables: Collection[str], pods: int = 1, tasks: int = 1) -> Iterator[str]:
    """Yield warnings about Slurm programs and variables that a script uses, but that are absent or differ in a pod.

    `variables` has the names that the pod will set. `tasks` is the number of Slurm tasks in all pods together.
    """
    yield from calls.warnings(script, pods, tasks)
    if unset := sorted(used(script).difference(variables, re.findall(r"(\w+)=", script.code))):
        yield f"{script.path} uses variables that are not set: {', '.join(unset)}; replace them, or give -e KEY=VALUE"


def used(script: Script) -> set[str]:
    """Return the variables of Slurm that a script names."""
    return set(re.findall(r"\bSLURM_[A-Z_]+", script.code))
