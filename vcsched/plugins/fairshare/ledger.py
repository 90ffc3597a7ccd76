"""Records resource usage over time: an amount times the seconds it was held, with exponential decay (spec 11 D).

While an amount stays constant, the decayed usage at any later time follows from an exact formula. So an account is
updated only when its amount changes.
"""

import math

WHOLE_QUEUE = ""
"""The tenant name that stands for all namespaces of a queue together."""

_NEGLIGIBLE = 0.01

Key = tuple[str, str, str]
"""Queue, tenant and resource. A tenant is a namespace, or `namespace/user`."""


def is_user(tenant: str) -> bool:
    """Return whether a tenant name stands for a user (`namespace/user`) rather than for a whole namespace."""
    return "/" in tenant


class Account:
    """The decayed usage of one resource.

    `used` is in amount-seconds as of the unix time `at`, and `amount` has been held since then.
    """

    __slots__ = ("amount", "at", "used")

    def __init__(self, at: float) -> None:
        self.used = self.amount = 0.0
        self.at = at


class UsageLedger:
    """The history of resource usage, with exponential decay.

    `accounts[queue][tenant][resource]` has the usage of each tenant, which is a namespace or a user.
    `capacity[resource]` has the usage that the whole cluster would add up to if it were always full.
    """

    def __init__(self, half_life_s: float, now: float) -> None:
        self.half_life_s = half_life_s
        self.began = now
        self.accounts: dict[str, dict[str, dict[str, Account]]] = {}
        self.capacity: dict[str, Account] = {}
        self.version = 0  # counts changes other than by time

    @property
    def horizon_s(self) -> float:
        """The decayed usage, in seconds, that results from holding an amount of 1 for ever.

        Divide a usage by this value to get the average amount held.
        """
        return self.half_life_s / math.log(2)

    def integral(self, amount: float, seconds: float) -> float:
        """Return the decayed usage that results from holding an amount for some seconds."""
        return amount * -math.expm1(-max(seconds, 0.0) / self.horizon_s) * self.horizon_s

    def value(self, account: Account | None, now: float) -> float:
        """Return an account's decayed usage at the time `now`. If the clock was set back, no time counts as elapsed."""
        if account is None:
            return 0.0
        elapsed = max(now - account.at, 0.0)
        return account.used * math.exp(-elapsed / self.horizon_s) + self.integral(account.amount, elapsed)

    def used(self, key: Key, now: float) -> float:
        queue, namespace, resource = key
        return self.value(self.accounts.get(queue, {}).get(namespace, {}).get(resource), now)

    def fraction(self, key: Key, now: float) -> float:
        """Return the fraction of the cluster that an account has used recently, from 0 to 1."""
        capacity = self.value(self.capacity.get(key[2]), now)
        return min(self.used(key, now) / capacity, 1.0) if capacity > 0 else 0.0

    def hold(self, key: Key, more: float, now: float) -> None:
        """Add `more`, which may be negative, to the amount that the account `key` holds from now on.

        For a namespace, the account of the whole queue changes too.
        """
        for account in self._settled(key, now):
            account.amount += more

    def add(self, key: Key, used: float, at: float, now: float) -> None:
        """Add usage that was counted at the earlier time `at`, decayed until `now`."""
        for account in self._settled(key, now):
            account.used += used * math.exp(-max(now - at, 0.0) / self.horizon_s)

    def set_capacity(self, resource: str, total: float, now: float) -> None:
        """Record the cluster's current total of a resource.

        The first total is assumed to have lasted for ever. Otherwise, just after the start, a few minutes of usage
        would make up as large a fraction of the cluster as hours of usage do later.
        """
        account = self.capacity.get(resource)
        if account is None and total > 0:
            account = self.capacity[resource] = Account(now)
            account.used = total * self.horizon_s
        if account is not None and account.amount != total:
            account.used, account.at, account.amount = self.value(account, now), now, total

    def restart(self, half_life_s: float, now: float) -> None:
        """Continue after a configuration reload, which may have changed the half-life.

        Past usage is kept. The amounts that are currently held are reset to 0, so the caller must count them again.
        """
        for _, account in self.entries():
            account.used, account.at, account.amount = self.value(account, now), now, 0.0
        if half_life_s != self.half_life_s:
            self.half_life_s, self.capacity = half_life_s, {}

    def prune(self, now: float) -> None:
        """Drop the accounts that hold nothing, and whose past usage has decayed to almost 0."""
        for (queue, namespace, resource), account in self.entries():
            if not account.amount and self.value(account, now) < _NEGLIGIBLE:
                of_queue = self.accounts[queue]
                del of_queue[namespace][resource]
                if not of_queue[namespace]:
                    del of_queue[namespace]
                if not of_queue:
                    del self.accounts[queue]

    def entries(self) -> list[tuple[Key, Account]]:
        """Return all accounts with their keys."""
        return [
            ((queue, namespace, resource), account)
            for queue, namespaces in self.accounts.items()
            for namespace, accounts in namespaces.items()
            for resource, account in accounts.items()
        ]

    def _settled(self, key: Key, now: float) -> list[Account]:
        queue, namespace, resource = key
        self.version += 1
        of_queue = self.accounts.setdefault(queue, {})
        names = [namespace] if is_user(namespace) else [namespace, WHOLE_QUEUE]
        accounts = [of_queue.setdefault(name, {}).setdefault(resource, Account(now)) for name in names]
        for account in accounts:
            account.used, account.at = self.value(account, now), now
        return accounts
