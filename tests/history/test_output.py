"""The history keeps the last lines of the pods of `submit`, and where their job keeps all of its output."""

import asyncio
import json
import time

import pytest

from tests.history.gpus import GpuWorld, with_gpus
from tests.support.history.served import sample, served
from vcsched.daemon.http.history import HistoryProxy
from vcsched.daemon.http.server import Asked
from vcsched.kube import keys

pytestmark = pytest.mark.slow
PLACE = '{"formatVersion":1,"claims":{"/data":"data"}}'
SUBMITTED = {keys.JUDGE_FAILURES: "true", keys.KEPT_OUTPUT: PLACE}


@pytest.fixture
def world(engine, monkeypatch):
    return GpuWorld(engine, monkeypatch)


def end(world, own, code, message="", **fields):
    ended = {"exitCode": code, "reason": "Error", "message": message}
    world.set_status(
        own, phase="Failed", containerStatuses=[{"name": "main", "state": {"terminated": ended}}], **fields
    )


@pytest.mark.parametrize("is_submitted", [True, False])
def test_they_outlast_the_job_and_only_those_of_submit_are_stored(world, is_submitted):
    job, own = world.start(given=with_gpus(annotations=SUBMITTED if is_submitted else {}))
    end(world, own, 143, "step 41\nstep\0 42\n")
    world.delete(own, job)
    world.restart_history()

    found = world.ask("output", namespace="default", name="train")

    assert found.kept_output == PLACE * is_submitted
    assert [each.last_lines for each in found.runs] == ["step 41\nstep 42\n"] * is_submitted
    assert "step" not in str(world.ask("job", namespace="default", name="train"))


def test_a_run_that_asks_for_another_is_no_failure(world):
    _, own = world.start(given=with_gpus(annotations=SUBMITTED))
    world.now += 60
    end(world, own, 199)
    world.set_status(own, conditions=[{"type": keys.OWN_FAILURE, "status": "False", "reason": "Requeued"}])

    timeline = world.ask("job", namespace="default", name="train")

    assert [each.what for each in timeline.entries if each.what != "waiting"] == ["submitted", "started", "requeued"]
    assert timeline.job.state == "Pending"


@pytest.mark.parametrize(
    ("logs", "query", "status"),
    [("vision", {"namespace": "vision", "name": "oom"}, 200), ("speech", {"namespace": "vision", "name": "oom"}, 403)],
)
def test_only_a_caller_who_may_read_the_namespaces_logs_gets_them(tmp_path, logs, query, status):
    async def lists_all(*_):
        return None

    async def reads_logs(_, namespaces):
        return {logs} & set(namespaces)

    def get(**query):
        route = HistoryProxy(url, "", lists_all, with_logs=reads_logs).routes()["/history/output"]
        return asyncio.run(route(Asked(query, is_local=False, token="token")))

    with served(tmp_path, sample(time.time())) as url:
        uid = json.loads(get(namespace=logs, name="oom" if logs == "vision" else "urgent").body)["uid"]

        assert get(**query).status == status
        assert (get(uid=uid).status, get(uid=uid, namespace="other").status) == (403, 403)
