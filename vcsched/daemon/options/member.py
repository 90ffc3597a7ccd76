"""Takes the settings for hash sharding from Volcano's environment variables: how many schedulers there are, and which
of them this process is (spec 02 §9.3).
"""

from collections.abc import Mapping

from vcsched.kube.settings import Member


def member_of(environment: Mapping[str, str]) -> Member | None:
    """Return this scheduler's place among several that divide nodes and jobs by a hash, or None if that is not enabled.

    Raises ValueError if `SCHEDULER_POD_NAME` or `SCHEDULER_NUM` is invalid.
    """
    if environment.get("MULTI_SCHEDULER_ENABLE") != "true":
        return None
    pod, number = environment.get("SCHEDULER_POD_NAME", ""), environment.get("SCHEDULER_NUM", "1")
    base, _, ordinal = pod.rpartition("-")
    if not base or not ordinal.isdecimal():
        raise ValueError(f'SCHEDULER_POD_NAME is "{pod}", not the name of a StatefulSet\'s pod such as scheduler-0')
    if not number.isdecimal() or int(number) < 1:
        raise ValueError(f'SCHEDULER_NUM is "{number}", not the number of schedulers')
    return Member(base, int(ordinal), int(number))
