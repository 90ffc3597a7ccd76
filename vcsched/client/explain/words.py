"""Formats the parts that several answers of `explain` have in common."""

import sys
from collections.abc import Sequence
from typing import Any

NOTHING = "nothing holds it back"
ASK_THE_KUBELET = "`kubectl describe pod` shows why (image, volumes, init containers)"
QUEUES = 3  # that are named
NAMESPACES = 5  # likewise
_OF_PLACED_PODS = ("not started", "not ready")  # kinds of trouble


def row(title: str, text: str) -> str:
    """Return a line of `explain` with `title` in its first column."""
    return f"{title:<6} {text}"


def number(count: int, one: str) -> str:
    """Return a count with its noun, such as `1 pod` or `2,000 pods`."""
    return f"{count:,} {one}" if count == 1 else f"{count:,} {one}s"


def listed(names: Sequence[str], most: int) -> str:
    """Join the first `most` names with commas, and say how many more there are."""
    return ", ".join(names[:most]) + (f" and {len(names) - most:,} more" if len(names) > most else "")


def counted(pods: Sequence[tuple[str, int]], most: int = sys.maxsize) -> str:
    """Join the names of nodes or jobs, each with its number of pods, such as `n-0 (8), n-1 (4)`."""
    return listed([f"{name} ({count:,})" for name, count in pods], most)


def outside(answer: dict[str, Any], wide: bool) -> list[str]:
    """Return a sentence for each resource, such as GPUs, that is in use by pods which belong to no queue.

    The sentence lists the pods' namespaces: all of them with `wide`, and otherwise the first few.
    """
    held: dict[str, list[str]] = {}
    for each in answer.get("outside", ()):
        where = each["namespace"] or "namespaces that you may not see"
        held.setdefault(each["resource"], []).append(f"{each['used']} in {where} ({number(each['pods'], 'pod')})")
    return [
        f"{resource} outside any queue: {listed(parts, len(parts) if wide else NAMESPACES)}"
        for resource, parts in held.items()
    ]


def outside_rows(answer: dict[str, Any], wide: bool) -> list[str]:
    """Return a `note` line of `explain` for each resource that is in use by pods which belong to no queue."""
    return [row("note", text) for text in outside(answer, wide)]


def sentence(why: dict[str, str] | None) -> str:
    """Return the sentence of a job's reason for waiting, or a default if there is no reason."""
    return NOTHING if why is None else why["sentence"]


def reason(why: dict[str, str] | None, nodes: dict[str, Any] | None) -> list[str]:
    """Return the `why` lines of `explain`: the reason, then why the nodes reject the pod, then the plugins' remarks."""
    before, mark, on_nodes = sentence(why).partition(" nodes: ")
    texts = [f"{before} nodes", on_nodes] if mark else [before]
    if why is not None and nodes is not None:
        texts += nodes["remarks"]
    return [row("" if number else "why", text) for number, text in enumerate(texts)]


def trouble(group: dict[str, Any]) -> list[str]:
    """Return the lines about a job's problem that is unrelated to scheduling, such as a failed pod.

    Further lines say why the job's other pods wait.
    """
    if not (found := group.get("trouble")):
        return []
    lines = [row("why", found["sentence"])]
    if found["pod"]:
        lines.append(row("", f"see `kubectl describe pod {found['pod']} -n {group['name'].partition('/')[0]}`"))
    is_other = group["why"] and not found["sentence"].startswith(group["why"]["sentence"])
    others = reason(group["why"], group["nodes"]) if is_other else []
    if others and found["stage"] in _OF_PLACED_PODS:  # they are not why the others wait
        return [*others, row("also", found["sentence"]), *lines[1:]]
    return lines + others


def not_started(group: dict[str, Any]) -> list[str]:
    """Return the `why` line for a gang whose pods are bound but not running yet, or else no line."""
    bound = group["gang"]["statuses"].get("bound", 0)
    if group["why"] is not None or not bound:
        return []
    return [row("why", f"scheduled, but {number(bound, 'pod')} not started by the kubelet yet; {ASK_THE_KUBELET}")]


def warnings(group: dict[str, Any]) -> list[str]:
    """A line for each warning about a job."""
    return [row("warn", text) for text in group.get("warnings", ())]


def ahead(found: dict[str, Any] | None) -> list[str]:
    """Return the `ahead` lines for a waiting job: which jobs and queues come first, and which jobs overtook it."""
    if found is None:
        return []
    first = (
        f"{found['waiting']:,} in this queue, first {found['first']}" if found["waiting"] else "nothing in this queue"
    )
    lines = [row("ahead", first)]
    if found["queues"]:
        lines.append(row("", f"queues whose turn comes first: {counted(found['queues'], QUEUES)}"))
    if found["passed"]:
        more = f" and {found['passed'] - 1:,} more" if found["passed"] > 1 else ""
        lines.append(row("", f"passed by {found['last']}{more}: younger, but running"))
    return lines


def helps(found: dict[str, Any] | None, wide: bool) -> list[str]:
    """Return a line for each change that would let a job start, with the pods that would be evicted.

    With `wide`, the line also names the nodes that the job would get.
    """
    if found is None:
        return []
    changes = [f"{each['change']}{_leads_to(each, wide)}" for each in found["found"]]
    if found["untried"] and not found.get("running"):
        changes.append(f"{number(found['untried'], 'possible change')} took too long to try")
    return [row("" if index else "helps", change) for index, change in enumerate(changes)]


def _leads_to(helped: dict[str, Any], wide: bool) -> str:
    victims = [f"{number(pods, 'pod')} of {job}" for job, pods in helped.get("evicts") or []]
    left = f"; the scheduler would then evict {listed(victims, len(victims) if wide else 3)}" if victims else ""
    return f": on {counted(helped['nodes'])}{left}" if wide else left


def gang(held: dict[str, Any]) -> str:
    """Return the `gang` line: how many pods are created and how many are placed.

    If there are too few, the line also says how many are needed.
    """
    failed, succeeded = (held["statuses"].get(status, 0) for status in ("failed", "succeeded"))
    placed = held["placed"] - succeeded
    text = f"{number(held['created'] + failed, 'pod')} created, {placed:,} placed"
    text += f", needs {held['needs']:,}" if placed < held["needs"] else ""
    text += f", {succeeded:,} succeeded" if succeeded else ""
    text += f", {failed:,} failed" if failed else ""
    return row("gang", text + "".join(f", {held[key]:,} {key}" for key in ("gated", "invalid") if held.get(key)))


def queue(name: str, usage: dict[str, Any] | None) -> list[str]:
    """Return the lines about a queue's usage, share and limit of each resource, and about its past use."""
    if usage is None:
        return []
    lines = [
        row("queue", f"{name}  weight {usage['weight']}"),
        *(row("", _amount(each)) for each in usage["resources"]),
    ]
    for each in usage.get("history", ()):
        half_life = f"half-life {each['halfLifeSeconds'] / 3600:.3g}h"
        lines.append(row("past", f"{each['resource']} {each['average']} on average ({half_life})"))
        lines += [row("", f"namespace {namespace}: {average}") for namespace, average in each["namespaces"]]
    return lines


def _amount(each: dict[str, str]) -> str:
    limits = ", ".join(f"{key} {each[key]}" for key in ("deserved", "limit") if key in each)
    return f"{each['resource']} {each['used']} used" + (f" ({limits})" if limits else "")
