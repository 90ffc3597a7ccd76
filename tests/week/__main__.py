"""Simulate a week of cluster life for each seed and configuration, and print the judge's figures over all seeds."""

import argparse
import itertools
import random
import sys
from concurrent.futures import ProcessPoolExecutor
from functools import partial

from tests.week import report
from tests.week.cluster.scheduler import CONFIGURATIONS
from tests.week.figures import figures, scaling_figures
from tests.week.judge.findings import Findings
from tests.week.play import play, play_scaling
from tests.week.scaling.cluster import AUTOSCALERS


def _seeds(text):
    if not all(word.isdecimal() for word in text.split(",")):
        raise argparse.ArgumentTypeError(f"{text!r} is not a list of numbers, such as 1,2")
    return list(dict.fromkeys(map(int, text.split(","))))


def _confs(text):
    if not CONFIGURATIONS.keys() >= set(text.split(",")):
        raise argparse.ArgumentTypeError(f"{text!r} is not a list of {', '.join(CONFIGURATIONS)}")
    return list(dict.fromkeys(text.split(",")))


def _days(text):
    if not (text.isdecimal() and int(text)):
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number of 1 or more")
    return int(text)


def main(arguments=None):
    parser = argparse.ArgumentParser(prog="python -m tests.week", description=__doc__)
    parser.add_argument("--seeds", type=_seeds, default=random.sample(range(10**6), 2), help="default: two new ones")
    parser.add_argument("--conf", type=_confs, default="shipped,sharing", help="default: %(default)s; also impatient")
    parser.add_argument("--days", type=_days, default=7, help="default: %(default)s")
    parser.add_argument("--examples", action="store_true", help="also show the largest cases of each finding")
    parser.add_argument("--autoscaler", choices=AUTOSCALERS, help="buy the H100s on demand; default: a fixed cluster")
    asked = parser.parse_args(arguments)
    command = f"make week SEEDS={','.join(map(str, asked.seeds))} CONF={','.join(asked.conf)} DAYS={asked.days}"
    print(f"{command} ARGS=--autoscaler={asked.autoscaler}" if asked.autoscaler else command, flush=True)
    run, figures_of = (
        (partial(play_scaling, asked.autoscaler), scaling_figures) if asked.autoscaler else (play, figures)
    )
    totals = {conf: Findings() for conf in asked.conf}
    with ProcessPoolExecutor() as pool:
        weeks = {week: pool.submit(run, *week, asked.days) for week in itertools.product(asked.conf, asked.seeds)}
        for done, ((conf, seed), findings) in enumerate(weeks.items(), 1):
            totals[conf].merge(findings.result())
            print(f"{done} of {len(weeks)} done: {conf}, seed {seed}", file=sys.stderr)
    if asked.examples:
        print(report.examples(totals))
    print(report.table(totals, figures_of))


if __name__ == "__main__":
    main()
