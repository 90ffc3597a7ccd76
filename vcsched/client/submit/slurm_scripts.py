"""Decides whether a job is one for Slurm, and whether its script runs in the first pod or in every pod."""

import re
from dataclasses import replace

from vcsched.client.errors import InvalidError
from vcsched.client.notes import say
from vcsched.client.submit import directives
from vcsched.client.submit.sbatch import Translation
from vcsched.client.submit.spec import JobSpec
from vcsched.kube.printable import printable

_RANKS = {"NODE_RANK", "PET_NODE_RANK", "JOB_COMPLETION_INDEX"}
_OTHER_LAUNCHERS = ("mpirun", "mpiexec", "deepspeed", "pdsh", "ssh")
_LONG_LIST = re.compile(r"^(#SBATCH.*?(?:-a|--array)[ =\[]*)[-0-9,:]{200,}", re.MULTILINE)
_CHOOSE = "give --in-every-pod to run it in each pod without `srun`, or --in-first-pod to run it as Slurm does"


def translation_of(spec: JobSpec, skipped: tuple[str, ...]) -> Translation | None:
    """Return the translation of a job's directives, or None if the job is not one for Slurm."""
    script = spec.script
    is_for_slurm = script and (script.has_directives or script.names("srun", "scontrol"))
    if not (is_for_slurm or spec.in_first_pod or spec.directives):
        return None
    found = directives.read(script, spec.directives, (*spec.skipped_directives, *skipped))
    if script and script.has_directives:  # each pod stores it, and has an array's list in a variable
        spec = replace(spec, script=replace(script, word="", text=_LONG_LIST.sub(r"\1...", script.text)))
    return Translation(found, spec)


def for_slurm(spec: JobSpec, translation: Translation) -> JobSpec:
    """Return a complete job with its view for Slurm, and the place where its script runs. Raises `InvalidError`.

    A script that was written to run in every pod would do only a part of its work in the first one.
    """
    script, slurm = spec.script, translation.view(spec)
    if script and spec.pods > 1 and not (spec.in_first_pod or spec.in_every_pod):
        if ranks := sorted(script.code.inherited & _RANKS - script.code.assigned):
            raise InvalidError(
                printable(f"{script.path} reads ${ranks[0]}, but would run only once, in the first pod; {_CHOOSE}")
            )
        if not script.names("srun"):
            slurm = replace(slurm, needs_steps=True)
            if script.is_shell and not script.names(*_OTHER_LAUNCHERS):
                say(
                    f"Warning: {script.path} runs only in the first of {spec.pods} pods, and fails unless it starts "
                    f"something in the others; if it does not, {_CHOOSE}"
                )
    return replace(spec, slurm=slurm, in_first_pod=not spec.in_every_pod)
