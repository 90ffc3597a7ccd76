"""Simulate a week of cluster life for each seed and configuration, and print the judge's figures over all seeds."""

import argparse
import itertools
import random
import sys
from concurrent.futures import ProcessPoolExecutor
from functools import partial

from tests.system.week import report
from tests.system.week.cluster.scheduler import CONFIGURATIONS
from tests.system.week.company import configurations
from tests.system.week.company.figures import company_figures
from tests.system.week.company.play import play_company_days
from tests.system.week.figures import figures, scaling_figures
from tests.system.week.judge.findings import Findings
from tests.system.week.play import play, play_scaling
from tests.system.week.scaling.cluster import AUTOSCALERS

_SCENARIOS = {"teams": (CONFIGURATIONS, "shipped,sharing"), "company": (configurations.CONFIGURATIONS, "plain,gang")}
"""The configurations of each scenario, and those that are played by default."""


def _seeds(text):
    if not all(word.isdecimal() for word in text.split(",")):
        raise argparse.ArgumentTypeError(f"{text!r} is not a list of numbers, such as 1,2")
    return list(dict.fromkeys(map(int, text.split(","))))


def _days(text):
    if not (text.isdecimal() and int(text)):
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number of 1 or more")
    return int(text)


def _parse(arguments):
    parser = argparse.ArgumentParser(prog="python -m tests.system.week", description=__doc__)
    parser.add_argument("--scenario", choices=_SCENARIOS, default="teams", help="default: %(default)s")
    parser.add_argument("--seeds", type=_seeds, default=random.sample(range(10**6), 2), help="default: two new ones")
    parser.add_argument("--conf", help="default: shipped,sharing; also impatient. For the company: plain,gang")
    parser.add_argument("--days", type=_days, default=7, help="default: %(default)s")
    parser.add_argument("--examples", action="store_true", help="also show the largest cases of each finding")
    parser.add_argument("--autoscaler", choices=AUTOSCALERS, help="buy the H100s on demand; default: a fixed cluster")
    asked = parser.parse_args(arguments)
    known, default = _SCENARIOS[asked.scenario]
    text = default if asked.conf is None else asked.conf
    asked.conf = list(dict.fromkeys(text.split(",")))
    if not known.keys() >= set(asked.conf):
        parser.error(f"argument --conf: {text!r} is not a list of {', '.join(known)}")
    if asked.autoscaler and asked.scenario == "company":
        parser.error("argument --autoscaler: the company has no node pools; leave out --scenario")
    return asked


def main(arguments=None):
    asked = _parse(arguments)
    if asked.scenario == "company":
        run, figures_of, option = play_company_days, company_figures, " ARGS=--scenario=company"
    elif asked.autoscaler:
        run, figures_of = partial(play_scaling, asked.autoscaler), scaling_figures
        option = f" ARGS=--autoscaler={asked.autoscaler}"
    else:
        run, figures_of, option = play, figures, ""
    seeds, confs = ",".join(map(str, asked.seeds)), ",".join(asked.conf)
    print(f"make week SEEDS={seeds} CONF={confs} DAYS={asked.days}{option}", flush=True)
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
