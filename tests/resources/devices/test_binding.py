"""Between the choice of devices and the bind: writes, binding conditions, failures and restarts."""

import pytest

from vcsched.kube.link import Bind, PodStatus, ReleaseClaim, ReserveClaim, Wrote
from vcsched.resources.devices.claim_writes import STRANDED_S
from vcsched.simulator.devices import DRIVER

CONDITIONS = {"bindingConditions": ["Attached"], "bindingFailureConditions": ["Broken"]}


def gang(world, pods=2, **options):
    world.gpu_nodes(1, pods, **options)
    world.claim_template("one")
    return world.gang("g", pods=pods, cpu=1, devices={"gpu": "one"})


def report(world, pod, condition):
    (claim,) = world.claims_of(pod)
    device = {"driver": DRIVER, "pool": "n-0", "device": world.given(pod)[0].partition("/")[2]}
    claim["status"]["devices"] = [{**device, "conditions": [{"type": condition, "status": "True", "message": "m"}]}]
    world.upsert([claim])
    world.answer()


def test_no_pod_is_bound_before_the_claims_of_its_gang_are_written(world):
    gang(world)
    world.session(2)
    assert (len(world.of_type(ReserveClaim)), world.bound("g")) == (2, 0)

    world.answer()
    assert (world.bound("g"), world.of_type(PodStatus)) == (2, [])


def test_a_failed_write_holds_back_the_gang_which_then_starts_with_the_devices_it_has(world):
    gang(world)
    world.session()
    world.answer(refuse=["g-1"])
    assert (world.bound("g"), world.taken()) == (0, 1)
    assert "etcd is down" in world.why("g")

    world.run()
    assert (world.bound("g"), world.taken(), len(world.of_type(ReserveClaim))) == (2, 2, 3)


def test_a_pod_is_bound_when_the_binding_conditions_of_its_gang_are_true(world):
    gang(world, fields=CONDITIONS)
    world.run()
    report(world, "g-0", "Attached")
    assert world.bound("g") == 0
    assert "1 wait for devices: condition Attached of device gpu-" in world.cache.binder.held_binds.told("default/g")

    report(world, "g-1", "Attached")
    assert world.bound("g") == 2


def test_a_failure_condition_deallocates_the_claim(world):
    gang(world, 1, fields=CONDITIONS)
    world.run()
    report(world, "g-0", "Broken")
    world.answer()

    assert (world.bound("g"), world.taken()) == (0, 0)
    assert "device gpu-0 reports Broken: m" in world.why("g")


def test_a_binding_condition_times_out(world):
    gang(world, 1, fields=CONDITIONS)
    world.run()
    world.now += 601
    world.answer()
    world.answer()

    assert (world.bound("g"), world.taken()) == (0, 0)
    assert "binding devices: timed out" in world.why("g")


@pytest.mark.slow
def test_after_a_restart_between_write_and_bind_the_pod_gets_the_same_device(world):
    gang(world)
    world.session()
    world.answer()
    before = world.given("g-0")
    world.writes.clear()
    world.restart()
    world.run()

    assert (world.bound("g"), world.given("g-0"), world.of_type(ReserveClaim)) == (2, before, [])


def test_after_a_restart_a_pod_that_no_longer_fits_its_node_gives_up_the_device(world):
    gang(world, 1)
    world.session()
    world.answer()
    world.writes.clear()
    world.running("other", on="n-0", cpu=64)
    world.gpu_nodes(1, 1, prefix="m")
    world.restart()
    world.run()
    assert "is allocated on node n-0" in world.why("g")

    world.now += STRANDED_S
    world.run(2)
    assert (world.given("g-0"), world.taken(), len(world.of_type(ReleaseClaim))) == (["m-0/gpu-0"], 1, 1)


def test_a_standby_does_not_deallocate_what_the_leader_has_reserved(world):
    gang(world, 1, fields=CONDITIONS)
    world.run()
    world.restart()
    world.now += 10 * STRANDED_S

    assert world.unanswered() == []


def test_a_refused_bind_leaves_no_device_allocated(world):
    gang(world, 1)
    world.session()
    world.answer()
    world.cache.link.put(Wrote(world.of_type(Bind)[0].no, False, 403, "denied"))
    world.answer()
    world.now += STRANDED_S
    world.answer()

    assert world.taken() == 0


def test_a_pod_that_is_deleted_during_the_write_keeps_its_device_until_the_answer(world):
    (pod,) = gang(world, 1).pods
    world.session()
    world.delete(pod)
    assert world.taken() == 1

    world.answer(refuse=["g-0"])
    world.session()
    assert (world.taken(), world.bound("g")) == (0, 0)


def test_a_device_that_another_scheduler_allocated_meanwhile_is_not_bound_to(world):
    gang(world, 1)
    world.session()
    theirs = world.resource_claim("theirs")
    theirs["status"] = {"allocation": world.of_type(ReserveClaim)[0].allocation}
    world.sync()
    world.answer()
    world.answer()

    assert (world.bound("g"), world.claims_of("g-0")) == (0, [])
    assert "was allocated to another claim in the meantime" in world.why("g")


@pytest.mark.parametrize("cause", ["a sibling is replaced", "the write of a sibling fails"])
def test_a_pod_whose_bind_is_called_off_during_the_write_starts_where_its_device_is(world, cause):
    world.gpu_nodes(4, 1)
    world.claim_template("one")
    world.gang("g", pods=2, cpu=1, devices={"gpu": "one"})
    world.session()
    if cause == "a sibling is replaced":
        world.delete(world.remove("Pod", "g-0"))
        world.pod("g-2", gang="g", cpu=1, devices={"gpu": "one"})
    else:
        world.answer(refuse=["g-0"], delay=["g-1"])
    world.session(2)

    world.run(3)

    nodes = {key.removeprefix("default/"): node for key, node in world.binds().items()}
    assert len(nodes) == 2
    assert {pod: world.given(pod) for pod in nodes} == {pod: [f"{node}/gpu-0"] for pod, node in nodes.items()}
    assert not [mark for mark in world.of_type(PodStatus) if "not available" in str(mark.conditions)]


def test_a_pod_is_not_bound_to_a_node_that_cannot_use_the_devices_of_its_claim(world):
    """The watch shows an allocation that differs from the one that was chosen."""
    gang(world, 1)
    world.session()
    (write,) = world.of_type(ReserveClaim)
    write.allocation["nodeSelector"]["nodeSelectorTerms"][0]["matchFields"][0]["values"] = ["elsewhere"]

    world.answer()

    assert world.bound("g") == 0
    assert "are not available on the node" in world.why("g")
