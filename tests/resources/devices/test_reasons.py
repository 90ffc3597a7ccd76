"""Why a pod with claims waits, and that bad input costs only its own claim or node."""

import pytest

from vcsched.simulator.devices import DRIVER

A = f'device.attributes["{DRIVER}"]'
TEN = str(list(range(30)))


def test_a_missing_class_is_unschedulable_until_it_appears(world):
    world.nodes(1)
    world.devices("n-0")
    world.resource_claim("c")
    world.gang("g", cpu=1, devices=["c"])
    world.run(2)
    (condition,) = world.marks()["default/g-0"].conditions
    assert condition.reason == "Unschedulable"
    assert f"request gpu: device class {DRIVER} does not exist" in condition.message

    world.device_class()
    world.run()
    assert world.bound("g") == 1


def test_a_pod_is_retried_when_its_class_changes(world):
    of = world.device_class(selector='device.driver == "other"')
    world.gpu_nodes(1, 2)
    world.resource_claim("c")
    world.gang("g", cpu=1, devices=["c"])
    world.run(2)
    assert f'selector `device.driver == "other"` of class {DRIVER} matches none of the 2 published' in world.why("g")

    of["spec"]["selectors"] = []
    world.upsert([of])
    world.run()
    assert world.bound("g") == 1


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        (
            {"selector": f"{A}.index > 9"},
            f"claim c, request gpu: selector `{A}.index > 9` matches none of the 8 devices of class {DRIVER}",
        ),
        ({"selector": f"{A}.absent"}, 'CEL runtime error: Key not found in map : "absent"'),
        ({"selector": "1 +"}, "resource claim default/c: request gpu: selector #0: CEL compile error"),
        ({"selector": f"{TEN}.all(a, {TEN}.all(b, {TEN}.all(c, {TEN}.all(d, true))))"}, "exceeds the cost limit"),
        ({"count": 5}, f"it needs 5 devices of class {DRIVER}, and no node has more than 4 that match"),
        ({"count": 10**18}, "exceeds the claim limit of 32"),
        ({"count": -1}, "a count or capacity is negative"),
        ({"capacity": {"memory": "1Gi"}}, "can give memory 1Gi"),
        ({"exactly": {"capacity": {"requests": {"memory": "lots"}}}}, "'lots' is not a quantity"),
        ({"exactly": {"allocationMode": "Some"}}, "unsupported allocation mode Some"),
        ({"requests": [{"name": "gpu"}]}, "request gpu: unsupported request type"),
        ({"constraints": [{}]}, "unsupported constraint type"),
        (
            {"exactly": {"derivedAttributes": [{"name": "example.com/numa", "expression": "1"}]}},
            "resource claim default/c: spec.devices.requests[0].exactly.derivedAttributes is not supported",
        ),
        ({"config": [{"later": {}}]}, "spec.devices.config[0].later is not supported"),
        ({"constraints": [{"nearAttribute": "a/b"}]}, "spec.devices.constraints[0].nearAttribute is not supported"),
    ],
)
def test_a_claim_that_cannot_be_served_has_a_reason_and_holds_up_nobody(world, options, reason):
    world.gpu_nodes(2, 4)
    world.resource_claim("c", **options)
    world.resource_claim("good")
    world.gang("g", cpu=1, devices=["c"])
    world.gang("good", cpu=1, devices=["good"])
    world.run()

    assert reason in world.why("g")
    assert world.bound("good") == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spellings", "reason"),
    [
        (["< 20", "<= 19", "!= 20"], "timed out trying to allocate devices"),
        (["< 20"] * 3, "cannot allocate all claims"),
    ],
)
def test_a_search_without_an_end_is_given_up_unless_its_requests_are_equal(world, spellings, reason):
    world.gpu_nodes(6, 21)
    selectors = [[{"cel": {"expression": f"{A}.index {each}"}}] for each in spellings]
    sevens = [{"deviceClassName": DRIVER, "count": 7, "selectors": each} for each in selectors]
    requests = [{"name": f"r{n}", "exactly": seven} for n, seven in enumerate(sevens)]
    world.resource_claim("c", requests=[{"name": r["name"], "firstAvailable": [r["exactly"]]} for r in requests])
    world.gang("g", cpu=1, devices=["c"])
    world.run()

    assert reason in world.why("g")


@pytest.mark.parametrize(
    "fields", [{"name": "twice"}, {"capacity": {"memory": {"value": "lots"}}}, {"attributes": {"v": {"version": "x"}}}]
)
def test_a_senseless_slice_costs_only_its_node(world, fields):
    world.gpu_nodes(1, 2, prefix="bad", fields=fields)
    world.gpu_nodes(1, 2)
    world.claim_template("one", selector=f"{A}.size() > 0")
    world.gang("g", pods=4, min_member=1, cpu=1, devices={"gpu": "one"})
    world.run()

    assert list(world.binds().values()) == ["n-0", "n-0"]


def test_a_device_that_vanishes_under_a_pod_leaves_the_others_usable(world):
    (pool,) = world.gpu_nodes(1, 2)
    world.claim_template("one")
    world.pod("first", devices={"gpu": "one"})
    world.run()
    del pool["spec"]["devices"][0]
    world.upsert([pool])
    world.pod("second", devices={"gpu": "one"})
    world.run()

    assert world.given("second") == ["n-0/gpu-1"]


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ({"deletionTimestamp": "2027-01-01T00:00:00Z"}, "is being deleted"),
        ({"ownerReferences": []}, "(pod is not owner)"),
        ({"name": "another"}, "not found"),
    ],
)
def test_a_claim_must_exist_stay_and_belong_to_its_pod(world, change, reason):
    world.gpu_nodes(1, 1)
    world.claim_template("one")
    world.gang("g", cpu=1, devices={"gpu": "one"})
    world.objects()[-1]["metadata"] |= change
    world.run()

    assert reason in world.why("g")


def test_a_template_with_an_unknown_field_holds_back_its_pods(world):
    world.gpu_nodes(1, 1)
    world.claim_template("later")["spec"]["spec"]["lifetime"] = "1h"
    world.gang("g", cpu=1, devices={"gpu": "later"})
    world.run()

    assert "spec.lifetime is not supported" in world.why("g")


def test_the_device_of_a_claim_with_an_unknown_field_counts_as_used_if_another_scheduler_allocated_it(world):
    world.gpu_nodes(1, 1)
    result = {"request": "gpu", "driver": DRIVER, "pool": "n-0", "device": "gpu-0"}
    theirs = world.resource_claim("theirs", exactly={"derivedAttributes": []})
    theirs["status"] = {"allocation": {"devices": {"results": [result]}}}
    world.resource_claim("c")
    world.gang("g", cpu=1, devices=["c"])
    world.run()

    assert world.bound("g") == 0


def test_a_class_with_an_unknown_field_is_still_read(world):
    world.device_class()["spec"]["selectors"][0]["cel"]["later"] = 1
    world.gpu_nodes(1, 1)
    world.resource_claim("c")
    world.gang("g", cpu=1, devices=["c"])
    world.run()

    assert world.bound("g") == 1
