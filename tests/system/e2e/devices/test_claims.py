"""Pods with resource claims, from the claim to its deallocation: the rows of spec 08 §10.9, and failures."""

import json
from contextlib import suppress

import msgspec
import pytest

from tests.support.e2e.accounts import OUR_ACCOUNT, REFERENCE_ACCOUNT
from tests.support.e2e.api import path
from tests.support.e2e.evicting import CAPACITY
from tests.system.e2e.both_stages.devices import (
    OPAQUE,
    PARAMETERS,
    allocated,
    create_configured_claim,
    delete_pods_and_claims,
    gpu_nodes,
    results,
    test_a_pod_joins_a_claim_whose_status_has_json_in_any_format,
    test_a_preemptor_gets_the_device_of_its_victim,
    test_claims_of_every_kind_are_allocated_and_freed_when_their_pods_end,
)
from tests.system.e2e.both_stages.survival import SHORT_LEASE
from vcsched.kube.keys import CLAIM_FINALIZER
from vcsched.simulator.devices import DRIVER, claim_spec

__all__ = [
    "test_a_pod_joins_a_claim_whose_status_has_json_in_any_format",
    "test_a_preemptor_gets_the_device_of_its_victim",
    "test_claims_of_every_kind_are_allocated_and_freed_when_their_pods_end",
]

pytestmark = [pytest.mark.controlplane, pytest.mark.usefixtures("claim_controller")]

GPUS, CORES = f"deviceclass/{DRIVER}", f"cores.deviceclass/{DRIVER}"
CONDITIONS = {"bindingConditions": ["Attached"], "bindingFailureConditions": ["Broken"]}


def succeeded(cluster):
    return sum(pod["status"]["phase"] == "Succeeded" for pod in cluster.pods())


def report(cluster, claim, condition):
    """Write a condition for the claim's device, as its driver does."""
    device = {key: claim["status"]["allocation"]["devices"]["results"][0][key] for key in ("driver", "pool", "device")}
    told = {
        "type": condition,
        "status": "True",
        "reason": "Told",
        "message": "",
        "lastTransitionTime": "2026-01-01T00:00:00Z",
    }
    status = {"status": {"devices": [{**device, "conditions": [told]}]}}
    cluster.api.merge("ResourceClaim", f"{claim['metadata']['name']}/status", status, cluster.default_namespace)


@pytest.mark.parametrize("account", [OUR_ACCOUNT, REFERENCE_ACCOUNT])
def test_a_claim_with_parameters_in_any_format_is_allocated_released_and_allocated_again(cluster, daemon, account):
    gpu_nodes(cluster, 1, 1, fields=CONDITIONS)
    cluster.gang("g", cpu=1, devices=["c"])
    cluster.submit()
    create_configured_claim(cluster, "c")
    daemon(account=account)
    cluster.wait(lambda: allocated(cluster))

    report(cluster, allocated(cluster)[0], "Broken")
    cluster.wait(lambda: any("devices" not in claim["status"] for claim in allocated(cluster)))
    report(cluster, allocated(cluster)[0], "Attached")

    cluster.wait(lambda: cluster.bound("g"))
    claim = allocated(cluster)[0]
    assert claim["metadata"]["finalizers"] == [CLAIM_FINALIZER]
    assert claim["status"]["allocation"]["devices"]["config"][0]["opaque"]["parameters"] == json.loads(PARAMETERS)
    delete_pods_and_claims(cluster)


def test_claims_with_odd_json_stop_no_other(cluster, daemon):
    odd = [b'{"limit": 100000000000000000000}', b'{"text": "\\ud800 \\\\ud800 \\ud83d\\ude00"}', b'{"text": "\xff"}']
    gpu_nodes(cluster, 1, 8)
    cluster.submit()

    def create(prefix):
        for number, parameters in enumerate(odd):
            claim = {"metadata": {"name": f"{prefix}{number}"}, "spec": claim_spec({"config": [OPAQUE]})}
            body = msgspec.Raw(json.dumps(claim).encode().replace(b'"@"', parameters))
            request = cluster.api.request("POST", path("ResourceClaim", cluster.default_namespace), body)
            with suppress(msgspec.DecodeError, UnicodeDecodeError):  # the answer repeats the parameters
                cluster.api.call(request)
        cluster.gang(prefix, cpu=1, devices={"gpu": "one"})
        cluster.submit()

    create("listed")
    daemon()
    cluster.wait(lambda: cluster.bound("listed"))
    create("watched")
    cluster.wait(lambda: cluster.bound("watched"))
    cluster.gang("own", cpu=1, devices=["watched0"])
    cluster.submit()

    cluster.wait(lambda: cluster.bound("own"))
    for name in [f"{prefix}{number}" for prefix in ("listed", "watched") for number in (1, 2)]:
        with suppress(msgspec.DecodeError, UnicodeDecodeError):
            cluster.api.delete("ResourceClaim", name, cluster.default_namespace)
    delete_pods_and_claims(cluster)


def test_ten_pods_use_one_device_one_after_the_other(cluster, daemon):
    gpu_nodes(cluster, 1, 1)
    for index in range(10):
        cluster.pod(f"p{index}", cpu=1, devices={"gpu": "one"}, run_seconds=0.05)
    cluster.submit()

    daemon()

    cluster.wait(lambda: len(allocated(cluster)) > 1 or succeeded(cluster) == 10)
    assert succeeded(cluster) == 10


