"""Queues in a tree: who is above whom, and what each may have and deserves at most (spec 05 §9.1-9.3)."""

from tests.support.oracle.model.resources import (
    LARGEST_FLOAT,
    LARGEST_INT,
    Resources,
    maximum,
    minimum_absent_unlimited,
    positive_part,
    total_of,
)

from .queue_shares import QueueAccount, QueueShares, load_job, unlimited_where_unset

ROOT = "root"


class QueueTree(QueueShares):
    """Base of capacity: the accounts of a hierarchy."""

    def open_tree(self) -> bool:
        self.accounts = {queue.name: QueueAccount(queue) for queue in self.session.queues.values()}
        if ROOT not in self.accounts:
            return False
        for account in self.accounts.values():
            if account.name != ROOT and not self._link(account):
                return False
        for job in self.session.jobs.values():
            account = self.accounts[job.queue]
            if account.is_interior:
                return False
            amounts = QueueAccount(account.queue)
            load_job(amounts, job)
            for above in self.upwards(account):
                above.allocated.add(amounts.allocated)
                above.request.add(amounts.request)
                above.inqueue.add(amounts.inqueue)
                above.elastic.add(amounts.elastic)
        self._set_root_limits()
        self._set_limits_below(self.accounts[ROOT])
        return True

    def _link(self, account: QueueAccount) -> bool:
        """Find the ancestors; False if the chain does not end at the root."""
        chain: list[str] = []
        parent = account.queue.parent or ROOT
        while parent in self.accounts and parent != ROOT and parent not in chain:
            chain.append(parent)
            parent = self.accounts[parent].queue.parent or ROOT
        if parent != ROOT:
            return False
        account.ancestors = [ROOT, *reversed(chain)]
        self.accounts[account.ancestors[-1]].children.append(account.name)
        return True

    def _set_root_limits(self) -> None:
        root = self.accounts[ROOT]
        if root.queue.capability is None or root.queue.capability.is_empty():
            scalars = dict.fromkeys(self.session.total.scalars or {}, LARGEST_INT)
            root.capability = Resources(LARGEST_FLOAT, LARGEST_FLOAT, scalars)
        root.real_capability = root.capability or Resources()

    def _set_limits_below(self, parent: QueueAccount) -> None:
        children = [self.accounts[name] for name in parent.children]
        limit = parent.capability or Resources()
        for child in children:
            child.deserved = maximum(child.queue.deserved, child.guarantee)
            own = child.queue.capability if child.queue.capability is not None else Resources()
            own = unlimited_where_unset(own, limit.cpu, limit.memory)
            for name, amount in (limit.scalars or {}).items():
                if name not in (own.scalars or {}):
                    own.set(name, amount)
            child.capability = own
        guaranteed = total_of(child.guarantee for child in children)
        if parent.name == ROOT:
            parent.guarantee, parent.deserved = guaranteed, total_of(child.deserved for child in children)
        for child in children:
            room = positive_part(parent.real_capability, guaranteed).add(child.guarantee)
            child.real_capability = minimum_absent_unlimited(room, child.capability or Resources())
            self._set_limits_below(child)


def common_depth(left: QueueAccount, right: QueueAccount) -> int:
    """How many ancestors, from the root, two queues share."""
    depth = 0
    while depth < min(len(left.ancestors), len(right.ancestors)) and left.ancestors[depth] == right.ancestors[depth]:
        depth += 1
    return depth
