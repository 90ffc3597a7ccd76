"""The controllers alone, against an API server that misbehaves."""

from contextlib import closing

import pytest

from tests.support.controller_objects import job, obj, queue
from tests.support.e2e.api import Api
from tests.support.e2e.controllers import Controllers, wait
from tests.system.e2e.controllers.user import User
from vcsched.controllers import kinds

pytestmark = pytest.mark.slow


def test_the_controllers_outlast_failing_watches_and_catch_up(server, kubeconfig, tmp_path):
    with closing(Api(kubeconfig)) as api, closing(Controllers(kubeconfig, tmp_path / "log")) as controllers:
        user = User(api, "n")
        user.create(queue("q"))
        user.create(obj(kinds.POD_GROUP, "g", {"queue": "q"}))
        controllers.start()
        wait(lambda: user.field(kinds.QUEUE, "q", "status", "pending"), 1)
        for resource, code in ((kinds.POD_GROUP, 404), (kinds.JOB, 504)):
            refused = server.fault(verb="watch", resource=resource.full_name, code=code, count=None)
            server.fault(verb="watch", resource=resource.full_name, action="cut")
            wait(lambda refused=refused: refused.hits)

        user.delete(kinds.POD_GROUP, "g")  # only new lists show these two
        user.create(job())

        wait(lambda: user.field(kinds.QUEUE, "q", "status", "pending") is None)
        user.until("Pending")
        assert controllers.process.poll() is None
