"""The pods of a job for several nodes put the time of its submission in their names."""

import os
import shutil
import time
from types import SimpleNamespace

import pytest

from tests.cli.container import _at_home  # noqa: F401
from tests.cli.slurm.steps import job_of, lines
from vcsched.cli.submit import stamps

pytestmark = pytest.mark.slow
SUBMITTED = 1_000_000_000  # 2001-09-09 01:46:40 UTC


@pytest.fixture(autouse=True)
def _long_ago(monkeypatch):
    monkeypatch.setattr(stamps, "time", SimpleNamespace(time=lambda: SUBMITTED))


@pytest.mark.parametrize("program", [each for each in ("date", "busybox") if shutil.which(each)])
@pytest.mark.parametrize(
    ("body", "name"),
    [
        ("OUT=runs/$(date +%Y%m%d-%H%M%S) # of this run", "runs/20010909-014640"),
        ('export OUT="${OUT:-a_$(date -u "+%H%M")_b}"', "a_0146_b"),
        ("DAY=`date +%F`; OUT=$DAY/$(date +%H)/$(date +%M)", "2001-09-09/01/46"),
        ("if true; then OUT=run-$(date +%s); fi", f"run-{SUBMITTED}"),
        ("f() {\n true\n}\nfor i in 1; do f; done\nOUT=$(date -Iseconds | cut -c-19)", "2001-09-09T01:46:40"),
        ("echo a >log-$(date +%F); OUT=log-$(date +%F); OUT=$(ls $OUT)", "log-2001-09-09"),
        ("set -- runs/$(date +%T); OUT=$1", "runs/01:46:40"),
    ],
)
def test_a_time_stamp_in_a_name_is_that_of_the_submission(body, name, program, tmp_path, monkeypatch):
    (tmp_path / "date").symlink_to(shutil.which(program))
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    job = job_of("-N2", f'{body}\nenv echo "$OUT" | cat', "-e TZ=UTC")

    assert (lines(job, 0), lines(job, 1), "may differ" in job.done.stderr) == ([name], [name], False)


@pytest.mark.parametrize(
    ("directives", "body", "is_warned_of"),
    [
        ("-N1", "OUT=$(date +%Y); export OUT; printenv OUT", False),
        ("-N2", "START=$(date +%s); date -d @$START +%Y", False),
        ("-N2", "LEFT=$((0-$(date +%s))); date -d @${LEFT#-} +%Y", False),
        ("-N2", "LEFT=$(echo 0-$(date +%s) | cut -c3-); date -d @$LEFT +%Y", False),
        ("-N2", 'END=$(date +%F); s=$(date -d "$END" +%s); date -d @$s +%Y', False),
        ("-N2", 'A=1; echo "$(date +%Y)"', False),
        ("-N2", 'END=$(date +%Y); echo "$END"', False),
        ("-N2", "now=$(date +%s); OUT=$(date -d @$now +%Y); echo $OUT | cat", False),
        ("-N2", "OUT=$(date -d now +%Y); echo $OUT | cat", True),
        ("-N2", "OUT=$(date +%s); mkdir run_$OUT; date -d @$OUT +%Y", True),
        ("-N2", "for i in 1; do OUT=$(date +%Y); echo $OUT | cat; done", True),
        ("-N2", "f() { OUT=$(date +%Y); echo $OUT | cat; }\nf", True),
        ("-N2", "OUT=$(date +%Y)\nOUT=$(date +%Y)\necho $OUT | cat", True),
    ],
)
def test_any_other_date_reads_the_clock_and_has_a_warning_if_it_makes_a_name(directives, body, is_warned_of):
    year, job = time.gmtime().tm_year, job_of(directives, body, "-e TZ=UTC")

    assert (int(lines(job)[0]) >= year, "OUT may differ" in job.done.stderr) == (True, is_warned_of)
