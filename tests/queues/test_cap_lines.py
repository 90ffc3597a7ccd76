"""The first of a user's waiting jobs keeps its place under the cap, and nothing is kept for a job that cannot start."""

import pytest

from tests.queues.lab import GPUS, JOBS, WITH_EACH_PLUGIN, Lab
from tests.queues.reserving_conf import RESERVING
from tests.support.mixed_gpus import CONF
from tests.support.podless_jobs import add_without_pods
from tests.system.week.clock import HOUR
from vcsched.kube import keys
from vcsched.model.waiting import messages
from vcsched.simulator.storage.registry import stamp_of

FOR_EACH_KIND_OF_ADMISSION = pytest.mark.parametrize("minimum", ["auto", None], ids=["at admission", "at placement"])


class Dated(Lab):
    """Jobs are as old as the clock says."""

    def add_job(self, name, types="", **options):
        gang = super().add_job(name, types, **options)
        for obj in (gang.group, *gang.pods):
            obj["metadata"]["creationTimestamp"] = stamp_of(self.now)
        return gang


def behind_a_gang(caps, plugin="proportion", minimum="auto", first=None, **gang):
    """Ann runs one job of 8 GPUs. Her gang of 16 has waited for a quarter of an hour when she submits another job."""
    world = Dated(plugin, h100=3, t4=3).teams(annotations=caps)
    world.submit("a-ann-0", **first or {})
    world.submit("a-ann-gang", **{"pods": 2, "min_resources": minimum, **gang})
    world.now += 600
    world.submit("a-ann-1", min_resources=minimum)
    return world


@WITH_EACH_PLUGIN
@FOR_EACH_KIND_OF_ADMISSION
def test_a_gang_keeps_its_place_under_the_cap_against_its_own_user_only(plugin, minimum):
    world = behind_a_gang({GPUS: "16"}, plugin, minimum)
    world.submit("a-ann-cpu", gpus=0)
    world.submit("a-bob-1")
    world.restart()
    world.wait()

    cause = world.cause("a-ann-1")
    assert (cause.message, cause.facts["first"]) == (messages.CAP_KEPT, "a-ann-gang")
    assert world.running("a-ann-1", "a-ann-cpu", "a-bob-1") == [0, 1, 1]

    world.finish("a-ann-0-0")
    world.play(2)
    assert world.running("a-ann-gang", "a-ann-1") == [2, 0]


@pytest.mark.parametrize("conf", [CONF, RESERVING], ids=["plain", "reserving"])
@pytest.mark.parametrize("caps", [{GPUS: "16"}, {JOBS: "1"}], ids=["gpus", "jobs"])
@FOR_EACH_KIND_OF_ADMISSION
def test_a_stream_of_small_jobs_of_its_user_does_not_starve_a_gang_that_also_lacks_nodes(conf, caps, minimum):
    world = Dated(conf=conf, evicts="", h100=2, t4=2).teams(annotations=caps)
    world.submit("a-eve-long", "h100")
    world.submit("a-ann-0", "t4")
    world.submit("a-ann-gang", "h100", pods=2, min_resources=minimum)
    for number in range(1, 12):
        world.now += 3 * HOUR
        world.submit(f"a-ann-{number}", "t4", min_resources=minimum)
        for name in [f"a-ann-{each}" for each in range(number) if world.placed(f"a-ann-{each}")]:
            world.finish(f"{name}-0")
        world.wait()

    world.finish("a-eve-long-0")
    world.play(2)

    assert world.placed("a-ann-gang") == 2


def test_the_first_of_equal_jobs_in_line_reclaims():
    world = Dated(h100=4).teams(annotations={JOBS: "1"})
    world.submit("b-eve-", pods=3, min_member=1, min_resources=None)
    world.submit("a-ann-0", min_resources=None)
    world.submit("a-ann-pair", jobs=3, pods=2, min_resources=None)
    world.now += HOUR
    world.wait()

    world.finish("a-ann-0-0")
    world.wait()

    assert (world.running("a-ann-pair0", "a-ann-pair1", "a-ann-pair2"), len(world.victims())) == ([2, 0, 0], 1)


def test_a_vcjob_keeps_its_place_until_its_pods_exist():
    world = Dated(h100=5).teams(annotations={GPUS: "16"})
    world.submit("a-ann-0")
    add_without_pods(world, "a-ann-gang", pods=2)
    world.now += 600
    world.wait()
    world.submit("a-ann-1", min_resources=None)

    world.finish("a-ann-0-0")
    world.play(2)

    assert (world.job("a-ann-gang").phase, world.placed("a-ann-1")) == ("Inqueue", 0)


@FOR_EACH_KIND_OF_ADMISSION
@pytest.mark.parametrize(
    "options",
    [{"pods": 3}, {"gpus": 16, "pods": 1, "minimum": None}, {"first": {"annotations": {keys.WORK_KIND: "service"}}}],
    ids=["above the cap", "above every node", "beside a service"],
)
def test_no_place_is_kept_for_a_job_that_would_not_start(minimum, options):
    assert behind_a_gang({GPUS: "16"}, **{"minimum": minimum, **options}).placed("a-ann-1") == 1


def test_no_place_is_kept_beside_a_pod_that_has_run_for_days():
    world = Dated(h100=5).teams(annotations={GPUS: "16"})
    world.submit("a-ann-0")
    world.now += 48 * HOUR
    world.submit("a-ann-gang", pods=2)
    world.now += HOUR

    world.submit("a-ann-1")

    assert world.placed("a-ann-1") == 1


def test_a_higher_priority_passes_the_first_job_in_line_and_so_do_all_when_it_is_deleted():
    world = behind_a_gang({GPUS: "16"})
    world.submit("a-ann-urgent", gpus=4, priority_class="high")
    assert (world.victims(), world.placed("a-ann-urgent")) == ([], 1)
    world.finish("a-ann-urgent-0")
    world.wait()
    assert world.placed("a-ann-1") == 0

    for kind, name in ("Pod", "a-ann-gang-0"), ("Pod", "a-ann-gang-1"), ("PodGroup", "a-ann-gang"):
        world.delete(world.get(kind, name))
        world.remove(kind, name)
    world.play(2)

    assert world.placed("a-ann-1") == 1
