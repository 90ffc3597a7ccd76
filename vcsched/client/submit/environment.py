"""Warns about environment variables that a script would inherit under Slurm but not in a pod.

The caller's environment is not sent to the pod, because it may contain secrets.
"""

import os
import re
from collections.abc import Collection, Iterator

from vcsched.client.submit.script import Script
from vcsched.client.submit.shell_code import code_in
from vcsched.kube.workloads.outline import Obj
from vcsched.runner.plan import SCRIPT

_OF_ANY_POD = re.compile(
    r"PATH|LD_LIBRARY_PATH|HOME|HOSTNAME|(OLD)?PWD|SHLVL|SHELL|IFS|_|RANDOM|E?UID|BASH\w*|JOB_COMPLETION_INDEX"
    r"|SLURMD?_\w*|TMPDIR|CUDA_VISIBLE_DEVICES"
)
"""Matches the variables that need no warning: the image, its shell, Kubernetes or the runner sets them."""
_PYTHON_USE = re.compile(r"""(?:environ\[|environ\.get\(|getenv\()\s*["'](\w+)["'](?!\]\s*=[^=])""")
_PYTHON_ASSIGNMENT = re.compile(r"""environ\[\s*["'](\w+)["']\]\s*=[^=]""")


def _left_behind(script: Script, sent: Collection[str]) -> list[str]:
    """Return the names of the user's local variables that a script reads, and that are not among those `sent`."""
    quoted = (code_in(text).inherited for text in script.code.texts if "$" in text)  # as in `srun sh -c '…'`
    read = script.code.inherited.union(set[str]().union(*quoted) - script.code.assigned)
    if script.is_python:
        read = set(_PYTHON_USE.findall(script.text)).difference(_PYTHON_ASSIGNMENT.findall(script.text))
    return sorted(name for name in read.difference(sent) if os.environ.get(name) and not _OF_ANY_POD.fullmatch(name))


def variable_warnings(script: Script | None, container: Obj) -> Iterator[str]:
    """Yield a warning that names the local environment variables that the script reads and the pod will lack.

    The warning never shows their values. Another one names a variable that seems to extend that of the image.
    """
    for each in container["env"]:
        if re.search(rf"\$\{{?{re.escape(name := each['name'])}\b", each.get("value", "")) and name != SCRIPT:
            yield f"${name} in the value of {name} is not replaced; to extend the image's value, do that in a script"
    if script and (names := _left_behind(script, [each["name"] for each in container["env"]])):
        unless = "the image or a --secret has them" if "envFrom" in container else "the image has them"
        yield (
            f"{script.path} uses variables that are set here, and will be missing in the pod unless {unless}: "
            f'{", ".join(names)}; give -e {names[0]}="${names[0]}", or --secret for a password or token'
        )
