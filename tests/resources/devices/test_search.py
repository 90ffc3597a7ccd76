"""The allocator finds the first solution, and hard claims cost few steps."""

import random
from collections import Counter
from itertools import combinations, product

import msgspec
import pytest

from vcsched.kube.objects.devices import DeviceClaim, DeviceClass, ResourceSliceSpec
from vcsched.model.rules.devices import allocator
from vcsched.model.rules.devices.allocator import FEW_STEPS, LONG_SEARCHES, STEPS, allocate
from vcsched.model.rules.devices.effort import EFFORT
from vcsched.model.rules.devices.pools import Pool
from vcsched.model.rules.devices.requests import Class, spec_of
from vcsched.resources.devices.turns import MOST
from vcsched.simulator.devices import DRIVER

A = f'device.attributes["{DRIVER}"]'
CLASSES = {DRIVER: Class(DeviceClass())}
SAME_GPU = {"matchAttribute": f"{DRIVER}/gpu"}


def request(name, count=1, selector=""):
    selectors = [{"cel": {"expression": f"{A}.{selector}"}}] if selector else []
    return {"name": name, "exactly": {"deviceClassName": DRIVER, "count": count, "selectors": selectors}}


def spec(requests, *constraints):
    return spec_of(msgspec.convert({"requests": requests, "constraints": constraints}, DeviceClaim))


def device(name, gpu, index, slots):
    counters = {f"slot-{slot}": {"value": "1"} for slot in slots}
    attributes = {"gpu": {"int": gpu}, "index": {"int": index}, "size": {"int": len(slots)}}
    consumes = [{"counterSet": f"gpu-{gpu}", "counters": counters}]
    return {"name": name, "attributes": attributes, "consumesCounters": consumes}


def gpus_in_partitions(gpus, slots):
    """Return a site whose GPUs each have a partition for every slot, and one for the first two."""
    devices = [device(f"{gpu}-{n}", gpu, gpu * slots + n, [n]) for gpu in range(gpus) for n in range(slots)]
    devices += [device(f"{gpu}-double", gpu, -1 - gpu, [0, 1]) for gpu in range(gpus)]
    counters = {f"slot-{slot}": {"value": "1"} for slot in range(slots)}
    sets = [{"name": f"gpu-{gpu}", "counters": counters} for gpu in range(gpus)]
    listed = {"nodeName": "n", "pool": {"resourceSliceCount": 1}, "devices": devices, "sharedCounters": sets}
    pool = Pool(DRIVER, "n")
    pool.slices["n"] = msgspec.convert(listed, ResourceSliceSpec)
    pool.read()
    return ((pool, pool.devices),)


def names(picks):
    return picks and [[pick.device.name for pick in each] for each in picks]


@pytest.mark.parametrize("in_use", ["0", "double"], ids=["taken", "without counters"])
def test_seven_equal_requests_get_the_one_gpu_that_has_seven_free_partitions_in_few_steps(in_use):
    site = gpus_in_partitions(8, 7)
    for gpu in range(7):
        site[0][0].usage.add(f"{gpu}-{in_use}", None, 1)
    seven = spec([request(f"r{n}", selector="size == 1") for n in range(7)], SAME_GPU)

    assert names(allocate([seven], site, CLASSES, steps=FEW_STEPS)) == [[f"7-{n}" for n in range(7)]]


def test_a_large_partition_that_is_asked_for_last_is_found_in_few_steps():
    site = gpus_in_partitions(8, 7)
    for gpu in range(7):
        site[0][0].usage.add(f"{gpu}-6", None, 1)
    small = [request(f"r{n}", selector="size == 1") for n in range(5)]

    picks = allocate([spec([*small, request("x", selector="size == 2")], SAME_GPU)], site, CLASSES, steps=FEW_STEPS)

    assert names(picks) == [[*[f"7-{n}" for n in range(2, 7)], "7-double"]]


ANY_SIX = [request(f"r{n}") for n in range(6)]
UNSOLVABLE = {
    "last request": lambda: [
        spec([*ANY_SIX, request("x", 2)], {"requests": ["x"], "matchAttribute": f"{DRIVER}/index"})
    ],
    "too few values": lambda: [spec(ANY_SIX, {"distinctAttribute": f"{DRIVER}/gpu"})],
    "equal claims": lambda: [spec([request("r", selector="size == 1")])] * 21,
}


@pytest.mark.parametrize("claims", UNSOLVABLE)
def test_claims_without_a_solution_are_refused_in_few_steps(claims):
    assert allocate(UNSOLVABLE[claims](), gpus_in_partitions(5, 4), CLASSES, steps=FEW_STEPS) is None


