"""Tests of resource claims that run on both API servers."""

import json

import msgspec
import pytest

from tests.support.e2e.accounts import OUR_ACCOUNT, REFERENCE_ACCOUNT
from tests.support.e2e.api import path
from tests.support.e2e.evicting import PREEMPT
from vcsched.kube.keys import CLAIM_FINALIZER
from vcsched.simulator.devices import DRIVER, claim_spec

OPAQUE = {"opaque": {"driver": DRIVER, "parameters": "@"}}
PARAMETERS = '{"kind": "GpuConfig", "apiVersion": "v1", "limit": 1.50, "note": "a<b"}'


def gpu_nodes(cluster, count, gpus, **options):
    cluster.device_class(extended_resource="example.com/gpu")
    for node in cluster.nodes(count, cpu=32):
        cluster.devices(node["metadata"]["name"], gpus, **options)
    cluster.claim_template("one")


def claims(cluster):
    return cluster.api.list("ResourceClaim", cluster.default_namespace)


def allocated(cluster):
    return [claim for claim in claims(cluster) if "allocation" in claim.get("status", {})]


def results(cluster):
    return [each for claim in allocated(cluster) for each in claim["status"]["allocation"]["devices"]["results"]]


@pytest.mark.parametrize("account", [OUR_ACCOUNT, REFERENCE_ACCOUNT])
def test_claims_of_every_kind_are_allocated_and_freed_when_their_pods_end(cluster, daemon, account):
    gpu_nodes(cluster, 2, 4)
    config = [{"opaque": {"driver": DRIVER, "parameters": {"sharing": {"strategy": "TimeSlicing"}}}}]
    cluster.resource_claim("external", config=config)
    cluster.gang("generated", pods=2, cpu=1, devices={"gpu": "one"})
    cluster.gang("sharing", pods=3, cpu=1, devices=["external"])
    spec = cluster.gang("containers", cpu=1, devices={"a": "one", "b": "one"}).pods[0]["spec"]
    spec["initContainers"] = [{"name": "init", "image": "pause", "resources": {"claims": [{"name": "a"}]}}]
    spec["containers"].append({"name": "second", "image": "pause", "resources": {"claims": [{"name": "b"}]}})
    resources = cluster.gang("extended", cpu=1).pods[0]["spec"]["containers"][0]["resources"]
    resources["requests"]["example.com/gpu"] = "2"
    resources["limits"] = {"example.com/gpu": "2"}
    cluster.submit()

    daemon(account=account)

    cluster.wait(lambda: cluster.bound() == 7)
    external = cluster.api.get("ResourceClaim", "external", cluster.default_namespace)
    assert len({(each["pool"], each["device"]) for each in results(cluster)}) == len(results(cluster)) == 7
    assert (len(external["status"]["reservedFor"]), external["metadata"]["finalizers"]) == (3, [CLAIM_FINALIZER])
    assert external["status"]["allocation"]["devices"]["config"] == [{"source": "FromClaim", **config[0]}]
    assert cluster.pods("extended")[0]["status"]["extendedResourceClaimStatus"]["requestMappings"]
    cluster.api.delete_all("Pod", cluster.default_namespace, gracePeriodSeconds="0")
    cluster.wait(lambda: not allocated(cluster) and len(claims(cluster)) == 1)


def unformatted(obj):
    """Return a request body in which "@" stands for JSON that no encoder of the API server would write."""
    return msgspec.Raw(json.dumps(obj).replace('"@"', PARAMETERS).encode())


def create_configured_claim(cluster, name):
    claim = {"metadata": {"name": name}, "spec": claim_spec({"config": [OPAQUE]})}
    where = path("ResourceClaim", cluster.default_namespace)
    return cluster.api.call(cluster.api.request("POST", where, unformatted(claim)))


def delete_pods_and_claims(cluster):
    """Leave it to the claim controller to remove finalizers, which no patch can do for these claims."""
    for kind in ("Pod", "ResourceClaim"):
        cluster.api.delete_all(kind, cluster.default_namespace, gracePeriodSeconds="0")
    cluster.wait(lambda: not claims(cluster))


@pytest.mark.parametrize("part", ["allocation", "data of the driver"])
def test_a_pod_joins_a_claim_whose_status_has_json_in_any_format(cluster, daemon, part):
    gpu_nodes(cluster, 1, 1)
    cluster.running("first", on="n-0", cpu=1, devices=["c"])
    cluster.gang("second", cpu=1, devices=["c"])
    cluster.submit()
    cluster.wait(lambda: cluster.pods("first"))
    claim, first = create_configured_claim(cluster, "c"), cluster.pods("first")[0]["metadata"]
    device = {"driver": DRIVER, "pool": "n-0", "device": "gpu-0"}
    devices = {"results": [{"request": claim["spec"]["devices"]["requests"][0]["name"], **device}]}
    consumers = [{"resource": "pods", "name": first["name"], "uid": first["uid"]}]
    claim["status"] = {"allocation": {"devices": devices}, "reservedFor": consumers}
    if part == "allocation":
        devices["config"] = [{"source": "FromClaim", **OPAQUE}]
    else:
        claim["status"]["devices"] = [{**device, "data": "@"}]
    where = path("ResourceClaim", cluster.default_namespace, "c/status")
    cluster.api.call(cluster.api.request("PUT", where, unformatted(claim)))

    daemon()

    cluster.wait(lambda: cluster.bound("second"))
    assert [each["name"] for each in allocated(cluster)[0]["status"]["reservedFor"]] == ["first-0", "second-0"]
    delete_pods_and_claims(cluster)


def test_a_preemptor_gets_the_device_of_its_victim(cluster, daemon):
    gpu_nodes(cluster, 1, 2)
    cluster.priority_class("high", 100)
    cluster.gang("low", pods=2, min_member=0, cpu=1, devices={"gpu": "one"})
    cluster.submit()
    daemon(configuration=PREEMPT)
    cluster.wait(lambda: cluster.bound("low") == 2)

    cluster.gang("high", cpu=1, priority_class="high", devices={"gpu": "one"})
    cluster.submit()
    cluster.wait(lambda: cluster.bound("high"))
    assert (cluster.bound("low"), len({each["device"] for each in results(cluster)})) == (1, 2)
