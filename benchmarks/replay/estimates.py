"""How many jobs of a trace start within the range that `when` gave for them, with the configuration in deploy/.

    python -m benchmarks.replay.estimates jobs.csv.xz nodes.csv --samples 50

The trace is replayed without stated run times. At evenly spaced arrivals, `when` is asked about one pending job, in
turn the youngest and a random one. A start counts as within the range if it is at most one period outside.
"""

import argparse
import random
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any

from benchmarks.replay.waiting import SHIPPED
from vcsched.answers.trials import when
from vcsched.answers.trials.ahead import is_in_line
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.estimates import ENOUGH
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.sources import read
from vcsched.conf.reader import parse
from vcsched.kube.objects import key_of


def sampled(course: Course, samples: int, seed: int) -> list[tuple[dict[str, Any], float]]:
    """Return estimates, each with the seconds after which its job started; infinity if it never did."""
    arrivals, state, chance = course.workload.arrivals, course.cache.cluster_state, random.Random(seed)
    numbers = {key_of(arrival.group): number for number, arrival in enumerate(arrivals) if arrival.group is not None}
    step = max(1, len(arrivals) // samples)
    due, asked = chance.randrange(step), list[tuple[dict[str, Any], int, float]]()
    for moved in course.run():
        if due >= len(arrivals) or len(asked) == samples:
            if all(number in course.started_s for _, number, _ in asked):
                break
            continue
        is_due = moved.sign > 0 and course.now_s >= arrivals[due].at_s and state.lengths.seen >= ENOUGH
        if is_due and (pending := [job for job in state.pending_jobs().values() if is_in_line(job)]):
            job = chance.choice(pending) if len(asked) % 2 else max(pending, key=lambda job: job.created)
            answer = Branch(partial(_estimate, course, job.key)).answer(600.0)
            asked.append((answer, numbers[job.key], course.now_s))
            while due < len(arrivals) and arrivals[due].at_s <= course.now_s:
                due += step
    return [(answer, course.started_s.get(number, float("inf")) - at) for answer, number, at in asked]


def _estimate(course: Course, key: str) -> Any:
    course.cache.drain()
    when.COURSE_S = 120.0  # the result must not depend on the load of the machine
    return when.when(course.cache, course.scheduler, {"key": key})


def main() -> None:
    """Print the figures of one trace."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("jobs", type=Path)
    parser.add_argument("nodes", type=Path)
    parser.add_argument("--samples", type=int, default=50)
    parser.add_argument("--period", type=float, default=60.0)
    parser.add_argument("--seed", type=int, default=1)
    args = parser.parse_args()
    course = Course(read(args.jobs, args.nodes), parse(SHIPPED.read_text()), seed=args.seed, period_s=args.period)
    found = sampled(course, args.samples, args.seed)
    ranges = [(*answer["between"], waited) for answer, waited in found if None not in answer["between"]]
    early = sum(waited < low - args.period for low, _, waited in ranges)
    late = sum(waited > high + args.period for _, high, waited in ranges)
    print(f"{len(found)} estimates, {len(ranges)} with a range")
    print(f"within {len(ranges) - early - late}, earlier {early}, later {late}")
    print(f"median width {median(high - low for low, high, _ in ranges) / 3600:.1f} h")
    print(f"median ratio of latest to earliest {median(high / max(1, low) for low, high, _ in ranges):.0f}")
    print(f"median wait {median(waited for _, _, waited in ranges) / 3600:.1f} h")


if __name__ == "__main__":
    main()
