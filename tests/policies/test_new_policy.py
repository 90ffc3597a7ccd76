"""A new policy needs only its class and a line in the table. docs/architecture.md shows this one."""

from pathlib import Path

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from vcsched.answers.recorder import Recorder
from vcsched.cache.policy import Policy
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.sources import recording
from vcsched.features import POLICIES, new_cache
from vcsched.kube.link import Deleted, Upsert
from vcsched.kube.objects import Namespace, Node, decode

FROZEN = "example.com/frozen"


class FrozenPods(Policy):
    reads = frozenset({FROZEN})

    def hold_reason(self, pod):
        return f"the pod has the annotation {FROZEN}" if FROZEN in pod.metadata.annotations else ""


@pytest.fixture
def cluster():
    POLICIES.append(FrozenPods)
    made = Cluster(configuration())
    made.node("n", cpu=4)
    yield made
    POLICIES.remove(FrozenPods)


def test_a_new_policy_holds_a_pod_until_its_annotation_is_removed(cluster):
    (pod,) = cluster.gang("frozen", cpu=1, annotations={FROZEN: ""}).pods
    cluster.gang("other", cpu=1)
    cluster.step(times=2)
    assert (cluster.bound("frozen"), cluster.bound("other")) == (0, 1)

    del pod["metadata"]["annotations"][FROZEN]
    cluster.upsert([pod])
    cluster.step(times=2)

    assert cluster.bound("frozen") == 1


def test_a_new_policy_holds_the_same_pod_in_a_replay(cluster, tmp_path):
    cluster.step()
    path = Recorder(str(tmp_path)).begin(cluster.cache, cluster.scheduler, {"seconds": 100})
    cluster.gang("frozen", cpu=1, run_seconds=30, annotations={FROZEN: ""})
    cluster.gang("other", cpu=1, run_seconds=30)
    cluster.step(20, times=7)

    course = Course(recording.read(Path(path)), cluster.configuration)
    list(course.run())

    assert len(course.started_s) == 1


@pytest.mark.inside
@pytest.mark.usefixtures("object_faults_expected")
def test_an_error_in_one_policy_hides_no_event_from_the_next(monkeypatch):
    seen = []

    class Failing(Policy):
        def arrived(self, obj):
            raise KeyError

        leaves = arrived

    class Next(Policy):
        def arrived(self, obj):
            seen.append(type(obj).__name__)

        leaves = arrived

    monkeypatch.setattr("vcsched.features.POLICIES", [*POLICIES, Failing, Next])
    cache = new_cache()

    cache.link.put(Upsert(decode(Namespace, b'{"metadata": {"name": "team", "uid": "1"}}')))
    cache.link.put(Deleted(Namespace, "team", "1"))
    cache.drain()

    assert seen == ["Namespace", "Deleted"]


@pytest.mark.inside
@pytest.mark.usefixtures("object_faults_expected")
def test_a_deleted_node_leaves_the_cluster_state_although_a_policy_fails_on_it(monkeypatch):
    class Failing(Policy):
        def node_changed(self, node, *, is_gone=False):
            if is_gone:
                raise KeyError

    monkeypatch.setattr("vcsched.features.POLICIES", [Failing, *POLICIES])
    cache = new_cache()

    cache.link.put(Upsert(decode(Node, b'{"metadata": {"name": "n", "uid": "1"}}')))
    cache.link.put(Deleted(Node, "n", "1"))
    cache.drain()

    assert not cache.cluster_state.nodes_by_name
    assert not any(cache.cluster_state.node_at)
