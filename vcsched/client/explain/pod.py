"""Formats `vcsched explain pod`: where the pod runs or why it waits, and the state of its gang and queue."""

from typing import Any

from vcsched.client.explain import words
from vcsched.conf.duration import age


def lines(answer: dict[str, Any], wide: bool = False) -> list[str]:
    """Return the answer about a pod as lines of text.

    With `wide`, each suggested change also names the nodes on which the job would then run.
    """
    _, _, name = answer["pod"].partition("/")
    group = answer["group"]
    head = name
    if group is not None and not group["inCacheOnly"] and group.get("kind") != "Pod":
        head += f"  {group.get('kind', 'PodGroup').lower()} {group['name'].partition('/')[2]}"
    head += f"  priority {answer['priority']}  {answer['status']}"
    if answer["node"]:
        head += f" on {answer['node']}"
    if answer["ageSeconds"] is not None:
        head += f"  age {age(answer['ageSeconds'])}"
    shown = [head]
    if answer["status"] == "Pending":
        shown += words.reason(answer["why"], answer["nodes"])
        if answer["fitsOn"]:
            shown.append(words.row("", f"this pod alone would fit, for example on {answer['fitsOn']}"))
    elif group is not None and (group.get("trouble") or {}).get("pod") == name:
        shown += words.trouble(group)
    elif answer["status"] == "Bound":
        shown.append(words.row("why", f"scheduled, but not started by the kubelet yet; {words.ASK_THE_KUBELET}"))
    for claim in answer.get("claims", ()):
        devices = ", ".join(claim["devices"]) or "not allocated"
        shown.append(words.row("claim", f"{claim['claim']}  class {', '.join(claim['classes']) or '?'}  {devices}"))
    if group is None:
        return [*shown, words.row("", "another scheduler has placed it, and it counts for no queue")]
    if answer["status"] == "Pending":
        shown += words.ahead(group.get("ahead"))
    return [
        *shown,
        words.gang(group["gang"]),
        *words.outside_rows(group, wide),
        *words.warnings(group),
        *words.queue(group["queue"], group["queueUsage"]),
        *words.helps(group.get("helps") if answer["status"] == "Pending" else None, wide),
    ]
