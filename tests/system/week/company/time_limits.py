"""Play the company without and with default time limits, and print what they do to gaps and estimates."""

import argparse
import itertools
import statistics
from collections import Counter
from concurrent.futures import ProcessPoolExecutor

from tests.system.week.clock import HOUR
from tests.system.week.company.figures import company_figures
from tests.system.week.company.play import play_company
from tests.system.week.judge.findings import Findings
from vcsched.kube.keys import DEFAULT_TIME_LIMIT, REASON_TIME_LIMIT_REACHED

_SAMPLE_S = 6 * HOUR
_SHOWN = "working, %", "idle beside a job that fits, %"


def play(limit, seed, hours):
    """Return the judge's findings, some counts, and by how many hours each estimate was later than the start."""
    counts, estimates, lateness = Counter(), [], []

    def observe(cluster):
        def sample():
            rows = {row.name: row for row in cluster.waiting_rows()}
            for job in [job for job in cluster.jobs.values() if job.is_waiting and job.name in rows]:
                row = rows[job.name]
                counts["waiting"] += 1
                if row.starts_in_seconds is not None:
                    counts["guessed" if row.start_is_guessed else "from known ends"] += 1
                    estimates.append((job, job.starts, cluster.clock.now + row.starts_in_seconds))
            cluster.clock.after(_SAMPLE_S, sample)

        def compare(pod, _):
            for job, starts, at in [each for each in estimates if each[0] is pod.job and pod.job.starts > each[1]]:
                estimates.remove((job, starts, at))
                lateness.append((at - cluster.clock.now) / HOUR)

        for queue in "research", "product":
            cluster.clock.after(1, cluster.annotate_queue, queue, {DEFAULT_TIME_LIMIT: limit})
        cluster.clock.after(_SAMPLE_S, sample)
        cluster.watch_pods(compare)
        cluster.on_event = lambda event: counts.update(
            [f"ended {event.about.kind}"] * (event.reason == REASON_TIME_LIMIT_REACHED)
        )

    return play_company(seed, hours, observe=observe), counts, lateness


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.system.week.company.time_limits", description=__doc__)
    parser.add_argument("--seeds", type=int, nargs="+", required=True)
    parser.add_argument("--limits", nargs="+", default=["0", "30h", "12h"], help="default: %(default)s")
    parser.add_argument("--days", type=int, default=7)
    asked = parser.parse_args()
    with ProcessPoolExecutor() as pool:
        runs = {run: pool.submit(play, *run, 24 * asked.days) for run in itertools.product(asked.limits, asked.seeds)}
        for limit in asked.limits:
            total, counts, lateness = Findings(), Counter(), []
            for findings, more, later in (runs[limit, seed].result() for seed in asked.seeds):
                total.merge(findings)
                counts += more
                lateness += later
            figures = company_figures(total)
            shown = {each.name: each.value for part in figures.values() for each in part if each.name in _SHOWN}
            others = {each.name: each.value for part in ("Limits", "Order of starts", "Log") for each in figures[part]}
            errors = {"median error of estimates, hours": round(statistics.median(map(abs, lateness or [0])), 1)}
            print(f"default time limit {limit}", flush=True)
            for name, value in (shown | others | dict(counts) | errors).items():
                print(f"  {name}: {value}", flush=True)
            for (topic, kind), examples in total.examples.items():
                for example in examples if topic == "limits" else ():
                    print(f"  {kind}{example}", flush=True)


if __name__ == "__main__":
    main()
