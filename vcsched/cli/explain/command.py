"""The command `vcsched explain`: it finds the object that the user names, and prints the answer."""

import os
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

import click

from vcsched.cli.client.asking import NotAllowedError, NotFoundError, UnavailableError, ask, asks, is_direct, show
from vcsched.cli.explain import node, pod, podgroup, queue, waiting
from vcsched.cli.explain.advice import follow_advice
from vcsched.cli.explain.timeline import find_timeline, show_timeline
from vcsched.cli.past.gpu_load import running_loads
from vcsched.cli.workloads.targets import TARGET, Target, answer_about, target

if TYPE_CHECKING:
    from vcsched.cli.logs.last_lines import FailedJob

_ENDED = ("Failed", "Completed", "Cancelled")
_SHOWN = {"pod": pod.lines, "queue": queue.lines, "node": node.lines}


@click.command(epilog="Example: vcsched explain job/llama -n research")
@TARGET
@click.option("--history", is_flag=True, help="Print the timeline of a job, also if it has not ended.")
@asks
def explain(
    words: tuple[str, ...],
    namespace: str,
    all_namespaces: bool,
    selector: str,
    history: bool,
    daemon: str,
    token: str,
    output: str,
) -> None:
    """Say why a job of any kind, a PodGroup, a pod or a queue waits, or what a node takes. Without a name, list
    everything that waits, in all namespaces unless -n is given. For a job that has ended, print its timeline,
    and if it failed, the last lines of the rank that failed first.

    Ends with status 0 if the scheduler knows what is asked for, 1 if not.
    """
    about = target(words, namespace, daemon, is_listing=all_namespaces or bool(selector))
    namespace = "" if all_namespaces else namespace
    if history:
        _show_timeline(find_timeline(about, namespace, daemon, token), daemon, output)
    elif about is not None:
        _explain_one(about, words[0], namespace, daemon, token, output)
    elif selector:
        from vcsched.cli.jobs import show_jobs  # it imports this package

        query = {"namespace": namespace, "selector": selector, "state": "Pending"}
        show_jobs(daemon, token, "wide" if output == "table" else output, query)
    else:
        show(ask(daemon, token, "/explain", {"kind": "waiting", "key": namespace}), output, waiting.lines)


def look_up(about: Target, word: str, namespace: str, daemon: str, token: str, *, trial: str, ended: bool) -> Any:
    """Return the scheduler's explanation of an object, or the history's timeline for a job that the scheduler lacks.

    - `word`: the object's name as the user typed it.
    - `trial`: an id under which the caller will poll for the advice on what would let the job start. If it is "", the
      request waits until that advice is complete.
    - `ended`: return the timeline for any job that has ended, even if the scheduler still knows the job.
    """
    try:
        answer = answer_about(lambda each: _about(each, trial, daemon, token), about, word, namespace, daemon, token)
    except (NotFoundError, NotAllowedError) as unknown:
        try:
            return find_timeline(about, namespace, daemon, token)
        except UnavailableError as error:
            raise click.ClickException(f"{unknown.message}; it may have ended, but {error.message}") from None
        except click.ClickException:
            raise unknown from None
    job, is_whole = _job_in(answer, about)
    if is_whole and job.get("state") in _ENDED and ended:
        with suppress(click.ClickException):
            timeline = find_timeline(Target("job", job["name"], job["kind"]), namespace, daemon, token)
            if timeline["job"]["state"] in _ENDED:  # the history may lag behind, but only it reads a vcjob's phase
                return timeline
    return answer


def is_timeline(answer: Any) -> bool:
    """Return whether an answer of `look_up` is a timeline from the history."""
    return "job" in answer


def _job_in(answer: Any, about: Target) -> tuple[Any, bool]:
    """Return the job's description from the scheduler's answer, and whether the user asked about the whole job.

    The second value is False if `about` is one pod of a larger job.
    """
    job = (answer.get("group") or {}) if about.kind == "pod" else answer
    return job, about.kind != "pod" or job.get("kind") == "Pod"


def _explain_one(about: Target, word: str, namespace: str, daemon: str, token: str, output: str) -> None:
    """Print the scheduler's explanation of one object, or the timeline of a job that has ended.

    With JSON or YAML output, the timeline is used only if the scheduler no longer knows the job. These formats also
    print nothing until the advice on what would let the job start is complete.
    """
    is_text = output in ("table", "wide")
    trial = os.urandom(8).hex() if is_text else ""
    answer = look_up(about, word, namespace, daemon, token, trial=trial, ended=is_text)
    if is_timeline(answer):
        _show_timeline(answer, daemon, output)
        return
    job, is_whole = _job_in(answer, about)
    _add_idle_warning(job, daemon, token)
    is_failing = is_whole and job.get("state") in ("Failed", "Failing")
    failed = _failed_job(job["kind"], job["name"], "", daemon, output) if is_failing else None
    if failed and job.get("trouble"):
        failed.restate(job["trouble"], "sentence")
    show(answer, output, podgroup.lines if "gang" in answer else _SHOWN.get(about.kind, podgroup.lines))
    if failed:
        failed.show_last_lines()
    if job.get("helps") and (about.kind != "pod" or answer["status"] == "Pending"):
        poll = partial(ask, daemon, token, "/helps", {"key": job["podGroup"], "trial": trial})
        follow_advice(job["helps"], poll, wide=output == "wide")


def _add_idle_warning(job: Any, daemon: str, token: str) -> None:
    """Add the history's warning about idle GPUs, if any, to the scheduler's answer about a running job."""
    if job.get("gang", {}).get("placed") and "warnings" in job:
        namespace, _, name = job["name"].partition("/")
        load = running_loads(daemon, token, namespace=namespace, name=name).get((namespace, job.get("kind"), name), {})
        job["warnings"] += filter(None, [load.get("idleWarning")])


def _show_timeline(timeline: Any, daemon: str, output: str) -> None:
    job, failed = timeline["job"], None
    if job["state"] == "Failed":
        failed = _failed_job(job["kind"], f"{job['namespace']}/{job['name']}", job["uid"], daemon, output)
    if failed and timeline.get("entries"):
        failed.restate(timeline["entries"][-1], "message")
    show_timeline(timeline, output)
    if failed:
        failed.show_last_lines()


def _failed_job(kind: str, key: str, uid: str, daemon: str, output: str) -> FailedJob | None:
    if output not in ("table", "wide") or is_direct(daemon):
        return None
    from vcsched.cli.logs.last_lines import read_failed_job  # slow to import

    namespace, _, name = key.partition("/")
    return read_failed_job(kind, namespace, name, uid)


def _about(about: Target, trial: str, daemon: str, token: str) -> Any:
    """Ask the scheduler to explain an object.

    A name without a kind is tried as a PodGroup and then as a job, as in `when`.
    """
    query = {"key": about.key, "owner": about.owner, "helps": "yes", "trial": trial}
    try:
        return ask(daemon, token, "/explain", {"kind": about.kind or "podgroup", **query})
    except NotFoundError:
        if about.kind:
            raise
    return ask(daemon, token, "/explain", {"kind": "job", **query})
