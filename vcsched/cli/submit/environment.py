"""Warns about environment variables that a script would inherit under Slurm but not in a pod.

The caller's environment is not sent to the pod, because it may contain secrets.
"""

import os
import re
from collections.abc import Collection, Iterator

from vcsched.cli.submit.script import Script
from vcsched.kube.workloads.outline import Obj

_OF_ANY_POD = re.compile(
    r"PATH|LD_LIBRARY_PATH|HOME|HOSTNAME|(OLD)?PWD|SHLVL|SHELL|IFS|_|RANDOM|E?UID|BASH\w*|JOB_COMPLETION_INDEX"
    r"|SLURMD?_\w*"
)
"""Matches the variables that need no warning: the image, its shell or Kubernetes sets them.

Slurm's variables also match, because they get a separate warning.
"""
_PYTHON_USE = re.compile(r"""(?:environ\[|environ\.get\(|getenv\()\s*["'](\w+)["'](?!\]\s*=[^=])""")
_PYTHON_ASSIGNMENT = re.compile(r"""environ\[\s*["'](\w+)["']\]\s*=[^=]""")
_SHELL_USE = re.compile(r"\$\{?#?([A-Za-z_]\w*)")
_SHELL_ASSIGNMENT = re.compile(r"(?<![\w$/{-])([A-Za-z_]\w*)=|\b(?:for|read(?:\s+-\w+)*)\s+([A-Za-z_]\w*)")


def _left_behind(script: Script, sent: Collection[str]) -> list[str]:
    """Return the names of the user's local environment variables that a script needs but will not get in the pod.

    A script needs a variable if it reads it before assigning it. `sent` has the names that the pod does get.
    """
    use, assignment = (_PYTHON_USE, _PYTHON_ASSIGNMENT) if script.is_python else (_SHELL_USE, _SHELL_ASSIGNMENT)
    known, read = set(sent), set[str]()
    for statement in re.split(r"[\n;]|&&", script.code):
        read.update(name for name in use.findall(statement) if name not in known)
        known.update(found[found.lastindex or 0] for found in assignment.finditer(statement))
    return sorted(name for name in read if os.environ.get(name) and not _OF_ANY_POD.fullmatch(name))


def variable_warnings(script: Script | None, container: Obj) -> Iterator[str]:
    """Yield a warning that names the local environment variables that the script reads and the pod will lack.

    The warning never shows their values.
    """
    if script and (names := _left_behind(script, [each["name"] for each in container["env"]])):
        unless = "the image or a --secret has them" if "envFrom" in container else "the image has them"
        yield (
            f"{script.path} uses variables that are set here, and will be missing in the pod unless {unless}: "
            f'{", ".join(names)}; give -e {names[0]}="${names[0]}", or --secret for a password or token'
        )
