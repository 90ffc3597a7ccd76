"""Checks the rendezvous address and port of a Slurm script that runs in several pods.

Under Slurm, a line that picks a random port runs once. Here every pod runs it and would pick a different port. A fixed
port is safe instead, because each pod has its own network.
"""

import re

from vcsched.cli.submit.script import Script

_FIRST = 29600
_ASSIGNMENT = re.compile(r"(\s*(?:export\s+)?(?:\w*_)?port=)(.*)", re.IGNORECASE)
_DRAWN = re.compile(r"(?:\$\((?!\()|`).*(?:shuf|RANDOM|random|socket|free|unused|\bdate\b)|\$\$")
_WHOLE = re.compile(r"\"?(?:\$\(.*\)|`.*`)\"?\s*")
_LITERAL_ADDRESS = re.compile(r"(?<![\w$])MASTER_ADDR=([\"']?)(\w[\w.:-]*)\1(?=[\s;]|$)")


def address_warnings(script: Script, job: str) -> list[str]:
    """Return a warning for each line that sets MASTER_ADDR to a fixed host other than the job's first pod."""
    return [
        f"{script.path}:{number}: MASTER_ADDR={found[2]} is not the first pod, so the pods may not find each other; "
        "remove the assignment, as each pod has the right MASTER_ADDR already"
        for number, code in enumerate(script.code.split("\n"), 1)
        if (found := _LITERAL_ADDRESS.search(code)) and found[2].partition(".")[0] != f"{job}-0"
    ]


def with_fixed_ports(script: Script) -> tuple[Script, list[str]]:
    """Return the script with each randomly picked port replaced by a fixed number, and a warning for each such port.

    An assignment that shares its line with other code only gets the warning.
    """
    lines, warnings = script.text.split("\n"), list[str]()
    for at, code in enumerate(script.code.split("\n")):
        if (found := _ASSIGNMENT.fullmatch(code)) and _DRAWN.search(value := found[2]):
            port, place = _FIRST + len(warnings), f"{script.path}:{at + 1}: each pod would pick another port"
            if is_fixed := _WHOLE.fullmatch(value) and _is_one_word(value):
                lines[at] = f"{found[1]}{port}"
            warnings.append(f"{place}, so it is set to {port}" if is_fixed else f"{place}; write a number")
    return script._replace(text="\n".join(lines)), warnings


def _is_one_word(value: str) -> bool:
    """Return whether a shell assignment's `value` is a single command substitution, with nothing after it."""
    count = 1
    while count:
        value, count = re.subn(r"\([^()]*\)|`[^`]*`", "", value)
    return value.strip().strip('"') in ("", "$")
