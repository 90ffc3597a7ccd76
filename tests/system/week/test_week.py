"""The short week of CI, and the command `make week`."""

import re

import pytest

from tests.system.week import bounds, report
from tests.system.week.__main__ import main
from tests.system.week.bounds import BOUNDS
from tests.system.week.judge.findings import Findings
from tests.system.week.play import play


def findings_of(working, idle):
    findings = Findings()
    findings.add("GPU-hours", "in service", 100)
    findings.add("GPU-hours", "working", working)
    findings.add("idle", "other", idle)
    return findings


@pytest.mark.slow
@pytest.mark.parametrize("conf", bounds.CONFS)
def test_no_figure_of_the_short_week_is_worse_than_its_bound(conf):
    findings = play(conf, bounds.SEED, bounds.DAYS)

    print(report.table({conf: findings}))
    assert BOUNDS.violations(findings, BOUNDS.recorded()[conf]) == []


@pytest.mark.parametrize("conf", bounds.CONFS)
def test_every_figure_with_a_direction_has_a_bound(conf):
    def names(sections):
        return {(section, name) for section, rows in sections.items() for name in rows}

    assert names(BOUNDS.recorded()[conf]) == names(BOUNDS.bounds_of(Findings()))


def test_only_a_worse_figure_violates_its_bound():
    recorded = BOUNDS.bounds_of(findings_of(working=70, idle=5))

    assert BOUNDS.violations(findings_of(working=71, idle=4), recorded) == []
    assert BOUNDS.violations(findings_of(working=69, idle=6), recorded) == [
        "GPUs: working, % is 69.0; it must be at least 70.0",
        "GPUs: idle beside a job that fits, % is 6.0; it must be at most 5.0",
    ]


def test_the_table_sums_the_seeds_of_each_configuration():
    both = findings_of(working=70, idle=5)
    both.merge(findings_of(working=50, idle=2))

    table = report.table({"shipped": both, "sharing": findings_of(working=80, idle=0)})

    assert re.search(r"^  working, % +60.0 +80.0$", table, re.MULTILINE)
    assert re.search(r"^    other +7 +0$", table, re.MULTILINE)


@pytest.mark.slow
def test_the_command_prints_how_to_repeat_it_and_examples_and_the_table(capsys):
    main(["--seeds", "2", "--conf", "impatient", "--days", "1", "--examples"])

    output = capsys.readouterr().out
    assert output.startswith("make week SEEDS=2 CONF=impatient DAYS=1\n")
    assert re.search(r"seed 2 at \S+Z: \w+-0-\d+ ", output)
    assert re.search(r"GPU-hours in service +[23],\d\d\d\n", output)


@pytest.mark.parametrize(("flag", "value"), [("--seeds", "1,x"), ("--conf", "shiped"), ("--days", "0")])
def test_the_command_names_a_bad_argument(capsys, flag, value):
    with pytest.raises(SystemExit, match="2"):
        main([flag, value])

    assert f"{flag}: {value!r} is not" in capsys.readouterr().err
