"""`logs` reads the pods that the retry controller has written to."""

import asyncio
import json
import time
from types import SimpleNamespace

import msgspec
import pytest

from tests.support.cli.scripted_logs import (
    RUNS,
    ended,
    run,  # noqa: F401
)
from tests.support.cli.stage import (
    nothing_else,  # noqa: F401
    serve,  # noqa: F401
)
from vcsched.controllers.objects import timestamp
from vcsched.controllers.pod_status import WatchedPod
from vcsched.controllers.retry.controller import RetryController
from vcsched.kube import keys


def judged(annotations, statuses):
    """Return the annotations and the status of a pod that has gone through some statuses under the controller."""
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "t", "uid": "u", "controller": True}
    meta = {"name": "t-0", "namespace": "default", "uid": "0", "ownerReferences": [owner]}
    meta |= {"annotations": annotations, "finalizers": [keys.JOB_TRACKING]}
    conditions, written = [], asyncio.Event()

    async def patch(_, body, __):
        annotations.update(json.loads(body)["metadata"]["annotations"])
        conditions[:] = json.loads(body)["status"]["conditions"]
        written.set()

    async def judge():
        pods, cluster = SimpleNamespace(), SimpleNamespace(client=SimpleNamespace(patch=patch))
        task = asyncio.create_task(RetryController(cluster, pods, SimpleNamespace(workers=1)).run())
        for status in statuses:
            pod = {"metadata": meta, "spec": {"nodeName": "n"}, "status": status | {"conditions": conditions}}
            written.clear()
            pods.on_judged(msgspec.json.decode(json.dumps(pod), type=WatchedPod), True)
            await asyncio.wait_for(written.wait(), 10)
        task.cancel()

    asyncio.run(judge())
    return annotations, statuses[-1] | {"conditions": conditions}


@pytest.mark.parametrize("line", ["logs t", "logs -f t"])
@pytest.mark.parametrize("code", [0, 1])
@pytest.mark.parametrize(
    "earlier", [{}, {keys.INDEX_FAILURES: "1"}, {keys.INDEX_IGNORED_FAILURES: "1"}, {keys.INDEX_IGNORED_FAILURES: "4"}]
)
def test_only_the_log_of_a_replacement_is_said_to_begin_late(run, line, code, earlier):  # noqa: F811
    end = ended(code)
    end["containerStatuses"][0]["state"]["terminated"]["finishedAt"] = timestamp(time.time())
    annotations, status = judged({keys.INDEX_FAILURES: "0"} | earlier, [RUNS, end] if code else [RUNS])
    conditions = [{"type": "Failed" if code else "Complete", "status": "True"}]
    job = {"spec": {"completions": 1}, "status": {"conditions": conditions}, "pods": {"annotations": annotations}}

    done = run(line, (job, status | end))

    assert "[0] from t-0" in done.stdout
    assert ("begins with a later pod" in done.stderr, "Warning" in done.stderr) == (bool(earlier), bool(earlier))
