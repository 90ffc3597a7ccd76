"""What users are told about shared devices: why a pod gets no card, and the use of a node's cards."""

from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from vcsched.model.node import Node
    from vcsched.model.rules.sharing.cards import Card, Request, Use
    from vcsched.model.task import Task
    from vcsched.resources.shared_gpus.ledger import SharedDevices


class CardUse(NamedTuple):
    """One card of a node, with its use."""

    kind: str
    id: str
    card: Card
    use: Use


def cards_of(shared: SharedDevices, node: Node) -> list[CardUse]:
    """Return the cards of a node with their usage. Call it only between sessions."""
    return [
        CardUse(board.kind.name, *each)
        for pool, (board, uses) in zip(shared.pools.get(node.name, ()), shared.state_of(node), strict=True)
        for each in zip(pool.ids, board.cards, uses, strict=True)
    ]


def about_cards(shared: SharedDevices, task: Task, nodes: list[Node]) -> str:
    """Return a text that says, for each card request of a pod, how many cards match and the most free memory on one."""
    need = shared.need(task.form)
    if need is None or not need.requests:
        return ""
    cards = [each for node in nodes for each in cards_of(shared, node)]
    told = [_about(shared, request, [each for each in cards if each.kind == request.kind]) for request in need.requests]
    flawed = next((node for node in nodes if shared.flaws(node)), None)
    return "; ".join(told if flawed is None else [*told, f"node {flawed.name}: {shared.flaws(flawed)[0]}"])


def _about(shared: SharedDevices, request: Request, cards: list[CardUse]) -> str:
    kind = shared.chooser.kinds[request.kind]
    if not cards:
        return f"no node has registered a {kind.name} device"
    matching = [each for each in cards if kind.accepts(each.card, request) and request.allows_id(each.id)]
    if not matching:
        selectors = {
            "type": request.models,
            "type other than": request.not_models,
            "UUID": sorted(request.ids),
            "UUID other than": sorted(request.not_ids),
            "mode": [request.mode] if request.mode else [],
        }
        named = "".join([f" and has {name} {','.join(values)[:200]}" for name, values in selectors.items() if values])
        models = ", ".join(sorted({each.card.model for each in cards if each.card.model})[:5])
        return f"none of {len(cards)} {kind.name} cards is healthy{named}" + (f" (types: {models})" if models else "")
    open_cards = [each for each in matching if each.use.containers < each.card.slots]
    free = max([each.card.memory - each.use.memory for each in open_cards], default=0)
    unused = sum(not each.use.containers for each in matching)
    counted = f"{len(matching)} of {len(cards)} {kind.name} cards match, {unused} of them unused"
    return f"{counted}; the most free {kind.memory_noun} on one is {max(0, free)}"
