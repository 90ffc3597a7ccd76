"""`vcsched wait` for an owner whose own result is not read, with the records of a real history."""

import json
from types import SimpleNamespace
from urllib.parse import parse_qsl, urlsplit

import msgspec
import pytest
from click.testing import CliRunner

from tests.cli.waiting import OFF
from tests.support.cli.stage import (
    nothing_else,  # noqa: F401
    serve,  # noqa: F401
)
from tests.support.history.databases import (
    SQLITE_ONLY,
    engine,  # noqa: F401
    postgres,  # noqa: F401
    url,  # noqa: F401
)
from tests.support.history.world import HistoryWorld
from tests.support.workloads.operators import QUEUE, made, pod, template
from vcsched.cli.main import main
from vcsched.client import Client
from vcsched.client.logs import progress
from vcsched.history.store.query import QueryError
from vcsched.kube import keys
from vcsched.simulator.cluster import kubeconfig
from vcsched.simulator.storage.registry import stamp_of

pytestmark = SQLITE_ONLY

PIPELINE, FLYTE = ("example.com/v1", "Pipeline"), ("flyte.lyft.com/v1alpha1", "FlyteWorkflow")
ARGO = "argoproj.io/v1alpha1", "Workflow"
FORBIDDEN = 403, json.dumps({"message": 'User "ada" cannot get resource "pipelines"'}).encode()
LAYOUTS = [(PIPELINE, "a", "b"), (PIPELINE, "a", "a"), (PIPELINE, "", ""), (FLYTE, "a", "a"), (ARGO, "a", "a")]


@pytest.fixture
def site(engine, serve, tmp_path, monkeypatch):  # noqa: F811
    """The user may read pods, and the owner only if `site.owner` is set."""
    monkeypatch.setattr(progress, "POLL_S", 0.001)
    world = HistoryWorld(engine)
    world.nodes(1, cpu=8)
    world.queue("a")
    world.queue("b")
    site = SimpleNamespace(world=world, owner=None, has_history=True, on_list=lambda: None, config=tmp_path / "config")

    def api(request):
        path = urlsplit(request.path).path
        if path.endswith("/pods"):
            answer = json.dumps({"items": list(world.made.values())}).encode()
            site.on_list()
            return 200, answer
        if path.endswith("/q"):
            return (200, json.dumps(site.owner).encode()) if site.owner else FORBIDDEN
        served = [{"kind": kind, "name": f"{kind.lower()}s"} for each, kind in (PIPELINE, FLYTE) if path.endswith(each)]
        return 200, json.dumps({"resources": served, "groups": [], "items": []}).encode()

    def history(request):
        try:
            answer = world.ask("job", **dict(parse_qsl(urlsplit(request.path).query)))
        except QueryError as error:
            return error.status, str(error).encode()
        return (200, msgspec.json.encode(answer)) if site.has_history else OFF

    site.config.write_text(kubeconfig(serve(api)))
    site.daemon = serve(history)
    return site


def step(site, owner, name, queue, code=None):
    site.world.now += 10
    obj = pod(name, template() | {"metadata": {"annotations": {QUEUE: queue} if queue else {}}}, owner)
    obj["metadata"]["creationTimestamp"] = stamp_of(site.world.now)
    site.world.create(obj)
    if code is not None:
        site.world.now += 10
        site.world.exit(obj, code)
    return obj


def wait(site, kind=PIPELINE, timeout="5s"):
    flags = f"--kubeconfig={site.config}", f"--daemon={site.daemon}", "--output=json", f"--timeout={timeout}"
    done = CliRunner().invoke(main, ["wait", f"{kind[1].lower()}/q" if kind else "q", *flags], catch_exceptions=False)
    return done.exit_code, *(each["state"] for each in json.loads(done.stdout or "[]"))


