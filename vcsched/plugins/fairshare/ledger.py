"""The ledger of use over time: for each account, the integral of an amount with exponential decay (spec 11 D).

The step for a constant amount is exact for any length of time, so an account is updated only when its amount changes.
"""

import math

WHOLE_QUEUE = ""
"""In the place of a namespace: all namespaces of the queue together."""

_NEGLIGIBLE = 0.01

Key = tuple[str, str, str]
"""Queue, tenant and resource. A tenant is a namespace, or `namespace/user`."""


def is_user(tenant: str) -> bool:
    """Return whether a tenant is a user. Only the accounts of namespaces count for the queue."""
    return "/" in tenant


class Account:
    """`used` is in amount-seconds as of the unix time `at`; `amount` has been held since then."""

    __slots__ = ("amount", "at", "used")

    def __init__(self, at: float) -> None:
        self.used = self.amount = 0.0
        self.at = at


class UsageLedger:
    """`accounts[queue][tenant][resource]`, and the same integral of the cluster's `capacity`."""

    def __init__(self, half_life_s: float, now: float) -> None:
        self.half_life_s = half_life_s
        self.began = now
        self.accounts: dict[str, dict[str, dict[str, Account]]] = {}
        self.capacity: dict[str, Account] = {}
        self.version = 0  # counts changes other than by time

    @property
    def horizon_s(self) -> float:
        """The use that holding one unit for ever adds up to. Use divided by this is an average amount."""
        return self.half_life_s / math.log(2)

    def integral(self, amount: float, seconds: float) -> float:
        """Return the use after holding an amount for some time."""
        return amount * -math.expm1(-max(seconds, 0.0) / self.horizon_s) * self.horizon_s

    def value(self, account: Account | None, now: float) -> float:
        """Return the use of an account now. A clock that was set back stops the time."""
        if account is None:
            return 0.0
        elapsed = max(now - account.at, 0.0)
        return account.used * math.exp(-elapsed / self.horizon_s) + self.integral(account.amount, elapsed)

    def used(self, key: Key, now: float) -> float:
        queue, namespace, resource = key
        return self.value(self.accounts.get(queue, {}).get(namespace, {}).get(resource), now)

    def fraction(self, key: Key, now: float) -> float:
        """Return which part of the cluster an account has used of late, from 0 to 1."""
        capacity = self.value(self.capacity.get(key[2]), now)
        return min(self.used(key, now) / capacity, 1.0) if capacity > 0 else 0.0

    def hold(self, key: Key, more: float, now: float) -> None:
        """Change the amount that a namespace, and with it the queue, holds from now on."""
        for account in self._settled(key, now):
            account.amount += more

    def add(self, key: Key, used: float, at: float, now: float) -> None:
        """Add use that was counted at an earlier time."""
        for account in self._settled(key, now):
            account.used += used * math.exp(-max(now - at, 0.0) / self.horizon_s)

    def set_capacity(self, resource: str, total: float, now: float) -> None:
        """Follow the size of the cluster. It is taken to have had its first size for ever, or the first minutes of a
        ledger would count like hours."""
        account = self.capacity.get(resource)
        if account is None and total > 0:
            account = self.capacity[resource] = Account(now)
            account.used = total * self.horizon_s
        if account is not None and account.amount != total:
            account.used, account.at, account.amount = self.value(account, now), now, total

    def restart(self, half_life_s: float, now: float) -> None:
        """Keep what was used, under a half-life that may be another one. Nothing is held until `hold` says so."""
        for _, account in self.entries():
            account.used, account.at, account.amount = self.value(account, now), now, 0.0
        if half_life_s != self.half_life_s:
            self.half_life_s, self.capacity = half_life_s, {}

    def prune(self, now: float) -> None:
        """Drop the accounts that hold nothing and have decayed."""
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
