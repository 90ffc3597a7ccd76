"""Formats `vcsched explain node`: whether the node takes pods, what is free, and which jobs run there."""

from typing import Any

from vcsched.client.explain import words


def lines(answer: dict[str, Any], wide: bool = False) -> list[str]:
    """Return the answer about a node as lines of text."""
    outage = answer.get("outage", "")
    against = [outage] if outage in ("not ready", "set aside") else []
    against += [f"maintenance {answer['maintenance']}"] if answer.get("maintenance") else []
    against += ["cordoned"] if answer["cordoned"] else []
    against += [f"taint {taint}" for taint in answer["taints"]]
    against += ["the API server refuses binds to it"] if answer["refusesBinds"] else []
    against += [f"held for {key}" for key in answer["keptFor"]]
    takes = "no pod" if outage in ("set aside", "in maintenance") else "not every pod"
    shown = [answer["node"], words.row("takes", f"{takes}: {' · '.join(against)}" if against else "any pod that fits")]
    shown += [words.row("" if number else "health", note) for number, note in enumerate(answer.get("health", ()))]
    label = "unused" if outage else "free"
    for number, each in enumerate(answer["resources"]):
        shown.append(words.row("" if number else label, f"{each['resource']} {each['free']} of {each['of']}"))
    for number, card in enumerate(answer.get("cards", ())):
        use = "{containers} containers, memory {memoryUsed} of {memory}, cores {coresUsed} of {cores}".format(**card)
        shown.append(
            words.row("" if number else "cards", f"{card['id']}: {use}{'' if card['healthy'] else ', unhealthy'}")
        )
    shown += [words.row("problem", problem) for problem in answer.get("cardProblems", ())]
    shown += words.outside_rows(answer, wide)
    listed = ", ".join(f"{each['job']} ({each['pods']})" for each in answer["jobs"])
    return [*shown, words.row("pods", f"{answer['pods']:,}" + (f": {listed}" if listed else ""))]
