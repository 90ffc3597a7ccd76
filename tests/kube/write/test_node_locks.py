"""The requests that take and release the lock of a node (spec 07 §6.6)."""

import pytest

from tests.kube.stage import Stage
from vcsched.kube.link import LockNode

NODE, NOW = "/api/v1/nodes/n", "2027-01-15T08:00:00.000001Z"
FRESH = "2027-01-15T08:58:00+01:00,ns,pod"


@pytest.mark.parametrize(
    ("before", "releases", "status", "after"),
    [
        (None, False, 200, NOW),
        (NOW, False, 200, NOW),
        ("2027-01-15T07:40:00Z", False, 200, NOW),
        (FRESH, False, 409, FRESH),
        ("soon", False, 422, "soon"),
        (NOW, True, 200, None),
        (FRESH, True, 200, FRESH),
    ],
)
async def test_a_lock_is_taken_unless_it_is_live_and_released_only_if_it_is_ours(
    before, releases, status, after
) -> None:
    async with Stage() as s:
        s.server.put(NODE, {"metadata": {"name": "n", **({"annotations": {"gpu": before}} if before else {})}})
        results = await s.write(LockNode(1, "n", "gpu", NOW, releases))

        assert results[1].status == status
        assert s.server.objects[NODE]["metadata"]["annotations"].get("gpu") == after


@pytest.mark.parametrize(("before", "status"), [("2027-01-15T07:40:00Z", 200), (NOW, 409), (FRESH, 409)])
async def test_a_lock_that_names_its_pod_replaces_only_an_expired_one(before, status) -> None:
    async with Stage() as s:
        s.server.put(NODE, {"metadata": {"name": "n", "annotations": {"lock": before}}})
        results = await s.write(LockNode(1, "n", "lock", f"{NOW},ns,other"))

        assert results[1].status == status
        found = s.server.objects[NODE]["metadata"]["annotations"]["lock"]
        assert found == (f"{NOW},ns,other" if status == 200 else before)
