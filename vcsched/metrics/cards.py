"""Metrics of vGPU cards, which the deviceshare plugin writes (spec 07 §8.7)."""

from typing import Any, NamedTuple

from vcsched.metrics.series import PlainSeries


class NodeCards(NamedTuple):
    """The vGPU cards of one node and their use.

    - `ids`, `cards`: the id and the `Card` of each card, in the same order.
    - `pods`: the name of each pod with its `Shares`, which are pairs of a card's id and what the pod holds of that
      card.
    """

    ids: tuple[str, ...]
    cards: tuple[Any, ...]
    pods: list[tuple[str, tuple[Any, ...]]]


class CardMetrics:
    """The metrics of vGPU cards. It stores the latest state of each node, and computes the series when they are
    scraped.
    """

    def __init__(self) -> None:
        self._nodes: dict[str, NodeCards] = {}

    def show(self, node: str, cards: NodeCards | None) -> None:
        """Replace the vGPU series of a node. If `cards` is None, remove them."""
        if cards is None:
            self._nodes.pop(node, None)
        else:
            self._nodes[node] = cards

    def clear(self) -> None:
        """Remove all series."""
        self._nodes = {}

    def text(self) -> str:
        """Return the series in the Prometheus text format. Called in the thread that serves the scrape."""
        nodes = self._nodes.copy()
        if not nodes:
            return ""
        name, labels = "volcano_vgpu_device", ("NodeName", "devID")
        shared = PlainSeries(f"{name}_shared_number", "Containers that share a card", *labels)
        memory = PlainSeries(f"{name}_allocated_memory", "Memory of a card that is given out", *labels)
        cores = PlainSeries(f"{name}_allocated_cores", "Percentage of a card's cores that is given out", *labels)
        limit = PlainSeries(f"{name}_memory_limit", "Memory of a card", *labels)
        of_pod = "allocation_for_a_certain_pod"
        pod_memory = PlainSeries(f"{name}_memory_{of_pod}", "Memory of a card that a pod holds", *labels, "podName")
        pod_cores = PlainSeries(f"{name}_core_{of_pod}", "Cores of a card that a pod holds", *labels, "podName")
        for node, shown in nodes.items():
            of_cards = {card_id: [0, 0, 0] for card_id in shown.ids}
            of_pods: dict[tuple[str, str, str], list[int]] = {}
            for pod, shares in shown.pods:
                for card_id, grant in shares:
                    if card_id in of_cards:
                        for sums in (of_cards[card_id], of_pods.setdefault((node, card_id, pod), [0, 0, 0])):
                            sums[:] = [sums[0] + 1, sums[1] + grant.memory, sums[2] + grant.cores]
            for card_id, card in zip(shown.ids, shown.cards, strict=True):
                for series, value in zip(
                    [shared, memory, cores, limit], [*of_cards[card_id], card.memory], strict=True
                ):
                    series.set((node, card_id), float(value))
            for key, sums in of_pods.items():
                pod_memory.set(key, float(sums[1]))
                pod_cores.set(key, float(sums[2]))
        return "".join([series.text() for series in (shared, memory, cores, limit, pod_memory, pod_cores)])
