"""What was freed for a job goes to that job. No victim could have been spared, and none is taken for a guarantee that
no job waits for.

Jobs arrive in random small clusters with two GPU types. The judge reads only API objects and writes, and tries every
placement of the nominated pods. Only the nodes that are reserved for other jobs, which it leaves out,
come from the cache.
"""

import random
from collections import Counter
from itertools import combinations, combinations_with_replacement
from typing import NamedTuple

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.matrix.objects import annotation, is_terminating, name_of, node_of, occupies_node, uid_of
from tests.matrix.teams import RECLAIMING, Teams
from tests.support.generators.effort import SEED
from vcsched.actions.eviction.search.idle_holds import IdleHolds
from vcsched.framework.statement import Statement
from vcsched.kube.keys import EVICTED_FOR, GPU_PRODUCT, GROUP_NAME, NVIDIA_GPU
from vcsched.kube.link import Evict
from vcsched.simulator.storage.registry import stamp_of

GPUS, CPUS = 8, 16  # of a node
SHARES = "proportion", "capacity", "{name: capacity, enableHierarchy: true}"
ACTIONS = "reclaim", "gangreclaim", "preempt, reclaim", "gangpreempt, gangreclaim"


class Job(NamedTuple):
    name: str
    queue: str
    pods: int
    minimum: int
    gpus: int
    cpus: int
    model: str
    priority: str


class Pod(NamedTuple):
    job: Job
    name: str
    uid: str
    node: str  # where it runs, or is nominated


class Decision(NamedTuple):
    """The evictions of one session for one job. `others` are the pods that run or are nominated beside its own."""

    step: int
    job: Job
    victims: list[Pod]
    nominated: list[Pod]
    others: list[Pod]
    is_known: bool  # False if a pod without a nomination may have been given what earlier victims free
    reserved: set[str]
    also_reclaims: bool  # its queue has taken pods of other queues in the same session


