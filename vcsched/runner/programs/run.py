"""The command of a job's containers. Its arguments are the user's command, or the arguments of the user's script."""

import sys
from pathlib import Path

from vcsched.runner.head import Head
from vcsched.runner.plan import UNPREPARED
from vcsched.runner.pod import Pod
from vcsched.runner.programs import allow_files
from vcsched.runner.worker import Worker


async def main(_: Path, words: list[str]) -> int:
    try:
        pod = Pod.own()
    except ValueError as error:
        print(f"vcsched: {error}", file=sys.stderr, flush=True)
        return UNPREPARED
    if slurm := pod.plan.slurm:
        allow_files(2 * pod.plan.pods + 4 * slurm.tasks // pod.plan.pods)
    return await (Worker if pod.plan.in_first_pod and pod.rank else Head)(pod, words).run()
