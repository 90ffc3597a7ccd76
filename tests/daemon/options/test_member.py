"""The environment that divides a cluster among several schedulers."""

import pytest

from vcsched.daemon.options.flags import parse_options
from vcsched.daemon.options.member import member_of
from vcsched.daemon.options.settings import lease_of
from vcsched.kube.settings import Member


def environment(pod: str, number: str | None = "3") -> dict[str, str]:
    given = {"MULTI_SCHEDULER_ENABLE": "true", "SCHEDULER_POD_NAME": pod}
    return given if number is None else {**given, "SCHEDULER_NUM": number}


def test_nothing_is_divided_unless_exactly_true_is_said() -> None:
    assert member_of({}) is None
    assert member_of({**environment("volcano-scheduler-1"), "MULTI_SCHEDULER_ENABLE": "True"}) is None


def test_the_pod_s_name_says_which_one_it_is() -> None:
    assert member_of(environment("volcano-scheduler-1")) == Member("volcano-scheduler", 1, 3)
    assert member_of(environment("s-0", None)) == Member("s", 0, 1)


@pytest.mark.parametrize(
    ("pod", "number", "part"),
    [
        ("scheduler", "3", 'SCHEDULER_POD_NAME is "scheduler"'),
        ("scheduler-7d9f", "3", "SCHEDULER_POD_NAME"),
        ("", "3", "SCHEDULER_POD_NAME"),
        ("scheduler-0", "0", 'SCHEDULER_NUM is "0"'),
        ("scheduler-0", "many", "SCHEDULER_NUM"),
    ],
)
def test_what_does_not_say_who_we_are_is_refused(pod: str, number: str, part: str) -> None:
    with pytest.raises(ValueError, match=part):
        member_of(environment(pod, number))


def test_each_leads_its_own_part_also_without_leader_election() -> None:
    lease = lease_of(parse_options(["--leader-elect=false"])[0], Member("volcano-scheduler", 2, 3))

    assert lease is not None
    assert lease.name == "volcano-2"
