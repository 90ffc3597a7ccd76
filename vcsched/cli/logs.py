"""`vcsched logs`: the logs of all pods of a job."""

import click

from vcsched.cli.common import suggestions
from vcsched.cli.common.command import Command
from vcsched.cli.common.log_lines import print_line
from vcsched.cli.common.options import NAMESPACE, SCHEDULER
from vcsched.client.access.cluster import connected
from vcsched.client.access.connection import default_namespace
from vcsched.client.logs.finding import kind_and_name
from vcsched.client.logs.reading import Wanted, read_output
from vcsched.client.names import checked_name
from vcsched.client.notes import say
from vcsched.client.workloads.identity import Job
from vcsched.model.job_state import CANCELLED, FAILED


@click.command(cls=Command, epilog="Example: vcsched logs -f job/train --rank 0")
@click.argument("words", nargs=-1, shell_complete=suggestions.jobs, required=True, metavar="KIND/NAME | [KIND] NAME")
@click.option("-f", "--follow", is_flag=True, help="Stream the logs until the job ends, also of pods that start later.")
@click.option("--rank", type=click.IntRange(0), help="Only the pods with this index.")
@click.option("--tail", type=click.IntRange(0), help="Begin with only so many recent lines of each pod.")
@click.option("--all-runs", is_flag=True, help="Also the earlier runs of a running job of `submit`.")
@NAMESPACE
@SCHEDULER
def logs(
    words: tuple[str, ...], follow: bool, rank: int | None, tail: int | None, all_runs: bool, namespace: str
) -> None:
    """Print the logs of all pods of a job, each line after its rank or pod.

    It waits until the job has started, and says on stderr why the job waits and which logs are missing. The status is
    1 if none could be read. What the deleted pods of `submit` have printed comes from their volume or the history.
    """
    if follow and all_runs:
        raise click.UsageError("--all-runs prints the output so far; leave out --follow")
    named = Job(checked_name(namespace or default_namespace(), "namespace"), *kind_and_name(words))
    with connected() as cluster:
        job, has_read = read_output(cluster, named, Wanted(print_line, rank, tail, follow, all_runs))
    if (
        job
        and rank is None
        and ((job.state == CANCELLED and job.pods) or (job.state == FAILED and job.first_failures()))
    ):
        say(job.outcome()[1])
    if not has_read:
        raise SystemExit(1)
