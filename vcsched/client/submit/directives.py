"""Reads the `#SBATCH` lines of a script. Each directive is carried out, has no bearing on the result, or is refused."""

import re
import shlex
from collections.abc import Collection, Iterator
from typing import NamedTuple

from vcsched.client.errors import InvalidError
from vcsched.client.notes import say
from vcsched.client.submit.script import Script
from vcsched.kube.printable import printable

READ = {
    "array": "--array", "chdir": "--workdir", "cpus-per-gpu": "", "cpus-per-task": "",
    "dependency": "--after", "gpus": "--gpus", "gpus-per-node": "--gpus", "gpus-per-task": "", "gres": "--gpus",
    "job-name": "--name", "mem": "--memory", "mem-per-cpu": "", "mem-per-gpu": "", "nodes": "--pods",
    "ntasks": "", "ntasks-per-node": "", "output": "--log-dir", "partition": "--queue", "time": "--time",
    "gpu-bind": "", "ntasks-per-gpu": "", "signal": "--signal", "constraint": "--gpu-type",
    "error": "--log-dir", "open-mode": "", "export": "--env", "exclude": "", "no-requeue": "",
    "distribution": "",
}  # fmt: skip
"""The directives that are carried out, each with the option of `submit` that does the same, if there is one."""
WITHOUT_EFFECT = (
    "account", "qos", "nice", "priority", "reservation", "comment", "wckey", "clusters", "licenses", "mail-type",
    "mail-user", "requeue", "time-min", "exclusive", "oversubscribe", "overcommit", "contiguous", "switches",
    "spread-job", "use-min-nodes", "network", "prefer", "hint", "threads-per-core", "cores-per-socket",
    "sockets-per-node", "ntasks-per-core", "ntasks-per-socket", "mincpus", "core-spec", "mem-bind", "cpu-freq",
    "gpu-freq", "gres-flags", "tmp", "profile", "acctg-freq", "get-user-env", "propagate", "wait-all-nodes", "no-kill",
    "kill-on-invalid-dep", "parsable", "verbose", "quiet", "wait",
)  # fmt: skip
"""The directives about a site's accounts, mail, hardware and order of jobs. They do not change what a job computes."""
_ADVICE = {
    "begin": "submit the job when it is due",
    "hold": "`vcsched suspend` stops a job",
    "nodelist": "choose nodes with --selector",
    "input": "redirect the input inside the script",
    **dict.fromkeys(("container", "container-image"), "give --image"),
    **dict.fromkeys(("uid", "gid"), "give --run-as"),
}
_ALIASES = {
    "-a": "array", "-A": "account", "-b": "begin", "-c": "cpus-per-task", "-C": "constraint", "-d": "dependency",
    "-D": "chdir", "-e": "error", "-G": "gpus", "-H": "hold", "-J": "job-name", "-n": "ntasks", "-N": "nodes",
    "-o": "output", "-p": "partition", "-q": "qos", "-t": "time", "-w": "nodelist", "-W": "wait", "-x": "exclude",
    "-i": "input", "-k": "no-kill", "-L": "licenses", "-m": "distribution", "-M": "clusters", "-O": "overcommit",
    "-s": "oversubscribe", "-v": "verbose", "-Q": "quiet", "--tasks-per-node": "ntasks-per-node",
}  # fmt: skip


class Directive(NamedTuple):
    """One `#SBATCH` option of a script. `place` gives the file, the line and the option as written, for messages."""

    place: str
    value: str

    def error(self, text: str) -> InvalidError:
        return InvalidError(printable(f"{self.place}: {text}"))

    def unsupported(self, name: str, advice: str) -> InvalidError:
        return self.error(f"it cannot be carried out; {advice}, or give --skip-directive {name}")


def read(script: Script | None, added: Collection[str], skipped: Collection[str]) -> dict[str, Directive]:
    """Return a script's directives by their long names, without those that are `skipped`. Raises `InvalidError`.

    As in sbatch, the last of repeated directives wins, and directives after the first command are ignored.
    Those that the command line has `added` come last.
    """
    left_out = {long_name(each if each.startswith("-") else f"--{each}") for each in skipped}
    found = {name: each for name, each in (_of_script(script) if script else {}).items() if name not in left_out}
    for text in added:
        found.update(_options(Directive("--directive", text)))
    for name, each in found.items():
        if name not in (*READ, *WITHOUT_EFFECT) and (name, each.value) != ("begin", "now"):
            raise each.unsupported(name, _ADVICE.get(name, "remove it"))
    return found


def _of_script(script: Script) -> dict[str, Directive]:
    found, has_begun, late = dict[str, Directive](), False, ""
    for number, line in enumerate(script.text.split("\n"), 1):
        whole = Directive(f"{script.path}:{number}: #SBATCH", line.removeprefix("#SBATCH"))
        if line.startswith("#SBATCH") and not has_begun:
            found.update(_options(whole))
        elif line.lstrip().startswith("#SBATCH"):
            late = late or whole.place
        elif line.strip()[:1] not in ("", "#"):
            has_begun = True
    if late:
        say(f"Warning: {late} is ignored, as by Slurm; write it unindented, above the first command")
    return found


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
        yield long_name(option), Directive(f"{line.place} {option}", value)


def long_name(option: str) -> str:
    """Return the long name of an sbatch option. Like sbatch, accept any unique prefix, such as --depend."""
    meant = [name for name in (*READ, *WITHOUT_EFFECT, *_ADVICE) if f"--{name}".startswith(option)]
    return _ALIASES.get(option) or (meant[0] if len(meant) == 1 else option.removeprefix("--"))
