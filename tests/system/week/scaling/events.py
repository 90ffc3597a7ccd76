"""An autoscaler's events on pods, with its de-duplication."""

import itertools

from tests.system.week.clock import HOUR, stamp
from tests.system.week.cluster.manifests import api_object


class Recorder:
    """Sends nothing while `is_silent`. A repeated message updates its Event, which expires after an hour."""

    def __init__(self, api, clock, component):
        self.is_silent = False
        self._api, self._clock, self.component = api, clock, component
        self._quiet_until = {}  # by pod UID and reason
        self._events = {}  # by pod UID and message
        self._numbers = itertools.count()

    def admit(self, pod, reason, quiet_s):
        """Return whether a pod may get an event with this reason. If so, it gets no other for `quiet_s`."""
        key = pod["metadata"]["uid"], reason
        if self.is_silent or self._clock.now < self._quiet_until.get(key, 0):
            return False
        self._quiet_until[key] = self._clock.now + quiet_s
        return True

    def send(self, pod, kind, reason, message, ahead_s=0):
        meta, now = pod["metadata"], stamp(self._clock.now + ahead_s)
        if event := self._events.get((meta["uid"], message)):
            change = {"count": event["count"] + 1, "lastTimestamp": now}
            self._api.patch(event, change)
            self._events[meta["uid"], message] = event | change
            return
        event = api_object(
            "v1",
            "Event",
            {"name": f"{meta['name']}.{next(self._numbers):x}", "namespace": meta["namespace"]},
            involvedObject={
                "apiVersion": "v1",
                "kind": "Pod",
                **{key: meta[key] for key in ("namespace", "name", "uid")},
            },
            source={"component": self.component},
            reportingComponent=self.component,
            type=kind,
            reason=reason,
            message=message,
            count=1,
            firstTimestamp=now,
            lastTimestamp=now,
        )
        self._events[meta["uid"], message] = self._api.create(event)

    def expire(self):
        oldest = stamp(self._clock.now - HOUR)
        for key in [key for key, event in self._events.items() if event["lastTimestamp"] < oldest]:
            self._api.delete(self._events.pop(key))
