"""What all controllers stand on: stores whose sources overtake each other, the work queue, and the flags."""

import asyncio
import contextlib
import json

import pytest
from click.testing import CliRunner

from tests.controllers.raw_pods import raw_pod, version
from vcsched.cli.controllers import controllers
from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.pods import Pods
from vcsched.controllers.settings import CONTROLLERS, enabled_controllers
from vcsched.controllers.store import Index, Store
from vcsched.controllers.watches import StoreWatch
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube.http.errors import ApiError


def test_a_store_never_goes_back_in_time():
    store = Store()
    by_color = Index(store, lambda obj: obj.get("color", ""))
    for obj in (version(1, color="red"), version(3, color="blue"), version(2, color="red")):
        store.put(obj)
    assert (by_color.get("red"), len(by_color.get("blue"))) == ([], 1)

    store.remove(version(3))
    store.put(version(4))
    assert store.objects == {}
    store.put(version(6, "new"))
    store.remove(version(5))
    assert store.get("n/x") == version(6, "new")


@pytest.mark.parametrize(
    ("message", "kept"), [('jobs.batch.volcano.sh "x" not found', False), ("404 page not found", True)]
)
def test_a_404_of_a_starting_api_server_is_no_deletion(message, kept):
    class Client:
        async def get(self, path):
            raise ApiError(404, "NotFound", message)

    cluster = Cluster(Client())
    store = cluster.stores[kinds.JOB] = Store()
    store.put(version(1))
    with pytest.raises(ApiError) if kept else contextlib.nullcontext():
        asyncio.run(cluster.get(kinds.JOB, "n/x"))

    assert bool(store.objects) == kept


@pytest.mark.parametrize(("status", "evicts"), [(403, True), (404, True), (503, False)])
def test_pods_are_evicted_without_the_right_to_read_a_pause_but_not_while_it_is_unknown(status, evicts):
    deleted = []

    class Client:
        async def get(self, path):
            raise ApiError(status, "", "no Queue root")

        async def delete(self, path, *_):
            deleted.append(path)
            return b'{"kind": "Status"}'

    with contextlib.suppress(ApiError):
        asyncio.run(Cluster(Client()).evict([version(1)]))

    assert deleted == [kinds.POD.path("n", "x")] * evicts


def test_an_object_that_we_created_during_a_list_outlives_that_list():
    cluster = Cluster(None)
    store = cluster.stores[kinds.JOB] = Store()
    store.put(version(1))
    StoreWatch(cluster, kinds.JOB).only([])

    assert store.get("n/x") == version(1)


@pytest.fixture
def watch():
    pods, departed = Pods(), []
    pods.on_change = lambda _, pod: departed.extend([pod] if pod else [])
    return pods, departed


def test_a_late_reply_does_not_bring_back_a_deleted_pod_whose_last_state_counts(watch):
    pods, departed = watch
    ends = [{"name": name, "state": {"terminated": {"exitCode": code}}} for name, code in (("a", 1), ("z", 137))]
    pods.upsert(raw_pod(1))
    pods.remove(raw_pod(2, phase="Failed", containerStatuses=ends))
    pods.created(raw_pod(1))

    assert (pods.of("n/j"), [(pod.phase, pod.exit_code) for pod in departed]) == ({}, [("Failed", 137)])


@pytest.mark.parametrize(
    ("states", "interrupted"),
    [
        ([("Running", 30), ("Failed", 30), ("Failed", 0)], True),
        ([("Running", 0), ("Failed", 0)], True),  # a forced deletion
        ([("Failed", 30), ("Failed", 0)], True),  # first seen after a restart
        ([("Running", None), ("Failed", None), ("Failed", 0)], False),
    ],
)
def test_a_pod_is_interrupted_if_its_deletion_began_before_it_failed(watch, states, interrupted):
    pods, departed = watch
    for number, (phase, grace) in enumerate(states, 1):
        pod = json.loads(raw_pod(number, phase=phase))
        if grace is not None:
            pod["metadata"] |= {"deletionTimestamp": "2026-01-01T00:00:00Z", "deletionGracePeriodSeconds": grace}
        (pods.remove if number == len(states) else pods.upsert)(json.dumps(pod).encode())

    assert [pod.interrupted for pod in departed] == [interrupted]


