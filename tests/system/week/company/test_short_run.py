"""The company's short run in CI, its repeatability, and its place in `make week`."""

import hashlib
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.system.week import __main__ as command
from tests.system.week import report
from tests.system.week.company import events, evictions, play
from tests.system.week.company.bounds import BOUNDS, CONF, HOURS, SEED
from tests.system.week.company.figures import company_figures
from tests.system.week.company.play import play_company
from tests.system.week.judge.findings import Findings


@pytest.mark.slow
def test_the_short_run_meets_every_situation_and_no_figure_is_worse_than_its_bound():
    findings = play_company(SEED, HOURS, CONF)

    print(report.table({CONF: findings}, company_figures))
    sums = findings.sums
    assert [kind for kind in events.KINDS if not sums["events"][kind]] == []
    assert sums["evictions"][evictions.PREEMPTED] > 0
    assert sums["quota"]["hours"] > 0
    assert all(sums[topic].total() for topic in ("checked", "order", "explain facts"))
    assert not sums["limits"]
    assert BOUNDS.violations(findings, BOUNDS.recorded()[CONF]) == []


@pytest.mark.slow
def test_a_short_run_with_reclaim_breaks_no_limit():
    sums = play_company(1, HOURS, CONF).sums

    assert sums["evictions"][evictions.RECLAIMED] > 0
    assert not sums["limits"]


def test_every_figure_of_the_company_with_a_direction_has_a_bound():
    def names(sections):
        return {(section, name) for section, rows in sections.items() for name in rows}

    assert names(BOUNDS.recorded()[CONF]) == names(BOUNDS.bounds_of(Findings()))


def digest_of_all_writes(seed, hours, conf="plain", judged=False):
    """Return a hash of every version of every API object, with its names, UIDs and times."""
    digest = hashlib.sha256()

    def observe(cluster):
        cluster.api.registry.store.listeners.append(lambda _, change: digest.update(change.version.body))

    play_company(seed, hours, conf, judged=judged, observe=observe)
    return digest.hexdigest()


@pytest.mark.slow
def test_a_seed_gives_the_same_writes_in_another_process_and_without_the_judge():
    program = f"from {__name__} import digest_of_all_writes; print(digest_of_all_writes({SEED}, 2))"
    options = {"cwd": Path(__file__).parents[4], "env": os.environ | {"PYTHONHASHSEED": "77"}, "text": True}

    elsewhere = subprocess.check_output([sys.executable, "-c", program], **options)

    assert digest_of_all_writes(SEED, 2, judged=True) == elsewhere.strip()


@pytest.mark.slow
def test_the_command_plays_the_company_and_prints_how_to_repeat_it(capsys, monkeypatch):
    monkeypatch.setattr(play, "play_company", lambda seed, hours, conf: play_company(seed, hours // 24, conf))
    monkeypatch.setattr(command, "ProcessPoolExecutor", ThreadPoolExecutor)  # another process would lack that patch

    command.main(["--scenario", "company", "--seeds", "2", "--conf", "gang", "--days", "1", "--examples"])

    output = capsys.readouterr().out
    assert output.startswith("make week SEEDS=2 CONF=gang DAYS=1 ARGS=--scenario=company\n")
    assert re.search(r"GPU-hours in service +128\n", output)


@pytest.mark.parametrize(("flag", "value"), [("--conf", "shipped"), ("--autoscaler", "karpenter")])
def test_the_command_names_an_argument_that_the_company_does_not_have(capsys, flag, value):
    with pytest.raises(SystemExit, match="2"):
        command.main(["--scenario", "company", flag, value])

    assert f"error: argument {flag}: " in capsys.readouterr().err
