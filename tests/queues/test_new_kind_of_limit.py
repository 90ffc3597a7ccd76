"""A new kind of limit needs only a `Capability` that `Limits` returns. The example is a cap on each user's GPUs."""

from math import inf

import pytest

from tests.queues.reserving_conf import RESERVING
from tests.support.answers import estimates, plans
from tests.support.autoscaling import scaled_queues
from tests.support.autoscaling.scaled_pools import PURCHASE_S, running
from tests.support.mixed_gpus import GPU, TREE, Mixed
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.scaling.cloud import Pool
from vcsched.answers.trials.never import never
from vcsched.model.job_names import kind_and_name
from vcsched.model.waiting import codes
from vcsched.queues.limits import Capability, Limits

pytestmark = pytest.mark.inside

cluster_with, conf, ample_time = scaled_queues.cluster_with, scaled_queues.conf, estimates.ample_time
MOST_GPUS = 16


def user_of(job):
    """The job `a-ann-train` belongs to ann."""
    return kind_and_name(job)[1].split("-")[1]


class UserCap(Capability):
    def __init__(self, state, queue, user):
        most = [1000.0 * MOST_GPUS if name == GPU else inf for name in state.space.names]
        super().__init__(state.queue_table, queue.name, most)
        self._state, self._user, self.members = state, user, {queue.name: queue.row}

    def covers(self, job):
        return super().covers(job) and user_of(job) == self._user

    def used(self, column):
        jobs = self._state.queues[self.queue].jobs.values()
        return sum(self._state.job_table.cells.charged[column][job.row] for job in jobs if self.covers(job))

    def wanted(self, task, held_pods):
        pods = max(1, task.job.min_available - held_pods)  # `task.request` may include others' reservations
        return {column: pods * amount for column, amount in task.form.request.items if self.most[column] < inf}

    def title(self, queue):
        return f"{queue} (for {self._user})"


class LimitsWithUserCaps(Limits):
    def __init__(self, state):
        super().__init__(state)
        self._caps = {}

    def over(self, subject):
        if isinstance(subject, str) or subject.queue is None:
            return super().over(subject)
        key = self._current_version(), subject.queue_name, user_of(subject)
        own = self._caps.setdefault(key, UserCap(self._state, subject.queue, user_of(subject)))
        return [own, *super().over(subject)]

    def has_limits_beyond_shares(self):
        return True


@pytest.fixture(autouse=True)
def user_caps(monkeypatch):
    monkeypatch.setattr("vcsched.cache.cluster_state.Limits", LimitsWithUserCaps)


@pytest.fixture(params=["proportion", "capacity", TREE])
def world(request):
    """Five nodes of 8 GPUs. Ann uses her 16 with two jobs, the first of which ends after 1,000 seconds."""
    world = Mixed(request.param, conf=RESERVING, h100=5).teams()
    world.submit("a-ann-short", spec={"activeDeadlineSeconds": 1000})
    world.submit("a-ann-long", spec={"activeDeadlineSeconds": 90_000})
    return world


def test_a_job_beyond_the_cap_waits_with_that_reason_until_its_user_frees_enough(world):
    world.submit("a-ann-third")
    world.submit("a-bob-first", pods=2)

    (cause,) = world.scheduler.diagnoser.diagnose(world.job("a-ann-third")).causes
    assert (cause.stage, cause.facts["queue"]) == (codes.LIMIT, "a (for ann)")
    assert (world.placed("a-ann-third"), world.placed("a-bob-first")) == (0, 2)

    world.finish("a-ann-short-0")
    world.wait()
    assert world.placed("a-ann-third") == 1


def test_submit_refuses_only_a_gang_that_exceeds_the_cap_alone(world):
    world.submit("a-ann-pair", pods=2)
    world.submit("a-bob-triple", pods=3)

    assert never(world.scheduler, world.job("a-ann-pair")) == ""
    assert never(world.scheduler, world.job("a-bob-triple")).startswith("queue a (for bob) ")
    assert world.placed("a-bob-triple") == 0


def test_a_job_preempts_only_its_own_user_to_get_below_the_cap(world):
    world.submit("a-bob-first")

    world.submit("a-ann-urgent", priority_class="high")

    assert world.placed("a-ann-urgent") == 1
    assert [victim.split("-")[1] for victim in world.victims()] == ["ann"]


def test_a_gang_that_waits_for_the_cap_holds_back_its_own_user_and_no_other(world):
    world.submit("a-ann-pair", pods=2)
    world.now += HOUR
    world.wait()
    assert world.job("a-ann-pair").reserved is not None
    world.finish("a-ann-short-0")

    world.submit("a-ann-later")
    world.submit("a-bob-later")
    assert (world.placed("a-ann-later"), world.placed("a-bob-later")) == (0, 1)

    world.finish("a-ann-long-0")
    world.wait()
    assert world.placed("a-ann-pair") == 2


def test_a_gang_that_exceeds_the_cap_alone_reserves_no_nodes(world):
    world.submit("a-bob-quad", pods=4)
    world.now += HOUR
    world.wait()

    assert world.job("a-bob-quad").reserved is None


@pytest.mark.slow
def test_when_and_plan_respect_the_cap(world):
    pod = "{apiVersion: v1, kind: Pod, metadata: {name: a-%s-new, annotations: {scheduling.volcano.sh/queue-name: a}}"
    pod += ", spec: {schedulerName: volcano, containers: [{name: c, resources: {limits: {nvidia.com/gpu: 8}}}]}}"
    planned = {user: plans.ask(world, manifest=pod % user)[0]["starts"] for user in ("ann", "bob")}
    world.submit("a-ann-third")

    assert planned == {"ann": False, "bob": True}
    assert 0 < estimates.ask(world, "a-ann-third")["seconds"] < 1000


@pytest.mark.slow
def test_an_autoscaler_buys_nodes_only_up_to_each_users_cap(cluster_with):
    cluster = cluster_with(Pool("h100", 8), Pool("a100", 8, model="a100"))
    first = running(cluster, "a-ann-one", size=2, gpus=8, model="h100")
    second, other = (cluster.submit(name, "a", size=2, gpus=8, model="a100") for name in ("a-ann-two", "a-bob-one"))

    assert cluster.starts(other, PURCHASE_S)
    assert not cluster.starts(second, PURCHASE_S)
    assert len(cluster.cloud.bought) == 4

    cluster.cancel(first)
    assert cluster.starts(second, MINUTE + PURCHASE_S)
