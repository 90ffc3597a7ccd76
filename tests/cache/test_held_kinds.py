"""A new kind of held resource is one class and one registration. docs/architecture.md shows this one."""

from pathlib import Path

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.matrix.situations import SHARE_PLUGINS
from vcsched.answers.recorder import Recorder
from vcsched.answers.trials.when import when
from vcsched.cache.held.kind import HeldResource
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.sources import recording
from vcsched.features import RESOURCES
from vcsched.model.amounts.charge import exactly

pytestmark = pytest.mark.slow

SEATS = "example.com/seats"


class HeldSeats(HeldResource):
    """Licence seats. A node's label says how many it has, and a pod with the annotation takes one."""

    name = "seats"
    reads = frozenset({SEATS})

    def applies(self, task):
        return SEATS in task.pod.metadata.annotations

    def offered(self, node):
        return {SEATS: 1000.0 * int(node.labels.get(SEATS, 0))}

    def charge(self, task):
        return exactly({SEATS: 1000.0})

    def annotations(self, task):
        return {"example.com/licence-server": task.node.name}


@pytest.fixture(autouse=True)
def registered():
    RESOURCES.append(HeldSeats)
    yield
    RESOURCES.remove(HeldSeats)


def with_two_seats(**options):
    cluster = Cluster(configuration(**options))
    cluster.node("n", cpu=64, labels={SEATS: "2"})
    return cluster


def add_job(cluster, name, pods=1, **options):
    cluster.gang(name, pods=pods, min_member=1, cpu=1, annotations={SEATS: ""}, **options)


def test_a_new_kind_is_given_out_once_and_when_knows_when_it_is_free():
    cluster = with_two_seats()
    add_job(cluster, "first", pods=2, spec={"activeDeadlineSeconds": 1000})
    cluster.step()
    add_job(cluster, "second")
    cluster.step()

    assert cluster.pods_of("first")[0]["metadata"]["annotations"]["example.com/licence-server"] == "n"
    assert f"no {SEATS} is free" in cluster.why("second")
    assert 950 <= cluster.ask(when, key="default/second")["seconds"] <= 1100


@pytest.mark.parametrize("shares", SHARE_PLUGINS)
def test_a_new_kind_counts_in_shares_and_is_reclaimed(shares):
    cluster = with_two_seats(evicts="reclaim", shares=shares)
    for queue in "ab":
        cluster.queue(queue, deserved={SEATS: 1})
    add_job(cluster, "a", pods=2, queue="a")
    cluster.step()

    add_job(cluster, "b", pods=2, queue="b")
    cluster.settle()

    assert (cluster.nodes_of("a"), cluster.nodes_of("b")) == (["n"], ["n"])


def test_a_pod_may_come_before_any_node_offers_the_new_kind():
    cluster = Cluster(configuration())
    add_job(cluster, "early")
    cluster.step()

    cluster.node("n", cpu=64, labels={SEATS: "1"})
    cluster.step(times=2)

    assert cluster.nodes_of("early") == ["n"]


def test_a_new_kind_is_recorded_and_replayed(tmp_path):
    cluster = with_two_seats()
    cluster.step()
    path = Recorder(str(tmp_path)).begin(cluster.cache, cluster.scheduler, {"seconds": 700})
    for name in ("first", "second", "third"):
        add_job(cluster, name, run_seconds=300)
    cluster.step(20, times=38)

    course = Course(recording.read(Path(path)), cluster.configuration)
    list(course.run())

    first, second, third = sorted(course.started_s.values())
    assert (second - first, third - first) == (0, 300)
