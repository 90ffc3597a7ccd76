"""Plugins that weigh nodes by name, and one that has the last word between the best."""

import pytest

from tests.support.custom_plugins import with_plugin
from tests.support.harness import SessionWorld
from vcsched.framework.plugin import Plugin
from vcsched.framework.session import Session
from vcsched.model.node import Node
from vcsched.model.task import Task


class Mapped(Plugin):
    """Gives nodes their number, and turns that round where it is told to."""

    name = "mapped"

    def open(self, ssn: Session) -> None:
        ssn.node_map.add(self, lambda task, node: 1_000_000 * int(node.name[-1]))
        ssn.node_reduce.add(self, self.reduce)

    def reduce(self, task: Task, scores: dict[str, float]) -> None:
        if task.name.startswith("last"):
            scores.update({name: -score for name, score in scores.items()})


class Choosy(Plugin):
    """Takes the last of the best nodes."""

    name = "choosy"

    def open(self, ssn: Session) -> None:
        ssn.best_node.add(self, lambda task, by_score: max(by_score[max(by_score)], key=self.number))

    def number(self, node: Node) -> str:
        return node.name


@pytest.mark.parametrize(
    ("kind", "job", "node"), [(Mapped, "first", "n-2"), (Mapped, "last", "n-0"), (Choosy, "any", "n-2")]
)
def test_the_node_is_the_one_that_the_plugin_prefers(
    world: SessionWorld, kind: type[Plugin], job: str, node: str
) -> None:
    world.nodes(3, cpu=2)
    world.gang(job, pods=1, cpu=1)
    with_plugin(world, kind)

    world.session()

    [task] = world.cache.cluster_state.jobs[f"default/{job}"].tasks.values()
    assert task.node is not None
    assert task.node.name == node
