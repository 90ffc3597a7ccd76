"""Crashes and disrupts the pods of a vcjob."""

import time

from tests.support.e2e.controllers import wait
from vcsched.controllers import kinds
from vcsched.controllers.objects import timestamp
from vcsched.kube import keys


def disrupt(user, name, reason=keys.REASON_PREEMPTION, **status):
    target = {"type": keys.DISRUPTION_TARGET, "status": "True", "reason": reason}
    user.patch(kinds.POD, name, {"status": {"conditions": [target], **status}}, "status")


def crash(user, name):
    state = {"terminated": {"exitCode": 1, "finishedAt": timestamp(time.time())}}
    container = {"name": "main", "image": "busybox", "imageID": "", "state": state, "ready": False, "restartCount": 0}
    user.patch(kinds.POD, name, {"status": {"phase": "Failed", "containerStatuses": [container]}}, "status")


def replaced(user, before, *names):
    wait(lambda: sorted(dict(user.pods().items() - before.items())), sorted(names or before))
