"""`ssh`: runs a command in another pod of the job. Other hosts and tunnels are left to the image's program."""

import getopt

from vcsched.runner.programs.logins import rank_of, run_real
from vcsched.runner.programs.requests import of_job, print_error
from vcsched.runner.programs.steps import Lines, Step
from vcsched.runner.session import Session
from vcsched.runner.slurm.tasks import Launch, Task

_OPTIONS = "46AaCfGgKkMNnqsTtVvXxYyB:b:c:D:E:e:F:I:i:J:L:l:m:O:o:P:p:Q:R:S:W:w:"
_NEED_A_SERVER = {"-D", "-f", "-G", "-J", "-L", "-M", "-N", "-O", "-R", "-s", "-W", "-w"}
_FAILED = 255


@of_job
async def main(session: Session, words: list[str]) -> int:
    try:
        before, (host, *rest) = getopt.getopt(words, _OPTIONS)
        after, command = getopt.getopt(rest, _OPTIONS)
    except getopt.GetoptError, ValueError:
        return run_real("ssh", words)
    options, rank = {option for option, _ in (*before, *after)}, rank_of(session, host)
    if rank is None:
        return run_real("ssh", words)
    if options & _NEED_A_SERVER:
        return run_real("ssh", words, f"`ssh {' '.join(words)}` is not supported, since the image has no ssh")

    def on_exit(_: int, __: int, error: str) -> None:
        if error:
            print_error(f"ssh: {host}: {error}")

    step = Step({0: (Lines(1, is_buffered=False), Lines(2, is_buffered=False))}, on_exit)
    launch = Launch([" ".join(command) or 'exec "$0" -s'], [Task(0, {})])
    await step.run(session, {rank: launch}, None if "-n" in options else 0)
    return _FAILED if step.codes[0] < 0 else step.codes[0]
