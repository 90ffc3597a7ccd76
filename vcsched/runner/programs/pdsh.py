"""`pdsh`: runs a command in several pods of the job, as DeepSpeed's launcher does. Other hosts are the image's."""

import getopt
import re
from functools import partial

from vcsched.runner.pod import FailureError
from vcsched.runner.programs.logins import rank_of, run_real
from vcsched.runner.programs.requests import of_job, print_error
from vcsched.runner.programs.steps import Lines, Step
from vcsched.runner.session import Session
from vcsched.runner.slurm.notation import expanded
from vcsched.runner.slurm.tasks import Launch, Task


@of_job
async def main(session: Session, words: list[str]) -> int:
    try:
        pairs, command = getopt.getopt(words, "bNSf:l:R:t:w:x:")
    except getopt.GetoptError:
        return run_real("pdsh", words, f"`pdsh {' '.join(words)}` is not supported; start the program with `srun`")
    listed = {option: expanded(",".join(value for name, value in pairs if name == option)) for option in ("-w", "-x")}
    hosts = [each for each in dict.fromkeys(listed["-w"]) if each not in listed["-x"]]
    ranks = [rank for host in hosts if (rank := rank_of(session, host)) is not None]
    if not ranks:
        return run_real("pdsh", words, f"`pdsh -w {','.join(hosts)}` names no node of the job; see $SLURM_JOB_NODELIST")
    if len(set(ranks)) < len(hosts) or not command:
        raise FailureError(f"`pdsh -w {','.join(hosts)}` needs a command, and may name only the job's nodes, each once")

    def on_exit(task: int, code: int, error: str) -> None:
        if code:
            print_error(f"pdsh: {hosts[task]}: {error or f'exited with exit code {code}'}")

    labels = [f"{host}: " * (("-N", "") not in pairs) for host in hosts]
    step = Step({at: (Lines(1, label), Lines(2, label)) for at, label in enumerate(labels)}, on_exit)
    lines = [re.sub("%[%hn]", partial(_symbol, host, at), " ".join(command)) for at, host in enumerate(hosts)]
    await step.run(session, {rank: Launch([lines[at]], [Task(at, {})]) for at, rank in enumerate(ranks)}, None)
    return step.status


def _symbol(host: str, position: int, found: re.Match[str]) -> str:
    return {"%%": "%", "%h": host, "%n": str(position)}[found[0]]