@pytest.mark.parametrize("deleted", [0, 1, 2])
@pytest.mark.parametrize(("code", "result"), [(3, (3, "Failed")), (0, (1, "Unknown"))])
@pytest.mark.parametrize(("kind", "first", "second"), LAYOUTS)
def test_a_later_step_does_not_hide_a_failed_one(site, kind, first, second, code, result, deleted):
    owner = made(*kind, "q", {})
    steps = [step(site, owner, "qa", first, code), step(site, owner, "qb", second, 0)]
    site.world.delete(*steps[:deleted])

    assert wait(site, kind) == result
    assert Client(kubeconfig=site.config, daemon=site.daemon).wait("q", timeout=5).state == result[1]


def test_without_a_history_a_failed_step_counts_also_after_it_is_deleted(site):
    owner, site.has_history = made(*PIPELINE, "q", {}), False
    failed, last = step(site, owner, "qa", "a", 3), step(site, owner, "qb", "b")
    lists = []

    def go_on():
        lists.append(None)
        if len(lists) == 5:
            del site.world.made["qa"]
            last["status"] = failed["status"] | {"phase": "Succeeded", "containerStatuses": []}

    site.on_list = go_on

    assert wait(site) == (3, "Failed")


@pytest.mark.parametrize("is_deleted", [False, True])
@pytest.mark.parametrize(("code", "result"), [(3, (1, "Unknown")), (0, (0, "Completed"))])
def test_a_failed_step_puts_in_doubt_what_the_owner_says(site, code, result, is_deleted):
    site.owner = made(*PIPELINE, "q", {}) | {"status": {"conditions": [{"type": "Complete", "status": "True"}]}}
    first = step(site, site.owner, "qa", "a", code)
    step(site, site.owner, "qb", "b", 0)
    site.world.delete(*[first] * is_deleted)

    assert wait(site) == result


def test_the_failure_of_an_earlier_owner_of_the_name_does_not_count(site):
    site.world.delete(step(site, made(*PIPELINE, "q", {}), "old", "a", 3))
    step(site, made(*PIPELINE, "q", {}), "new", "a", 0)

    assert wait(site) == (1, "Unknown")


@pytest.mark.parametrize("queue", ["", "a"])
def test_a_workflow_that_the_user_may_not_read_has_completed_when_the_history_has_seen_that(site, queue):
    site.world.create(owner := made(*ARGO, "q", {}))
    step(site, owner, "qa", queue, 0)
    assert wait(site, None, timeout="0")[0] != 0

    site.world.set_status(owner, phase="Succeeded")

    assert wait(site, None) == (0, "Completed")


def test_the_success_of_an_earlier_workflow_of_the_name_does_not_count(site):
    site.world.create(old := made(*ARGO, "q", {}))
    step(site, old, "old", "a", 0)
    site.world.set_status(old, phase="Succeeded")
    site.world.tracker = None  # the history misses the new one
    step(site, made(*ARGO, "q", {}), "new", "a", 0)

    assert wait(site, None, timeout="0")[0] != 0


def test_the_history_does_not_end_the_wait_while_an_earlier_step_runs(site):
    owner = made(*PIPELINE, "q", {})
    step(site, owner, "qa", "a")
    step(site, owner, "qb", "b", 0)
    site.world.made.clear()

    assert wait(site, timeout="0") == (124, "Pending")


def test_a_failed_executor_of_spark_is_no_failed_step(site):
    site.has_history = False
    for role, code in ("executor", 3), ("driver", 0):
        site.world.create(obj := pod(role, template(), labels={keys.SPARK_SELECTOR: "q", keys.SPARK_ROLE: role}))
        obj["metadata"]["creationTimestamp"] = stamp_of(site.world.now)
        site.world.exit(obj, code)

    assert Client(kubeconfig=site.config, daemon=site.daemon).wait("q", timeout=5).succeeded


@pytest.mark.parametrize("is_readable", [True, False])
def test_a_workflow_between_two_steps_has_not_succeeded(site, is_readable):
    owner = made(*FLYTE, "q", {}) | {"status": {"phase": "Running"}}
    site.owner = owner if is_readable else None
    step(site, owner, "qa", "a", 0)

    assert wait(site, FLYTE, timeout="0") in [(1, "Unknown"), (124, "Unknown"), (124, "Pending"), (124, "Running")]
