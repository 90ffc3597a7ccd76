"""Several schedulers divide nodes, pods and PodGroups by a hash, each thing to exactly one."""

from typing import Any

import pytest

from vcsched.kube.keys import GROUP_NAME
from vcsched.kube.objects import Node, ObjectMeta, OwnerReference, Pod, PodGroup, PodSpec
from vcsched.kube.watch.filters import own_part
from vcsched.kube.watch.ring import Ring


@pytest.mark.parametrize(
    ("name", "ordinal"),
    [
        ("node-0", 2),
        ("node-1", 0),
        ("node-2", 0),
        ("node-3", 2),
        ("job-a", 0),
        ("job-b", 1),
        ("job-c", 2),
        ("kwok-node-100", 2),
    ],
)
def test_names_belong_to_whom_the_reference_gives_them(name: str, ordinal: int) -> None:
    assert Ring("volcano-scheduler", 3).owner(name) == ordinal


def keepers(obj: Any, names: tuple[str, ...] = ("volcano",)) -> list[int]:
    """The schedulers that keep an object."""
    ring = Ring("volcano-scheduler", 3)
    return [i for i in range(3) if own_part(names, lambda key, i=i: ring.owner(key) == i)[type(obj)](obj)]


def meta(name: str, *, owner: str = "", group: str = "") -> ObjectMeta:
    owners = (OwnerReference(name=owner),) if owner else ()
    return ObjectMeta(name=name, owner_references=owners, annotations={GROUP_NAME: group} if group else {})


def test_a_node_has_one_scheduler() -> None:
    assert keepers(Node(metadata=meta("node-0"))) == [2]


def test_pods_and_podgroup_of_a_job_are_with_the_same_scheduler() -> None:
    spec = PodSpec(scheduler_name="volcano")
    assert keepers(PodGroup(metadata=meta("job-b-1234", owner="job-b"))) == [1]
    assert keepers(Pod(metadata=meta("job-b-worker-0", owner="job-b", group="job-b-1234"), spec=spec)) == [1]


def test_pods_that_nobody_owns_go_with_their_podgroup() -> None:
    spec = PodSpec(scheduler_name="volcano")
    assert keepers(PodGroup(metadata=meta("job-c"))) == [2]
    assert [keepers(Pod(metadata=meta(f"p-{i}", group="job-c"), spec=spec)) for i in range(9)] == [[2]] * 9


def test_a_pod_alone_is_with_the_podgroup_that_was_made_for_it() -> None:
    pod = ObjectMeta(name="job-b", uid="77", annotations={GROUP_NAME: "podgroup-77"})
    assert keepers(PodGroup(metadata=meta("podgroup-77", owner="job-b"))) == [1]
    assert keepers(Pod(metadata=pod, spec=PodSpec(scheduler_name="volcano"))) == [1]


def test_a_pod_on_a_node_counts_for_whoever_has_the_node_whosever_it_is() -> None:
    foreign = PodSpec(scheduler_name="other", node_name="node-1")
    assert keepers(Pod(metadata=meta("a"), spec=foreign)) == [0]
    assert keepers(Pod(metadata=meta("a"), spec=PodSpec(scheduler_name="other"))) == []


def test_after_a_new_division_a_pod_counts_for_its_node_and_for_its_job() -> None:
    spec = PodSpec(scheduler_name="volcano", node_name="node-1")
    assert keepers(Pod(metadata=meta("a", owner="job-b"), spec=spec)) == [0, 1]
