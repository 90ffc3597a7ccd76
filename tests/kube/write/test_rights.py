"""The writer falls back from patch to PUT only on evidence, and reports the writes that fail."""

from typing import Any

import msgspec
import pytest

from tests.kube.fake import answer
from tests.kube.stage import Stage, pg_path, pod, pod_path
from tests.kube.write.statuses import RBAC, UNSCHEDULABLE, forbid, group, pg_status
from vcsched.kube import probe
from vcsched.kube.link import Event, PodStatus, Reference
from vcsched.kube.objects import Pod, PodGroup
from vcsched.kube.watch.known import Known
from vcsched.kube.write import rights
from vcsched.kube.write.correlator import BURST, Correlator
from vcsched.metrics.requests import RequestMetrics

POLICY = "podgroups \"g\" is forbidden: ValidatingAdmissionPolicy 'frozen' with binding 'frozen' denied request"


def review_with(s: Stage, denied: set[str]) -> None:
    """Answer access reviews: every verb but these is allowed."""
    s.server._post = lambda seen: answer(  # type: ignore[method-assign]
        {"status": {"allowed": seen.body["spec"]["resourceAttributes"]["verb"] not in denied}}
    )


@pytest.mark.parametrize("message", [RBAC, POLICY], ids=["a restarting server", "an admission policy"])
async def test_one_403_does_not_end_patching(message: str, caplog: pytest.LogCaptureFixture) -> None:
    async with Stage() as s:
        s.server.put(pg_path("g"), group())
        forbid(s, "PUT")
        s.server.fail("PATCH", "/podgroups", 403, times=2, message=message)

        results = [(await s.write(pg_status(no, running=no)))[no].ok for no in (1, 2, 3)]

        assert results == [False, False, True]
        assert len(s.server.sent("PUT")) == (2 if message == RBAC else 0)
        assert caplog.text.count("PodGroupStatus of ns/g failed") == 1
        metrics = RequestMetrics()
        metrics.show(*s.client.tally.figures)
        assert 'vcsched_failed_writes_total{code="403",write="PodGroupStatus"} 2\n' in metrics.text()


async def test_a_put_that_had_nothing_to_write_proves_nothing() -> None:
    async with Stage() as s:
        s.server.put(pg_path("g"), group())
        await s.write(pg_status(1, running=1))
        s.server.fail("PATCH", "/podgroups", 403, message=RBAC)
        await s.write(pg_status(2, running=1))
        await s.write(pg_status(3, running=2))
        assert not s.server.sent("PUT")


async def test_patching_resumes_when_the_role_loses_update() -> None:
    async with Stage() as s:
        s.server.put(pg_path("g"), group())
        s.applier.verbs.refuse(probe.PATCH_PODGROUP)
        forbid(s, "PUT")
        assert [(await s.write(pg_status(no, running=no)))[no].ok for no in (1, 2)] == [True, True]
        assert len(s.server.sent("PUT")) == 1


async def test_a_missing_verb_is_reviewed_instead_of_tried(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rights, "REVIEW_S", 0.0)
    async with Stage() as s:
        s.server.put(pg_path("g"), group())
        denied = {"patch"}
        review_with(s, denied)
        for right in (await probe.review(s.client, [PodGroup])).avoidable:
            s.applier.verbs.refuse(right)

        await s.write(pg_status(1, running=1))
        assert (len(s.server.sent("PATCH")), len(s.server.sent("PUT"))) == (0, 1)

        denied.clear()
        await s.write(pg_status(2, running=2))
        assert (len(s.server.sent("PATCH")), len(s.server.sent("PUT"))) == (1, 1)


@pytest.mark.slow
async def test_a_review_that_denies_both_verbs_changes_nothing() -> None:
    async with Stage() as s:
        review_with(s, {"patch", "update"})
        gaps = await probe.review(s.client, [PodGroup])
        assert gaps.avoidable == []
        assert "patch or update pods/status" in gaps.missing


@pytest.mark.parametrize("forbidden", [(), ("PATCH",)])
async def test_a_pod_condition_states_the_observed_generation(forbidden: tuple[str, ...]) -> None:
    known: Known[Any] = Known(Pod, lambda _: None)
    async with Stage(known={Pod: known}) as s:
        forbid(s, *forbidden)
        raw = pod("a")
        raw["metadata"]["generation"] = 3
        known.upsert(msgspec.Raw(msgspec.json.encode(s.server.put(pod_path("a"), raw))))

        await s.write(PodStatus(1, "ns", "a", "uid-a", (UNSCHEDULABLE,)))

        assert s.server.objects[pod_path("a")]["status"]["conditions"][0]["observedGeneration"] == 3


def test_warnings_do_not_use_up_the_normal_events_of_an_object() -> None:
    correlator, about = Correlator(lambda: 0.0), Reference("Pod", "ns", "a", "uid")
    warnings = [correlator.observe(Event(about, "Warning", "FailedScheduling", "no")) for _ in range(BURST + 1)]
    assert warnings[-1] is None
    assert correlator.observe(Event(about, "Normal", "Scheduled", "yes")) is not None