class Story:
    """A full cluster, whose pods may already hold a part of a guarantee. `log` tells what has happened in it."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        choose = self.random.choice
        shares, actions = choose(SHARES), choose(ACTIONS)
        self.cluster = cluster = Cluster(configuration(evicts=actions, shares=shares, reclaims_gangs=True))
        cluster.jobs.replaces_at_once = choose([False, True])
        self.models = {f"n{number}": choose(["h100", "h100", "a100"]) for number in range(choose([2, 3, 4]))}
        for name, model in self.models.items():
            cluster.node(name, cpu=CPUS, resources={NVIDIA_GPU: GPUS}, labels={GPU_PRODUCT: model})
        self.total = GPUS * len(self.models)
        self.guarantees = {name: choose([0, 0, 0, 0, 2, 4]) for name in "abc"}
        self.capabilities = {name: choose([self.total, self.total, self.total // 2]) for name in "abc"}
        weights = {name: choose([1, 2, 3]) for name in "abc"}
        cluster.queue("root")
        self.deserved: dict[str, int] = {}
        for name, weight in weights.items():
            deserved = min(self.capabilities[name], self.total * weight // sum(weights.values()))
            self.deserved[name] = deserved
            gpus = {"guarantee": self.guarantees[name], "capability": self.capabilities[name], "deserved": deserved}
            cluster.queue(name, parent="root", weight=weight, **{key: {NVIDIA_GPU: n} for key, n in gpus.items() if n})
        self.log = [f"{seed=} {shares} {actions} {self.models} {weights=} {self.guarantees=} {self.capabilities=}"]
        self.jobs: dict[str, Job] = {}
        self.decisions: list[Decision] = []
        self.unjudged: list[Decision] = []
        self.steps = 0
        self.started: set[str] = set()  # uids
        for _ in range(12):
            self.start(self.draw("aaab"))

    def draw(self, queues: str) -> Job:
        choose = self.random.choice
        pods, minimum = choose([(1, 1), (1, 1), (2, 2), (3, 3), (4, 2), (3, 1), (6, 1)])
        sizes = choose([1, 1, 2, 2, 4, 8]), choose([1, 1, 2, 6])
        model = choose(["", choose(list(self.models.values()))])
        return Job(f"j{len(self.jobs)}", choose(queues), pods, minimum, *sizes, model, choose(["low", "low", "high"]))

    def start(self, job: Job) -> None:
        """Add a job that runs already, if it fits."""
        if placements := list(self.placements(job, job.pods, self.running())):
            started = stamp_of(self.cluster.now - 600 * self.random.randrange(20))
            for pod in self.submit(job, on=self.random.choice(placements), phase="Running").pods:
                pod["status"]["startTime"] = started

    def submit(self, job: Job, **options):
        self.jobs[job.name] = job
        self.log.append(f"{self.steps}: {tuple(job)} {options.get('on', '')}")
        options |= {"node_selector": {GPU_PRODUCT: job.model}} if job.model else {}
        options |= {"cpu": job.cpus, "requests": {NVIDIA_GPU: job.gpus}, "priority_class": job.priority}
        return self.cluster.gang(job.name, queue=job.queue, pods=job.pods, min_member=job.minimum, **options)

    def play(self) -> None:
        for _ in range(2):
            for _ in range(4):
                if self.random.random() < 0.6:
                    self.submit(self.draw("abbcc"))
                if self.random.random() < 0.1:
                    self.log.append(f"{self.steps}: restart")
                    self.cluster.restart()
                self.step()
            self.calm_down()
            self.cluster.now += 900  # back-offs end, and waiting gangs reserve nodes
        for _ in range(6):
            known = len(self.decisions)
            self.calm_down()
            if len(self.decisions) == known:
                return
            self.cluster.now += 3600
        self.fail("evictions recur")

    def calm_down(self) -> None:
        for _ in range(40):
            self.step()
            if not self.unjudged:
                return
        self.fail("evictions do not end")

    def step(self) -> None:
        known, earlier = len(self.cluster.writes), self.nominated()
        self.cluster.step()
        self.steps += 1
        if bound := [pod for pod in self.running() if pod.uid not in self.started]:
            self.log.append(f"{self.steps}: started {names(bound)}")
            self.started |= {pod.uid for pod in bound}
        self.record([write for write in self.cluster.writes[known:] if isinstance(write, Evict)], earlier)
        busy = {pod.node for pod in self.terminating()}
        for decision in list(self.unjudged):
            if not any(pod.node in busy for pod in decision.victims + decision.nominated):
                self.unjudged.remove(decision)
                self.judge(decision)

    def record(self, evictions: list[Evict], earlier: list[Pod]) -> None:
        pods = {uid_of(pod): self.read(pod) for pod in self.cluster.of("Pod")}
        victims: dict[Job, list[Pod]] = {}
        for write in evictions:
            winner = next(each.message for each in write.conditions if each.type == EVICTED_FOR)
            victims.setdefault(pods[winner].job, []).append(pods[write.uid])
        evicted = [pods[write.uid] for write in evictions]
        before = self.running() + evicted + [pod for pod in self.nominated() if pod in earlier]
        freed = {pod.node for pod in self.terminating() if pod not in evicted}
        waiting = {pod.job for pod in pods.values() if not pod.node}
        reclaiming = {job.queue for job, lost in victims.items() if any(pod.job.queue != job.queue for pod in lost)}
        for job, lost in victims.items():
            own = [pod for pod in self.nominated() if pod.job == job and pod not in earlier]
            others = [pod for pod in self.running() + self.nominated() if pod not in own]
            is_known = not any(freed.intersection(on) for each in waiting for on in self.placements(each, 1, before))
            holders = [each for each in self.cluster.cache.cluster_state.jobs.values() if each.name != job.name]
            reserved = {node for each in holders if each.reserved for node in each.reserved.nodes}
            reserved -= {pod.node for pod in own}
            self.decisions.append(
                Decision(self.steps, job, lost, own, others, is_known, reserved, job.queue in reclaiming)
            )
            self.unjudged.append(self.decisions[-1])
            self.log.append(f"{self.steps}: evicted {names(lost)} for {names(own)}")

    # -- what the API shows

    def read(self, pod) -> Pod:
        node = node_of(pod) or pod["status"].get("nominatedNodeName", "")
        return Pod(self.jobs[annotation(pod, GROUP_NAME)], name_of(pod), uid_of(pod), node)

    def running(self) -> list[Pod]:
        return [self.read(pod) for pod in self.cluster.of("Pod") if occupies_node(pod) and not is_terminating(pod)]

    def terminating(self) -> list[Pod]:
        return [self.read(pod) for pod in self.cluster.of("Pod") if is_terminating(pod)]

    def nominated(self) -> list[Pod]:
        return [each for pod in self.cluster.of("Pod") if not node_of(pod) and (each := self.read(pod)).node]

    # -- the law

    def judge(self, decision: Decision) -> None:
        step, job, victims, nominated, others, is_known, reserved, also_reclaims = decision
        if not nominated or any(pod.uid not in self.started for pod in nominated):
            self.fail(f"{job.name} did not get what was freed in step {step}: {self.cluster.why(job.name)}")
        for spared in units(victims, others) if is_known else ():
            is_allowed = self.lent(others + spared + nominated) <= self.lent(others + victims)
            if also_reclaims and spared[0].job.queue == job.queue:  # the reclaim must stay within the queue's share
                is_allowed &= gpus_of(others + spared + nominated, job.queue) <= self.deserved[job.queue]
            placements = filter(reserved.isdisjoint, self.placements(job, len(nominated), others + spared))
            if is_allowed and (nodes := next(placements, None)):
                self.fail(f"{names(spared)} could have been spared in step {step}, with {job.name} on {nodes}")

    def placements(self, job: Job, count: int, others: list[Pod]):
        """Yield all node lists that hold so many pods of a job beside the others, within its queue's capability."""
        if gpus_of(others, job.queue) + count * job.gpus > self.capabilities[job.queue]:
            return
        gpus, cpus = Counter(), Counter()
        for pod in others:
            gpus[pod.node] += pod.job.gpus
            cpus[pod.node] += pod.job.cpus
        slots = {n: min((GPUS - gpus[n]) // job.gpus, (CPUS - cpus[n]) // job.cpus) for n in self.models}
        allowed = [node for node, model in self.models.items() if job.model in ("", model)]
        for nodes in combinations_with_replacement(allowed, count):
            if all(nodes.count(node) <= most for node, most in slots.items()):
                yield nodes

    def lent(self, pods: list[Pod]) -> int:
        """Return how many guaranteed GPUs other queues hold. A job may not add to them, and need not free them."""
        return max(0, sum(max(gpus_of(pods, queue), due) for queue, due in self.guarantees.items()) - self.total)

    def fail(self, text: str) -> None:
        raise AssertionError("\n".join([text, *self.log]))


def units(victims: list[Pod], others: list[Pod]):
    """Yield the smallest sets of victims with which their job would have its minimum."""
    for job in dict.fromkeys(pod.job for pod in victims):
        missing = job.minimum - sum(pod.job == job for pod in others)
        yield from map(list, combinations([pod for pod in victims if pod.job == job], max(1, missing)))


def gpus_of(pods: list[Pod], queue: str) -> int:
    return sum(pod.job.gpus for pod in pods if pod.job.queue == queue)


def names(pods: list[Pod]) -> str:
    return " ".join(f"{pod.name}@{pod.node}" for pod in pods)


@pytest.mark.seeded
@pytest.mark.parametrize("count", [pytest.param(12, marks=pytest.mark.slow), pytest.param(500, marks=pytest.mark.fuzz)])
def test_every_victim_is_needed_and_its_resources_go_to_the_preemptor(count):
    judged = 0
    for seed in range(SEED, SEED + count):
        story = Story(seed)
        story.play()
        judged += len(story.decisions)

    assert judged


@pytest.mark.slow
def test_victims_are_spared_also_where_queues_evict_in_turn():
    Story(817).play()


def with_a_terminating_borrower(setup) -> Teams:
    cluster = Teams(setup, 4)
    for node in range(4):
        cluster.started(f"j{node}", [node], hours=1 + node)
    cluster.step()
    ending = cluster.get("Pod", "j3-0")
    ending["metadata"] |= {"deletionTimestamp": stamp_of(cluster.now + 3), "deletionGracePeriodSeconds": 3}
    cluster.update(ending)
    return cluster


@RECLAIMING
@pytest.mark.inside
def test_reclaim_plans_once_more_if_a_plugin_refuses_the_replay_of_a_plan_beside_holds(setup, monkeypatch):
    cluster = with_a_terminating_borrower(setup)
    cluster.wants(name="first")
    cluster.wants()
    give_way, refused = IdleHolds.give_way, []

    def with_refusals(*arguments):
        assert len(refused) < 10, "reclaim loops"
        with monkeypatch.context() as patch:
            patch.setattr(Statement, "replay", lambda _, plan: refused.append(plan) or "refused")
            return give_way(*arguments)

    monkeypatch.setattr(IdleHolds, "give_way", with_refusals)

    assert (cluster.outcome(), len(refused)) == ((True, ["j0"]), 1)


@RECLAIMING
@pytest.mark.parametrize("is_protected", [False, True])
def test_a_borrower_loses_what_is_held_for_a_waiting_job_before_a_running_one(setup, is_protected):
    cluster = with_a_terminating_borrower(setup)
    marks = {"volcano.sh/preemptable": "false"} if is_protected else {}
    cluster.wants(name="next", queue="a", annotations=marks)
    cluster.wants(pods=2)

    assert cluster.outcome() == (True, ["j0", "j1"] if is_protected else ["j0"])


@RECLAIMING
def test_the_victim_of_an_earlier_job_is_spared_if_that_of_a_later_one_frees_enough(setup):
    cluster = Teams(setup, 2)
    cluster.started("small", [0], hours=1, gpus=1)
    cluster.started("old", [0], hours=9, gpus=7)
    cluster.started("large", [1], hours=1)
    cluster.wants(1)
    cluster.wants(4, name="later")

    assert (cluster.outcome(), cluster.nodes_of("later")) == ((True, ["large"]), ["n-1"])


@RECLAIMING
def test_an_elastic_job_keeps_its_minimum_if_a_later_victim_frees_enough(setup):
    cluster = Teams(setup, 4)
    cluster.started("elastic", [0] * 4, hours=1, gpus=2, min_member=2)
    for node in 1, 2, 3:
        cluster.started(f"j{node}", [node], hours=5 * node)
    cluster.wants(4, pods=3, min_member=1)

    assert (cluster.outcome(), len(cluster.nodes_of("elastic"))) == ((True, ["elastic", "j1"]), 2)


def test_a_later_preemptor_does_not_take_what_was_freed_for_an_earlier_one():
    cluster = Teams(("reclaim", "capacity"), 1, "abc")
    cluster.started("borrower", [0] * 7, hours=0, gpus=1, min_member=1)
    cluster.started("own", [0], hours=0, gpus=1, queue="b")
    cluster.wants(1)
    cluster.step(times=2)
    cluster.wants(1, name="later", queue="c")
    cluster.step(times=2)

    assert (cluster.nodes_of("new"), cluster.nodes_of("later")) == (["n-0"], [])
