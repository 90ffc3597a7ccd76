"""Random histories of gangs with claims: no device is given out twice, none leaks, and no gang waits for free ones."""

import random
from collections import Counter

import pytest

from tests.support.device_world import DeviceWorld
from vcsched.conf.loader import BUILT_IN
from vcsched.model.status import PENDING, RELEASING
from vcsched.resources.devices.claim_writes import STRANDED_S
from vcsched.simulator.devices import DRIVER

EVICTING = BUILT_IN.replace("allocate,", "allocate, preempt, reclaim,")
TEMPLATES = {
    "one": {},
    "two": {"count": 2},
    "even": {"selector": f'device.attributes["{DRIVER}"].index % 2 == 0'},
    "network": {"device_class": "network"},
}


class History:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.world = world = DeviceWorld(EVICTING if seed % 2 else BUILT_IN, seed=seed)
        self.slices = world.gpu_nodes(3, 3, cpu=8)
        world.device_class("network")
        world.devices("", 3, driver="network")
        world.priority_class("high", 100)
        world.queue("other")
        for name, options in TEMPLATES.items():
            world.claim_template(name, **options)
        world.resource_claim("common")

    def step(self, number):
        world, draw = self.world, self.random
        tasks = list(world.cache.cluster_state.tasks.values())
        if draw.random() < 0.6:
            devices = ["common"] if draw.random() < 0.25 else {"gpu": draw.choice(list(TEMPLATES))}
            options = {"queue": draw.choice(("default", "other")), "priority_class": draw.choice(("", "high"))}
            world.gang(f"g{number}", pods=draw.randint(1, 3), cpu=1, devices=devices, **options)
        if draw.random() < 0.2:
            world.upsert([draw.choice(self.slices), world.get("Node", "n-0")])
        for task in tasks:
            if task.status == RELEASING or draw.random() < 0.08:
                self.end(task.name)
        world.now += draw.choice((1, 10))
        world.session()
        world.answer(refuse=[task.name for task in tasks if draw.random() < 0.05])
        if draw.random() < 0.1:
            world.restart()
        world.run()

    def end(self, name):
        self.world.end(name)
        self.world.remove("Pod", name)

    def check(self):
        claims = [claim for claim in self.world.of("ResourceClaim") if claim.get("status")]
        given = [each for claim in claims for each in claim["status"]["allocation"]["devices"]["results"]]
        assert max(Counter((each["pool"], each["device"]) for each in given).values(), default=0) <= 1
        for pod in self.world.of("Pod"):
            if node := pod["spec"].get("nodeName"):
                (pools,) = {frozenset(each.partition("/")[0] for each in self.world.given(pod["metadata"]["name"]))}
                assert pools in ({node}, {"network"})
        assert self.world.taken() == len(given)


FEW = (0, 1, 29)  # in the last, a restart loses binds, and their pods get another node


@pytest.mark.slow
@pytest.mark.parametrize("seed", [pytest.param(n, marks=() if n in FEW else pytest.mark.fuzz) for n in range(40)])
def test_devices_are_neither_given_out_twice_nor_lost(seed, caplog):
    history = History(seed)
    world = history.world
    for number in range(25):
        history.step(number)
        history.check()

    for _ in range(40):  # every complete gang fits the empty cluster, so all of them get their turn
        for task in list(world.cache.cluster_state.tasks.values()):
            if task.status != PENDING or len(task.job.tasks) < task.job.min_available:
                history.end(task.name)
        world.now += STRANDED_S + 60
        world.run()
        history.check()
        if not world.cache.cluster_state.tasks:
            break
    assert (
        {job.key: world.why(job.name) for job in world.cache.cluster_state.jobs.values() if job.tasks},
        world.taken(),
    ) == ({}, 0)
    assert not [record.message for record in caplog.records if record.levelname == "ERROR"]