@pytest.mark.parametrize("status", ["True", "False"])
def test_a_pod_is_disrupted_if_its_condition_says_so(watch, status):
    pods, _ = watch
    conditions = [{"type": "Initialized", "status": "True"}, {"type": "DisruptionTarget", "status": status}]
    pods.upsert(raw_pod(1, phase="Failed", conditions=conditions))

    assert pods.of("n/j")["j-w-0"].disrupted == (status == "True")


@pytest.mark.parametrize(("watched", "evictions"), [(True, 1), (False, 0)])
def test_a_pod_that_may_be_newer_than_a_list_is_not_evicted_by_it(watch, watched, evictions):
    pods, departed = watch
    pods.created(raw_pod(1))
    if watched:
        pods.upsert(raw_pod(1))
    pods.only([])

    assert len(departed) == evictions


def test_a_broken_key_is_retried_and_stops_no_other():
    calls = []

    async def scenario():
        done = asyncio.Event()

        async def reconcile(key):
            calls.append(key)
            if key == "broken" and calls.count(key) < 3:
                raise KeyError(key)
            if key == "broken":
                done.set()

        work = WorkQueue("test", reconcile)
        for key in ("broken", "good", "good"):
            work.add(key)
        running = asyncio.create_task(work.run(1))
        await done.wait()
        running.cancel()

    asyncio.run(scenario())
    assert calls == ["broken", "good", "broken", "broken"]


def test_namespaces_take_turns():
    async def scenario():
        calls = asyncio.Queue()
        work = WorkQueue("test", calls.put)
        for key in ("a/1", "a/2", "a/3", "b/1", "b/2"):
            work.add(key)
        running = asyncio.create_task(work.run(1))
        order = [await calls.get() for _ in range(5)]
        running.cancel()
        return order

    assert asyncio.run(scenario()) == ["a/1", "b/1", "a/2", "b/2", "a/3"]


def test_long_reconciliations_in_two_namespaces_leave_a_worker_for_a_third():
    sweeps = {f"{namespace}/{number}" for namespace in "ab" for number in range(20)}

    async def scenario():
        done, has_begun, may_end = asyncio.Queue(), asyncio.Event(), asyncio.Event()

        async def reconcile(key):
            has_begun.set()
            if key in sweeps:
                await may_end.wait()
            await done.put(key)

        work = WorkQueue("test", reconcile)
        for key in sweeps:
            work.add(key)
        running = asyncio.create_task(work.run(16))
        await has_begun.wait()
        work.add("c/small")
        assert await done.get() == "c/small"
        may_end.set()
        assert {await done.get() for _ in sweeps} == sweeps
        running.cancel()

    asyncio.run(scenario())


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("*,-sharding-controller", set(CONTROLLERS)),
        ("-pg-controller", set(CONTROLLERS) - {"podgroup"}),
        ("+job-controller, queue", {"job", "queue"}),
    ],
)
def test_controllers_are_switched_by_name(text, expected):
    assert enabled_controllers(text) == expected


@pytest.mark.parametrize(
    ("flag", "said"),
    [
        ("--controllers=jobs", "Did you mean job?"),
        ("--controllers=", "enables no controller"),
        ("--disable-job-plugins=shh", "no job plugin 'shh'"),
        ("--healthz-address=11251", "HOST:PORT"),
        ("--webhook-address=127.0.0.1:8443", "needs --tls-cert-file"),
    ],
)
def test_a_wrong_flag_is_explained(flag, said):
    result = CliRunner().invoke(controllers, [flag])
    assert (result.exit_code, said in result.output) == (2, True)
