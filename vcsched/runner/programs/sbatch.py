"""`sbatch`: asks for a further run of the job's own script. A pod has no right to create another job."""

import getopt
from pathlib import Path

from vcsched.runner.pod import FailureError
from vcsched.runner.programs.requests import ask, of_job, print_lines
from vcsched.runner.programs.scontrol import is_own
from vcsched.runner.session import Session

_WHEN = {"afterany": "always", "afterok": "afterok", "afternotok": "afternotok"}


@of_job
async def main(session: Session, words: list[str]) -> int:
    refusal = FailureError(
        f"`sbatch {' '.join(words)}` is not supported: a job can only submit its own script again, with the same "
        "arguments and no option but --dependency; submit other jobs beforehand, with --after"
    )
    try:
        pairs, (script, *arguments) = getopt.getopt(words, "d:", ["dependency=", "parsable", "requeue"])
    except getopt.GetoptError, ValueError:
        raise refusal from None
    options = dict(pairs)
    kind, _, job = options.get("--dependency", options.get("-d", "singleton")).partition(":")
    when = "always" if kind == "singleton" else _WHEN.get(kind) if is_own(session, job) else None
    if not (when and _is_own_script(session, Path(script)) and arguments == session.arguments):
        raise refusal
    if session.plan.is_array:
        raise FailureError("`sbatch` would submit the whole array again; write `scontrol requeue $SLURM_JOB_ID`")
    await ask(session, "run again", when=when)
    print_lines(session.job_id if "--parsable" in options else f"Submitted batch job {session.job_id}")
    return 0


def _is_own_script(session: Session, path: Path) -> bool:
    """Return whether a path names the job's script: by its content, or by its name if there is no such file."""
    if (script := session.plan.script) is None:
        return False
    if not path.is_file():
        return path.name == Path(script.path).name
    return path.read_bytes() == Path(session.plan.folder, script.path).read_bytes()
