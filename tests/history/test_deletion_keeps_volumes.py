"""The deletion of finished jobs leaves each job with which Kubernetes would delete a PersistentVolumeClaim."""

# ruff: noqa: F811

import pytest

from tests.support.growth.ended_jobs import (
    ENDING_KINDS,
    VCJOB,
    delete_due,
    finished,
    job,
    site,  # noqa: F401
    started,
)
from tests.support.workloads import operators
from tests.system.week.clock import DAY, MINUTE
from tests.system.week.cluster import manifests
from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads import kinds

pytestmark = pytest.mark.slow

CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


def claim_of(site, owner):
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"]}
    reference |= {field: owner["metadata"][field] for field in ("name", "uid")}
    meta = {"name": "results", "namespace": owner["metadata"]["namespace"], "ownerReferences": [reference]}
    return site.api.create(manifests.api_object("v1", "PersistentVolumeClaim", meta, spec=CLAIM))


def test_a_vcjob_stays_until_its_claim_is_deleted(site):
    spec = {"schedulerName": "volcano", "tasks": [{"name": "w", "replicas": 1, "template": operators.template()}]}
    spec["volumes"] = [{"mountPath": "/results", "volumeClaim": CLAIM}]
    site.api.create(manifests.api_object(VCJOB, "Job", {"name": "train", "namespace": "default"}, spec=spec))
    started(site)
    site.finish(site.pods())
    finished(site, job("other"))
    site.run(11 * MINUTE, 8 * DAY)

    assert delete_due(site) == ["train"]
    site.restart()
    assert delete_due(site) == ["train"]

    (claim,) = site.api.list("v1", "PersistentVolumeClaim").values()
    site.api.delete(claim)
    assert delete_due(site) == []


@pytest.mark.parametrize("kind", sorted(set(ENDING_KINDS) - {each.kind for each in kinds.STEPS}))
def test_a_job_of_any_kind_stays_if_any_of_its_objects_owns_a_claim(site, kind):
    objects = finished(site, operators.samples()[kind][0])
    site.run(8 * DAY)

    def exists():
        delete_due(site)
        return bool(site.api.list(objects[0]["apiVersion"], kind))

    for owner in {each["kind"]: each for each in objects}.values():
        claim = claim_of(site, owner)
        assert exists(), owner["kind"]
        site.api.delete(claim)
    assert not exists()


def test_nothing_is_deleted_if_the_claims_cannot_be_listed(site, monkeypatch):
    finished(site, job("train"))
    site.run(8 * DAY)
    get = site.client.get

    async def refuse_claims(path, *more, **options):
        if path.endswith("/persistentvolumeclaims"):
            raise ApiError(403, "Forbidden", "cannot list persistentvolumeclaims")
        return await get(path, *more, **options)

    monkeypatch.setattr(site.client, "get", refuse_claims)

    assert delete_due(site) == ["train"]
