"""Which failures use a retry."""

import msgspec
import pytest

from vcsched.controllers.heartbeats import Liveness
from vcsched.controllers.pod_status import DISRUPTED, OUT_OF_MEMORY, REJECTED, TIME_LIMIT, WatchedPod, cause_of
from vcsched.controllers.retry.counting import RunCounts
from vcsched.controllers.retry.verdicts import (
    CRASHED,
    EXCUSED,
    FURTHER_RUN,
    RESTARTED,
    SURVIVOR,
    WATCHED,
    Rank,
    Runs,
    next_verdicts,
)

TARGET = {"conditions": [{"type": "DisruptionTarget", "status": "True"}]}
LOW = "The node was low on resource: memory. "
ABOVE = "Container main was using 9Gi, request is 1Gi, has larger consumption of memory. "


def exited(reason, field="containerStatuses"):
    return {field: [{"state": {"terminated": {"exitCode": 1, "reason": reason}}}]}


@pytest.mark.parametrize(
    ("status", "cause"),
    [
        (exited("Error"), ""),
        (exited("Error") | TARGET, DISRUPTED),
        (exited("Unknown"), DISRUPTED),
        (exited("ContainerStatusUnknown") | exited("Error", "initContainerStatuses"), ""),
        (exited("ContainerStatusUnknown") | {"reason": "Evicted"}, ""),
        (exited("OOMKilled"), OUT_OF_MEMORY),
        (TARGET | {"message": LOW + ABOVE}, OUT_OF_MEMORY),
        (TARGET | {"message": LOW}, DISRUPTED),
        (TARGET | {"reason": "DeadlineExceeded"}, TIME_LIMIT),
        ({"reason": "UnexpectedAdmissionError"}, REJECTED),
        ({"reason": "Evicted", "message": "Pod was rejected: The node had condition: [DiskPressure]."}, REJECTED),
        ({"reason": "SysctlForbidden", "message": "Pod was rejected: forbidden sysctl"}, ""),
    ],
)
def test_the_status_of_a_pod_tells_why_it_failed(status, cause):
    spec = {"containers": [{"resources": {"requests": {"memory": "1Gi"}}}]}

    assert cause_of(msgspec.convert({"spec": spec, "status": status | {"phase": "Failed"}}, WatchedPod)) == cause


def rank(started_s=1, failed_s=0, verdict=WATCHED, node="n", cause="", **more):
    return Rank("p", "", node, verdict, cause, failed=bool(failed_s), started_s=started_s, finished_s=failed_s, **more)


def judged(*ranks, **nodes):
    """Write one verdict at a time, as if the controller were restarted after each."""
    while found := next_verdicts(ranks, Liveness(**nodes)):
        found[-1][0].verdict = found[-1][1]
    return [each.verdict for each in ranks]


@pytest.mark.parametrize("cause", [DISRUPTED, REJECTED])
def test_a_disruption_excuses_the_pods_that_ran_and_not_their_successors(cause):
    gang = rank(1, 50, cause=cause), rank(1, 49), rank(1, 51)

    assert judged(*gang) == [("False", cause), EXCUSED, EXCUSED]
    assert judged(*gang, rank(60, 70), rank(60))[3:] == [CRASHED, WATCHED]


def test_a_pod_that_waits_for_a_node_is_no_survivor():
    assert judged(rank(cause=DISRUPTED), rank(), rank(0, node="")) == [WATCHED, SURVIVOR, WATCHED]


@pytest.mark.parametrize(
    ("nodes", "verdict"), [({"until_s": 40}, WATCHED), ({"until_s": 60}, CRASHED), ({"lost": "n"}, EXCUSED)]
)
def test_an_error_counts_only_if_the_other_nodes_have_outlived_it(nodes, verdict):
    assert judged(rank(1, 50), rank(), **nodes)[0] == verdict


@pytest.mark.parametrize("cause", [TIME_LIMIT, OUT_OF_MEMORY])
def test_a_limit_is_never_excused_and_excuses_nothing(cause):
    assert judged(rank(1, 50, SURVIVOR, cause=cause)) == [("True", cause)]
    assert judged(rank(1, 50, cause=cause), rank(1, 51))[1] == CRASHED


def test_a_gang_restarts_once_when_a_new_pod_fails_beside_a_survivor():
    survivor = rank(verdict=SURVIVOR)
    assert judged(survivor, rank(60)) == [SURVIVOR, WATCHED]
    assert judged(survivor, rank(60), rank(60, 70)) == [RESTARTED] * 3

    survivor.deleting = True
    assert judged(survivor, rank(80, 90))[1] == CRASHED


@pytest.mark.parametrize(("is_kept", "verdict"), [(False, RESTARTED), (True, SURVIVOR)])
def test_the_survivors_of_a_lost_rank_restart_at_once_unless_their_gang_is_kept(is_kept, verdict):
    lost = rank(1, 50, cause=DISRUPTED)

    assert judged(lost, rank(is_kept=is_kept), rank(1, 49)) == [("False", DISRUPTED), verdict, EXCUSED]
    assert judged(lost, rank(60))[1] == WATCHED


def test_all_ranks_restart_when_one_is_replaced_and_only_once():
    survivor, replacement = rank(), rank(0, node="", runs=Runs(1))
    assert judged(rank(1, 50, CRASHED), survivor) == [CRASHED, WATCHED]
    assert judged(survivor, replacement) == [RESTARTED, WATCHED]

    assert judged(rank(70, runs=Runs(1)), rank(0, node="", runs=Runs(1))) == [WATCHED, WATCHED]


def test_a_run_that_asks_for_another_is_excused_once_all_its_pods_have_ended():
    gang = rank(1, 50, asks_for_run=True, max_runs=2), rank(1, 49, max_runs=2), rank(max_runs=2)
    assert judged(*gang) == [WATCHED, WATCHED, FURTHER_RUN]

    gang[2].failed = True
    assert judged(*gang) == [FURTHER_RUN] * 3
    assert judged(*gang, rank(60, 70, runs=Runs(1, 1), max_runs=2))[3] == CRASHED


def test_a_pod_that_fails_after_the_limit_of_another_asks_too_but_not_an_earlier_one():
    late, early = ([rank(1, at, max_runs=2, limit_s=51), rank(max_runs=2, limit_s=50)] for at in (50, 49))

    assert (judged(*late)[1], judged(*early)) == (FURTHER_RUN, [CRASHED, WATCHED])


@pytest.mark.parametrize("cause", ["", TIME_LIMIT])
def test_the_last_run_that_is_allowed_gets_no_further_one(cause):
    assert judged(rank(1, 50, cause=cause, asks_for_run=True, runs=Runs(5, 2), max_runs=3))[0].status == "True"


def test_an_evicted_pod_that_asks_for_a_run_keeps_its_place_in_the_queue():
    gang = rank(1, 50, cause=DISRUPTED, asks_for_run=True, max_runs=9), rank(1, 50, asks_for_run=True, max_runs=9)

    assert judged(*gang) == [("False", DISRUPTED), EXCUSED]


def test_runs_are_counted_by_the_pods_that_have_run():
    counts = RunCounts()
    for each in rank(0, node=""), rank(1, 2, cause=REJECTED):
        counts.note("job", each, is_over=True)
    assert counts.for_new("job") == Runs(0, 0)

    for each in rank(1, 50), rank(1, 51), rank(60, 70, FURTHER_RUN, runs=Runs(1)), rank(1, 50):
        counts.note("job", each, is_over=True)
    assert (counts.for_new("job"), counts.for_new("other")) == (Runs(2, 1), Runs(0, 0))
