"""The command `vcsched explain`: it finds the object that the user names, and prints the answer."""

import os
from functools import partial
from typing import TYPE_CHECKING, Any

import click

from vcsched.cli.common.command import Command
from vcsched.cli.common.options import asks
from vcsched.cli.common.output import show
from vcsched.cli.common.targets import TARGET, target
from vcsched.cli.explain import node, queue, waiting
from vcsched.cli.explain.advice import follow_advice
from vcsched.client.access.asking import ask
from vcsched.client.access.connection import is_direct
from vcsched.client.explain import pod, podgroup
from vcsched.client.explain.lookup import is_timeline, job_in, look_up
from vcsched.client.explain.timeline import find_timeline
from vcsched.client.explain.timeline import lines as timeline_lines
from vcsched.client.past.gpu_load import running_loads
from vcsched.client.past.questions import first_submission, warn_of_gaps
from vcsched.client.workloads.targets import Target

if TYPE_CHECKING:
    from vcsched.cli.explain.last_lines import FailedJob

_SHOWN = {"pod": pod.lines, "queue": queue.lines, "node": node.lines}


@click.command(cls=Command, epilog="Example: vcsched explain job/llama -n research")
@TARGET
@click.option("--history", is_flag=True, help="Print the timeline of a job, also if it has not ended.")
@asks
def explain(
    words: tuple[str, ...],
    namespace: str,
    all_namespaces: bool,
    selector: str,
    history: bool,
    output: str,
) -> None:
    """Say why a job of any kind, a PodGroup, a pod or a queue waits, or what a node takes. Without a name, list
    everything that waits, in all namespaces unless -n is given. For a job that has ended, print its timeline,
    and if it failed, the last lines of the rank that failed first.

    Ends with status 0 if the scheduler knows what is asked for, 1 if not.
    """
    about = target(words, namespace, is_listing=all_namespaces or bool(selector))
    namespace = "" if all_namespaces else namespace
    if history:
        _show_timeline(find_timeline(about, namespace), output)
    elif about is not None:
        _explain_one(about, words[0], namespace, output)
    elif selector:
        from vcsched.cli.jobs import show_jobs  # it imports this package

        query = {"namespace": namespace, "selector": selector, "state": "Pending"}
        show_jobs("wide" if output == "table" else output, query)
    else:
        show(ask("/explain", {"kind": "waiting", "key": namespace}), output, waiting.lines)


def _explain_one(about: Target, word: str, namespace: str, output: str) -> None:
    """Print the scheduler's explanation of one object, or the timeline of a job that has ended.

    With JSON or YAML output, the timeline is used only if the scheduler no longer knows the job. These formats also
    print nothing until the advice on what would let the job start is complete.
    """
    is_text = output in ("table", "wide")
    trial = os.urandom(8).hex() if is_text else ""
    answer = look_up(about, word, namespace, trial=trial, ended=is_text)
    if is_timeline(answer):
        _show_timeline(answer, output)
        return
    job, is_whole = job_in(answer, about)
    _add_idle_warning(job)
    is_failing = is_whole and job.get("state") in ("Failed", "Failing")
    failed = _failed_job(job["kind"], job["name"], "", output) if is_failing else None
    if failed and job.get("trouble"):
        failed.restate(job["trouble"], "sentence")
    show(answer, output, podgroup.lines if "gang" in answer else _SHOWN.get(about.kind, podgroup.lines))
    if failed:
        failed.show_last_lines()
    if job.get("helps") and (about.kind != "pod" or answer["status"] == "Pending"):
        poll = partial(ask, "/helps", {"key": job["podGroup"], "trial": trial})
        follow_advice(job["helps"], poll, wide=output == "wide")


def _add_idle_warning(job: Any) -> None:
    """Add the history's warning about idle GPUs, if any, to the scheduler's answer about a running job."""
    if job.get("gang", {}).get("placed") and "warnings" in job:
        namespace, _, name = job["name"].partition("/")
        load = running_loads(namespace=namespace, name=name).get((namespace, job.get("kind"), name), {})
        job["warnings"] += filter(None, [load.get("idleWarning")])


def _show_timeline(timeline: Any, output: str) -> None:
    job, failed = timeline["job"], None
    if job["state"] == "Failed":
        failed = _failed_job(job["kind"], f"{job['namespace']}/{job['name']}", job["uid"], output)
    if failed and timeline.get("entries"):
        failed.restate(timeline["entries"][-1], "message")
    show(timeline, output, timeline_lines)
    warn_of_gaps(timeline, first_submission([job]))
    if failed:
        failed.show_last_lines()


def _failed_job(kind: str, key: str, uid: str, output: str) -> FailedJob | None:
    if output not in ("table", "wide") or is_direct():
        return None
    from vcsched.cli.explain.last_lines import read_failed_job  # slow to import

    namespace, _, name = key.partition("/")
    return read_failed_job(kind, namespace, name, uid)
