"""Packing: the pods of a gang fill as few of the narrowest domains as possible, in the order of their ranks."""

from itertools import groupby
from typing import TYPE_CHECKING

from vcsched.model.topology.ranks import Rank, rank_of

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.framework.statement import PlannedOp, Statement
    from vcsched.model.form import Shape
    from vcsched.model.task import Task
    from vcsched.model.topology.tree import Domain, DomainTree
    from vcsched.search.rules import Ask, Choice


def fill_order(domain: Domain, slots: FloatArray, pods: float, used: FloatArray | None) -> list[Domain]:
    """Return the narrowest domains inside `domain` that `pods` pods of a gang should fill, in filling order.

    - `slots`: how many more pods fit each domain.
    - `used`: how many of the gang's pods are already in each domain, or None.

    At each tier, the child domains that the gang already uses are filled first. If some other child has room for all
    remaining pods, the smallest such child is next. Otherwise the largest child is filled, and the rule is applied
    again.
    """
    order: list[Domain] = []
    stack = [(domain, pods)]
    while stack:
        parent, left = stack.pop()
        if not parent.children:
            order.append(parent)
            continue
        free = {child: float(slots[child.index]) for child in parent.children if slots[child.index] >= 1}
        by_size = sorted(free, key=lambda child: (used is None or not used[child.index], -free[child]))
        taken: list[tuple[Domain, float]] = []
        for number, child in enumerate(by_size):
            if left <= 0:
                break
            best = child
            if free[child] >= left and (used is None or not used[child.index]):
                best = min([each for each in by_size[number:] if free[each] >= left], key=free.__getitem__)
            taken.append((best, min(left, free[best])))
            left -= free[best]
        stack.extend(reversed(taken))
    return order


class Packer:
    """Chooses nodes for a gang's pods by filling the domains in `order` one after another.

    With `needs_idle`, a node counts only if its idle resources fit the pod now.
    """

    def __init__(self, ssn: Session, order: list[Domain], *, needs_idle: bool) -> None:
        self._ssn, self._order, self._needs_idle = ssn, order, needs_idle
        self._at: dict[Shape, int] = {}

    def choose(self, ask: Ask) -> Choice | None:
        """Return the best node of the first domain that takes the task, or None."""
        at = self._at.get(ask.shape, 0)
        while at < len(self._order):
            choice = self._ssn.search.choose(ask, self._order[at].rows)
            if choice is not None and (choice.idle or not self._needs_idle):
                return choice
            at = self._at[ask.shape] = at + 1
        return None


def by_rank(task: Task) -> tuple[str, Rank]:
    """Return the sort key of a pod: its role, and its rank in the role."""
    return task.role, rank_of(task.pod.metadata) or (0, 0)


def order_by_rank(statement: Statement, tree: DomainTree) -> None:
    """Swap nodes between the equal pods of a statement, so that pods with consecutive ranks are in the same or adjacent
    domains.

    Such pods exchange the most data, for example in a ring all-reduce (docs/scheduling/placement.md#ranks). A pod keeps
    its nominated node.
    """
    ops = statement.ops
    equal: dict[tuple[Shape, str], list[int]] = {}
    for number, op in enumerate(ops):
        if not op.task.nominated:
            equal.setdefault((op.task.shape, op.kind), []).append(number)
    moves: dict[int, int] = {}  # operation -> the operation whose node it takes
    for numbers in equal.values():
        numbers.sort(key=lambda number: by_rank(ops[number].task))
        if not _is_in_order([ops[number].node.row for number in numbers], tree):
            by_node = sorted(numbers, key=lambda number: int(tree.position[ops[number].node.row]))
            moves.update(zip(numbers, by_node, strict=True))
    if not moves:
        return
    plan = statement.plan()
    exchanged: list[PlannedOp] = [
        op._replace(node=plan[moves.get(number, number)].node, decisions=()) for number, op in enumerate(plan)
    ]
    if statement.replay(tuple(exchanged)):
        statement.replay(plan)


def _is_in_order(rows: list[int], tree: DomainTree) -> bool:
    """Return whether pods on these node `rows`, listed by rank, are already in a good order.

    That is the case if the pods of each node are consecutive, and the nodes follow the order of their domains in the
    tree.
    """
    visited = [row for row, _ in groupby(rows)]
    leaves = tree.leaf[visited].tolist()
    return len(set(visited)) == len(visited) and leaves == sorted(leaves)