@pytest.mark.slow
def test_the_searches_for_one_claim_share_their_steps_on_any_number_of_nodes(world, monkeypatch):
    """Each search ends before its own limit, but only after thousands of steps."""
    spent, spend = [], allocator._Search._spend
    monkeypatch.setattr(allocator._Search, "_spend", lambda search, n: (spent.append(n), spend(search, n)))
    world.gpu_nodes(60, 8)
    world.resource_claim("c", requests=[request(f"r{n}", selector=f"index < 6 && {n} >= 0") for n in range(7)])
    world.claim_template("one")
    world.gang("bad", cpu=1, devices=["c"])
    world.gang("good", cpu=1, devices={"gpu": "one"})
    world.run()

    assert (world.bound("bad"), world.bound("good")) == (0, 1)
    assert STEPS < sum(spent) < LONG_SEARCHES * STEPS + 60 * (FEW_STEPS + (allocator.PASSES + 1) * 7 * 8)


@pytest.mark.slow
def test_many_hard_claims_of_one_namespace_take_turns_and_delay_no_other(world):
    world.gpu_nodes(20, 8)
    for number in range(8):
        hard = [request(f"r{n}", selector=f"index < 6 && {n + 10 * number} >= 0") for n in range(7)]
        world.resource_claim(f"c{number}", namespace="hard", requests=hard)
        world.gang(f"g{number}", namespace="hard", cpu=1, devices=[f"c{number}"])
    for namespace in ("hard", "default"):
        world.claim_template("one", namespace=namespace, selector=f"{A}.index >= 0 && '{namespace}' != ''")
        world.gang("good", namespace=namespace, pods=2, cpu=1, devices={"gpu": "one"})

    before = EFFORT.units
    world.run()
    assert MOST < EFFORT.units - before < 2 * MOST
    assert sorted(world.binds()) == ["default/good-0", "default/good-1"]
    assert "has not had its turn" in world.marks()["hard/good-0"].conditions[0].message

    world.run(4)
    assert "hard/good-1" in world.binds()


def first_solution(specs, pool):
    """Try every assignment of devices in kube-scheduler's order."""
    free = [each for each in pool.devices if each.name not in pool.usage.taken]
    options = [(claim, option) for claim, each in enumerate(specs) for option in each.options]
    choices = [
        combinations([each for each in free if all(s.result(each) for s in option.selectors)], option.count)
        for _, option in options
    ]
    for choice in product(*choices):
        picked = [(*key, each) for key, devices in zip(options, choice, strict=True) for each in devices]
        in_use = [each for _, _, each in picked] + [pool.by_name[name] for name in pool.usage.taken]
        if max(Counter(name for each in in_use for name, _ in each.counters).values()) > 1:
            continue
        if all(meets_constraints(each, [p[1:] for p in picked if p[0] == claim]) for claim, each in enumerate(specs)):
            return [[each.name for claim, _, each in picked if claim == number] for number in range(len(specs))]
    return None


def meets_constraints(claim, picked):
    for number, constraint in enumerate(claim.obj.constraints):
        gpus = [each.attribute(f"{DRIVER}/gpu") for option, each in picked if number in option.constraints]
        if len(set(gpus)) != (min(1, len(gpus)) if constraint.match_attribute else len(gpus)):
            return False
    return True


@pytest.mark.slow
def test_pruning_leaves_the_first_solution_as_it_is():
    draw, solved = random.Random(1), Counter()
    for _ in range(300):
        site = gpus_in_partitions(draw.choice([2, 3]), 2)
        site[0][0].usage.add(draw.choice(site[0][1]).name, None, draw.choice([0, 1]))
        selectors, specs = draw.sample(["", "size == 1", "size == 2", "index < 3", "gpu != 0"], 2), []
        for size in draw.choice([[3], [3], [2, 1], [1, 2], [1, 1, 1], [2]]):
            requests = [request(f"r{n}", draw.choice([1, 1, 1, 2]), draw.choice(selectors)) for n in range(size)]
            constraint = {draw.choice(["matchAttribute", "distinctAttribute"]): f"{DRIVER}/gpu"}
            constraint["requests"] = draw.choice([[], ["r0", f"r{size - 1}"]])
            specs.append(spec(requests, *[constraint] * draw.choice([0, 1])))

        expected = first_solution(specs, site[0][0])

        assert names(allocate(specs, site, CLASSES)) == expected, [each.obj for each in specs]
        solved[expected is not None] += 1
    assert min(solved[True], solved[False]) > 50