def test_a_pod_is_retried_when_its_class_is_created_and_when_it_changes(cluster, daemon):
    cluster.nodes(1)
    cluster.devices("n-0")
    cluster.resource_claim("c")
    cluster.gang("g", cpu=1, devices=["c"])
    cluster.submit()
    daemon()
    cluster.wait(lambda: "does not exist" in cluster.condition("g-0").get("message", ""))
    assert cluster.condition("g-0")["reason"] == "Unschedulable"

    cluster.device_class(selector="false")
    cluster.submit()
    cluster.wait(lambda: "selector `false`" in cluster.why("g"))
    cluster.api.merge("DeviceClass", DRIVER, {"spec": {"selectors": None}})
    cluster.wait(lambda: cluster.bound("g"))


def test_a_pod_whose_generated_claim_is_null_runs(cluster, daemon):
    cluster.nodes(1)
    cluster.gang("g", cpu=1, devices={"gpu": "absent"})
    cluster.submit()
    status = {"status": {"resourceClaimStatuses": [{"name": "gpu"}]}}
    cluster.api.merge("Pod", "g-0/status", status, cluster.default_namespace)

    daemon()

    cluster.wait(lambda: cluster.bound("g"))


def test_the_preferred_alternative_comes_first_and_all_nodes_are_used(cluster, daemon):
    gpu_nodes(cluster, 4, 1)
    wanted = [{"cel": {"expression": f'device.attributes["{DRIVER}"].uuid == "n-2-0"'}}]
    options = [{"name": "preferred", "selectors": wanted}, {"name": "any"}]
    request = {"name": "my-request", "firstAvailable": [each | {"deviceClassName": DRIVER} for each in options]}
    cluster.claim_template("ranked", requests=[request])
    cluster.gang("first", cpu=1, devices={"gpu": "ranked"})
    cluster.submit()
    daemon()
    cluster.wait(lambda: cluster.bound("first"))
    assert [(each["request"], each["pool"]) for each in results(cluster)] == [("my-request/preferred", "n-2")]

    cluster.gang("rest", pods=3, cpu=1, devices={"gpu": "ranked"})
    cluster.submit()
    cluster.wait(lambda: len({pod["spec"].get("nodeName") for pod in cluster.pods()} - {None}) == 4)


def test_a_queue_counts_devices_and_their_capacity_against_its_quota(cluster, daemon):
    gpu_nodes(cluster, 1, 8, capacity={"cores": 1000}, fields={"allowMultipleAllocations": True})
    cluster.queue("q", capability={GPUS: 4, CORES: 400})
    cluster.resource_claim("common", capacity={"cores": 100})
    for name, options in (("small", {"capacity": {"cores": 200}}), ("many", {"count": 3, "capacity": {"cores": 10}})):
        cluster.claim_template(name, **options)
    cluster.gang("sharing", pods=2, queue="q", cpu=1, devices=["common"])
    cluster.gang("first", queue="q", cpu=1, devices={"gpu": "small"})
    cluster.submit()
    daemon(configuration=CAPACITY)
    cluster.wait(lambda: [cluster.allocated("q").get(name) for name in (GPUS, CORES)] == ["2", "300"])

    cluster.gang("many", queue="q", cpu=1, devices={"gpu": "many"})
    cluster.gang("second", queue="q", cpu=1, devices={"gpu": "small"})
    cluster.submit()
    cluster.wait(lambda: f"may use {GPUS} 4" in cluster.why("many") and f"may use {CORES} 400" in cluster.why("second"))
    assert (cluster.phase("many"), cluster.bound()) == ("Inqueue", 3)
    cluster.api.delete("Pod", "first-0", cluster.default_namespace)
    cluster.wait(lambda: cluster.bound("many") + cluster.bound("second") == 1)


def test_a_failed_binding_is_deallocated_and_the_next_attempt_keeps_the_status_of_the_driver(cluster, daemon):
    gpu_nodes(cluster, 1, 1, fields=CONDITIONS)
    cluster.gang("g", cpu=1, devices={"gpu": "one"})
    cluster.submit()
    daemon()
    cluster.wait(lambda: allocated(cluster))

    report(cluster, allocated(cluster)[0], "Broken")
    cluster.wait(lambda: any("devices" not in claim["status"] for claim in allocated(cluster)))
    assert not cluster.bound("g")
    report(cluster, allocated(cluster)[0], "Attached")
    cluster.wait(lambda: cluster.bound("g"))
    assert allocated(cluster)[0]["status"]["devices"][0]["conditions"][0]["type"] == "Attached"


def test_a_daemon_killed_between_allocation_and_bind_leaks_no_device(cluster, daemon):
    gpu_nodes(cluster, 1, 2, fields=CONDITIONS)  # the conditions hold the binds back until the daemon is killed
    cluster.gang("g", pods=2, cpu=1, devices={"gpu": "one"})
    cluster.submit()
    first = daemon(*SHORT_LEASE)
    cluster.wait(lambda: len(allocated(cluster)) == 2)
    first.kill()
    cluster.api.merge("Node", "n-0", {"spec": {"unschedulable": True}})

    daemon(*SHORT_LEASE)

    cluster.wait(lambda: not allocated(cluster))
    assert not cluster.bound("g")
