"""`scancel`: ends the job itself, which then counts as failed."""

from vcsched.runner.pod import FailureError
from vcsched.runner.programs.requests import of_job
from vcsched.runner.programs.scontrol import is_own
from vcsched.runner.session import Session


@of_job
async def main(session: Session, words: list[str]) -> int:
    if len(words) == 1 and is_own(session, words[0]):
        raise FailureError("the script has ended its job with `scancel`; a script that exits with 0 completes it")
    raise FailureError(f"`scancel {' '.join(words)}` is not supported; end a step with `kill` on its `srun`")
