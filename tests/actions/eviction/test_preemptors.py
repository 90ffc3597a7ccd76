"""Pending jobs are judged by equivalence class, and a class is tried only while evictions could help it."""

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CAPACITY, SHIPPED
from vcsched.actions.eviction.search.preemptors import Preemptors, by_queue
from vcsched.answers.trials.outcome import outcome
from vcsched.answers.trials.simulated_cluster import SimulatedCluster
from vcsched.conf.arguments import Arguments
from vcsched.framework.api import Plugin, Session
from vcsched.framework.signatures import job_signature


def classes_of(ssn: Session, preemptors: Preemptors | None = None):
    return (preemptors or Preemptors()).find(ssn, lambda queue: True, lambda queue, jobs: jobs)


def names(classes) -> list[list[str]]:
    return [[job.name for job in jobs] for jobs in classes]


def test_a_class_that_can_be_helped_later_takes_part_unless_its_turn_is_over() -> None:
    world = LiveWorld(SHIPPED)
    world.nodes(1, cpu=8)
    for name, cpu in (("a", 2), ("b", 1), ("c", 2), ("d", 1)):
        world.gang(name, cpu=cpu, phase="Inqueue")
    ssn, helped = world.open(), {1000}
    [queue] = by_queue(ssn, classes_of(ssn), lambda task: task.request.get("cpu") in helped).values()
    jobs = iter(queue)
    assert next(jobs).name == "b"

    helped.add(2000)
    ssn.statement().pipeline(world.task("b-0"), ssn.nodes["n-0"])

    assert [job.name for job in jobs] == ["c", "d"]


class ByName(Plugin):
    """Tells equal jobs apart, and does not say how."""

    name = "by-name"

    def open(self, ssn: Session) -> None:
        ssn.allocatable.add(self, lambda queue, task: task.name == "a-0", hint=lambda queue, task: None)


def test_no_job_is_skipped_where_a_plugin_may_tell_equal_ones_apart() -> None:
    world = LiveWorld(SHIPPED)
    plugins = world.scheduler.plugins
    plugins.append((plugins[-1][0]._replace(plugin="by-name"), ByName(Arguments())))
    world.gang("a", cpu=1, phase="Inqueue")
    world.gang("b", cpu=1, phase="Inqueue")
    ssn = world.open()

    [queue] = by_queue(ssn, classes_of(ssn), lambda task: False).values()

    assert [job.name for job in queue] == ["a", "b"]


def test_what_changes_after_the_action_has_run_counts_in_the_next_session() -> None:
    world = LiveWorld(CAPACITY)
    world.nodes(1, cpu=2)
    world.gang("first", cpu=1, phase="Inqueue")
    world.gang("second", cpu=1, phase="Inqueue")
    preemptors, ssn = Preemptors(), world.open()
    assert names(classes_of(ssn, preemptors)) == [["first", "second"]]
    statement = ssn.statement()
    statement.allocate(world.task("first-0"), ssn.nodes["n-0"])
    statement.commit()
    ssn.close()

    assert names(classes_of(world.open(), preemptors)) == [["second"]]


def test_the_signature_of_a_job_follows_its_pods() -> None:
    world = LiveWorld(CAPACITY)
    world.gang("first", pods=2, min_member=1, cpu=1, phase="Inqueue")
    world.gang("second", pods=2, min_member=1, cpu=1, phase="Inqueue")
    preemptors, ssn = Preemptors(), world.open()
    assert job_signature(ssn, world.job("first")) == job_signature(ssn, world.job("second"))
    assert len(classes_of(ssn, preemptors)) == 1
    ssn.close()

    world.delete(world.get("Pod", "first-1"))

    assert len(classes_of(world.open(), preemptors)) == 2


def test_in_a_trial_nobody_goes_for_those_who_are_kept_waiting() -> None:
    world = LiveWorld(CAPACITY)
    world.priority_class("high", 1)
    world.nodes(1, cpu=2)
    world.running("low", cpu=2, on="n-0")
    world.play(2)
    world.gang("other", cpu=2, priority_class="high", phase="Inqueue")
    world.gang("mine", cpu=2, phase="Inqueue")
    world.sync()
    life = SimulatedCluster(world.cache, world.scheduler)
    life.turn_of(world.job("mine"))

    outcome(life, "default/mine")

    assert not life.evicted
