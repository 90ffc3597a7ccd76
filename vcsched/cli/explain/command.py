"""The command: what is asked about."""

from __future__ import annotations

from typing import Any

import click

from vcsched.cli.asking import NotFoundError, ask, asks, show
from vcsched.cli.explain import node, pod, podgroup, queue, waiting
from vcsched.cli.targets import TARGET, Target, answer_about, target

_SHOWN = {"pod": pod.lines, "queue": queue.lines, "node": node.lines}


@click.command(epilog="Example: vcsched explain job/llama -n research")
@TARGET
@asks
def explain(
    words: tuple[str, ...], namespace: str, all_namespaces: bool, selector: str, daemon: str, token: str, output: str
) -> None:
    """Say why a job of any kind, a PodGroup, a pod or a queue waits, or what a node takes. Without a name, list
    everything that waits, in all namespaces unless -n is given.

    Ends with status 0 if the scheduler knows what is asked for, 1 if not.
    """
    about = target(words, namespace, daemon, is_listing=all_namespaces or bool(selector))
    namespace = "" if all_namespaces else namespace
    if about is not None:
        answer = answer_about(lambda each: _about(each, daemon, token), about, words[0], namespace, daemon, token)
        show(answer, output, podgroup.lines if "gang" in answer else _SHOWN.get(about.kind, podgroup.lines))
    elif selector:
        from vcsched.cli.jobs import show_jobs  # it imports this package

        query = {"namespace": namespace, "selector": selector, "state": "Pending"}
        show_jobs(daemon, token, "wide" if output == "table" else output, query)
    else:
        show(ask(daemon, token, "/explain", {"kind": "waiting", "key": namespace}), output, waiting.lines)


def _about(about: Target, daemon: str, token: str) -> Any:
    """A name without a kind is that of a PodGroup, or else of a job, as for `when`."""
    query = {"key": about.key, "owner": about.owner, "helps": "yes"}
    try:
        return ask(daemon, token, "/explain", {"kind": about.kind or "podgroup", **query})
    except NotFoundError:
        if about.kind:
            raise
    return ask(daemon, token, "/explain", {"kind": "job", **query})
