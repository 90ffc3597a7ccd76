"""`vcsched when`: estimates how long a job will wait, and says what the estimate is based on."""

from collections.abc import Iterator
from typing import Any

import click

from vcsched.cli.common.command import Command
from vcsched.cli.common.options import asks
from vcsched.cli.common.output import show
from vcsched.cli.common.targets import TARGET, target
from vcsched.cli.jobs import show_jobs
from vcsched.client.access.asking import ask
from vcsched.client.explain.words import ahead, number, row
from vcsched.client.workloads.targets import Target, answer_about
from vcsched.conf.duration import age
from vcsched.model.waiting import codes

_STATUS_OF_ENDED = {"completed": 0, "failed": 1}


@click.command(cls=Command, epilog="Example: vcsched when job/llama -n research")
@TARGET
@asks
def when(words: tuple[str, ...], namespace: str, all_namespaces: bool, selector: str, output: str) -> None:
    """Estimate when a waiting job of any kind, a PodGroup or a pod starts. Without a name, or for a queue, list the
    pending jobs with their expected starts, where ~ marks one that assumes run times or new nodes.

    The scheduler simulates the cluster until the job has started. Ends with status 1 if there is no estimate or the job
    has failed, and with 0 if it runs or has completed.
    """
    about = target(words, namespace, is_listing=all_namespaces or bool(selector))
    if about is None or about.kind == "queue":
        query = {"namespace": "" if all_namespaces else namespace, "selector": selector, "state": "Pending"}
        show_jobs(output, query | {"queue": about.key if about else "", "start": "yes", "waiting": "yes"})
        return
    if about.kind == "node":
        raise click.UsageError(f"a node does not start; `vcsched explain node/{about.key}` says what it takes")
    answer = answer_about(lambda each: _estimate(each), about, words[0], namespace)
    show(answer, output, _lines)
    is_estimated = answer.get("seconds" if answer["reliable"] else "withinSeconds") is not None
    if status := _STATUS_OF_ENDED.get(_stage(answer), 0 if answer["started"] or is_estimated else 1):
        raise SystemExit(status)


def _stage(answer: dict[str, Any]) -> str:
    return str(answer["why"]["stage"]) if answer.get("why") else ""


def _estimate(about: Target) -> Any:
    key = about.key
    if about.kind == "pod":
        if (group := ask("/explain", {"kind": "pod", "key": key}).get("group")) is None:
            raise click.ClickException(f"pod {key} is in no job of this scheduler; see its spec.schedulerName")
        key = group["podGroup"]
    return ask("/when", {"key": key, "owner": about.owner})


def _unreliable(name: str, answer: dict[str, Any]) -> str:
    """Return the sentence for a job whose start cannot be estimated reliably.

    The sentence gives the latest possible start if that is known. Otherwise the sentence says why there is no estimate.
    """
    held, judged = answer["held"]
    if (within := answer.get("withinSeconds")) is not None:
        return f"{name} starts in about {age(within)}, or sooner if pods with unknown run times end"
    if judged >= 5 and held < judged:
        return f"{name}: no estimate; only {held} of {judged} earlier ones proved right"
    return f"{name}: no estimate; it depends on pods with unknown run times, and too few jobs have ended to guess"


def _lines(answer: dict[str, Any], wide: bool) -> Iterator[str]:
    name = answer["job"]
    if _stage(answer) in _STATUS_OF_ENDED or (answer["started"] and answer.get("why")):
        yield f"{name}: {answer['why']['sentence']}"
        return
    if answer["started"]:
        yield f"{name} has started" + (f" in {answer['domain']}" if answer.get("domain") else "")
        return
    if (reached := answer.get("stoppedAtSeconds")) is not None:
        yield f"{name}: no estimate; the simulation ran out of time, and it had not started after {age(reached)}"
        return
    if answer["seconds"] is None:
        why = answer["why"]
        if _stage(answer) == codes.NEW_NODES:
            yield f"{name} starts when its new nodes are ready: {why['sentence']}"
        elif why and answer.get("needsAutoscaler"):
            yield f"{name}: no estimate, since it depends on the autoscaler; {why['sentence']}"
        elif why and why["stage"] not in ("no pods", "pod failed", "gang incomplete", "quota"):  # not simulated
            ended = answer["ground"]["ended"] if why["stage"] != "deadline" else 0
            then = f"; even after the end of {number(ended, 'pod')}" if ended else ""
            yield f"{name} will not start unless something changes{then}: {why['sentence']}"
        else:
            yield f"{name}: no estimate" + (f"; {why['sentence']}" if why else "")
        return
    yield from _start(name, answer, wide) if answer["reliable"] else [_unreliable(name, answer)]
    if answer.get("needsAutoscaler"):
        yield row("nodes", "this assumes that the autoscaler adds the nodes that jobs ask for; add their boot time")


def _start(name: str, answer: dict[str, Any], wide: bool) -> Iterator[str]:
    (held, judged), ground, (low, high) = answer["held"], answer["ground"], answer["between"]
    about, latest = age(answer["seconds"]), age(high) if high is not None else "an unknown time"
    between = f", between {age(low)} and {latest}" if (age(low), latest) != (about, about) else ""
    yield f"{name} starts in about {about}{between}"
    if answer.get("domain"):
        yield row("domain", answer["domain"])
    yield from ahead(answer.get("ahead"))
    known = "all" if ground["known"] == ground["ended"] else f"{ground['known']:,}"
    if ground.get("timer"):
        ends = "the end of a maintenance or back-off of nodes, of the wait for an eviction"
        yield row("basis", f"{ends}, or the time limit of a gang that lacks pods")
    elif ground["ended"]:
        yield row(
            "basis",
            f"the end of {number(ground['ended'], 'pod')} in the cluster, {known} with a stated or regular run time",
        )
    if wide:
        yield row("", f"finished jobs on which the other run times are based: {answer['learnedFrom']:,}")
    if judged:
        yield row("past", f"{held} of {number(judged, 'earlier estimate')} in this cluster proved right")
