"""Job histories as people have them give the right figures, or one line with file, line and cause."""

import json
import re
from datetime import UTC, datetime
from pathlib import Path

import pytest
from click.testing import CliRunner

from vcsched.answers.recorder import Recorder
from vcsched.cli.replay import replay
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.sources import read
from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.values import Values
from vcsched.conf.loader import BUILT_IN
from vcsched.conf.reader import parse
from vcsched.kube.keys import GPU_PRODUCT, NVIDIA_GPU
from vcsched.kube.objects import Node
from vcsched.model.amounts.requests import pod_request

FILES = Path(__file__).parents[1] / "files"
GOOD = (FILES / "jobs-good.csv").read_text()
AS_GOOD = "97.5% of nvidia.com/gpu in use, mean wait 34.4 min"


def run(tmp_path, source, *arguments):
    given = [FILES / source, "-o", tmp_path / "report.html", *arguments]
    return CliRunner().invoke(replay, list(map(str, given)), catch_exceptions=False)


def jobs(tmp_path, content, name="jobs.csv"):
    path = tmp_path / name
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    workload = read(path, None if name.endswith(".swf") else FILES / "nodes.csv")
    return [(a.at_s, a.runs_s, len(a.pods), a.group.spec.queue, pod_request(a.pods[0])) for a in workload.arrivals]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "status", "part"),
    [
        *[
            ([f"jobs-{name}.csv"], 0, AS_GOOD)
            for name in ("good", "column-gpus", "column-duration", "same-name", "memory-gb", "excel-bom", "semicolons")
        ],
        (["jobs-good.csv", "--nodes", FILES / "other-nodes-column-gpus.csv"], 0, AS_GOOD),
        (["jobs-good.csv", "--nodes", FILES / "other-nodes-capitals.csv"], 0, AS_GOOD),
        (["jobs-column-gpus.csv"], 0, "gpus as gpu"),
        (["swf-cancelled.swf"], 0, "1 skipped, never ran: line 5"),
        (["swf-cancelled.swf"], 0, "mean wait 0.0 min"),
        (["jobs-sacct.csv"], 0, "1 skipped, a step of a job: line 3"),
        (["jobs-dates.csv"], 0, "100.0% of nvidia.com/gpu"),
        (["jobs-nan.csv"], 1, "jobs-nan.csv:2: column runs is 'NaN'"),
        (["jobs-good.csv", "--conf", FILES / "conf-misspelt.conf"], 1, 'unknown plugin "gnag"'),
        (["jobs-good.csv", "--conf", FILES / "conf-in-configmap.yaml"], 0, "in use"),
        (["jobs-good.csv", "--conf", FILES.parents[2] / "deploy" / "volcano-scheduler.conf"], 0, "in use"),
        (["jobs-nan.csv", "-o", FILES / "missing" / "r.html"], 2, "cannot be written"),
        (["jobs-nan.csv", "-o", FILES / "jobs-nan.csv"], 2, "would replace the input"),
        (["jobs-good.csv", "--period", "nan"], 2, "--period"),
    ],
)
def test_files_as_users_have_them(tmp_path, arguments, status, part):
    done = run(tmp_path, *arguments)
    assert (done.exit_code, part in done.output) == (status, True), done.output


SEMICOLONS = (FILES / "jobs-semicolons.csv").read_text()
SPELLINGS = {
    "tabs": GOOD.replace(",", "\t"),
    "pipes": GOOD.replace(",", " | "),
    "spaces": GOOD.replace(",", ", "),
    "crlf": GOOD.replace("\n", "\r\n"),
    "cr": GOOD.replace("\n", "\r"),
    "utf-16": GOOD.encode("utf-16"),
    "utf-16 without a mark": GOOD.encode("utf-16-le"),
    "cp1252": GOOD.replace("alpha", "älpha").encode("cp1252"),
    "quoted": re.sub(r"[^,\n]+", r'"\g<0>"', GOOD),
    "titles": f"sep=,\nJobs of March\n,,,\n{GOOD}\nTotal,5680,14400.5,7,,19.5,,25\nExported by the portal\n",
    "header twice": GOOD.replace("gamma", GOOD.partition("\n")[0] + "\ngamma"),
    "other names": "Job Name,Submit Time,Duration (s),Replicas,Queue,CPUs,Mem,#GPUs\n" + GOOD.partition("\n")[2],
    "unit in the header": GOOD.replace("memory", "Memory (GiB)").replace("Gi,", ","),
    "durations": GOOD.replace("3600", "0-01:00:00").replace("1800", "30 min").replace("7200", "1h60m"),
    "thousands": GOOD.replace("3600", '"3,600"').replace("1200.5", '"1,200.5"'),
    "german thousands": SEMICOLONS.replace("3600", "3.600").replace("1200,5", "1.200,5"),
    "queue in capitals": GOOD.replace("vision", "VISION", 1),
    "fenced": f"```csv\n{GOOD}```\n",
    "units": GOOD.replace("16Gi", "16 GiB").replace("2.5", "2500m"),
}


@pytest.mark.parametrize("spelling", SPELLINGS)
def test_each_spelling_is_the_same_history(tmp_path, spelling):
    assert jobs(tmp_path, SPELLINGS[spelling]) == jobs(tmp_path, GOOD)


@pytest.mark.parametrize(
    "text",
    [
        "2026-03-13T14:00:00Z",
        "2026-03-13 15:00:00.000+01:00",
        "2026/03/13 14:00",
        "13.03.2026 14:00",
        "3/13/2026 2:00 PM",
        "13/03/2026 14:00:00",
        "13 Mar 2026 14:00",
    ],
)
def test_dates(text):
    assert Values([text], ",").date(text) == 1773410400


@pytest.mark.parametrize(
    ("old", "new", "part"),
    [
        ("3600,2", "3600,1000000000", ":2: column pods"),
        ("3600", "-5", ":2: column runs"),
        ("3600", "1e300", ":2: column runs"),
        ("3600", "", ":2: column runs"),
        ("3600", "10:30", "HH:MM or MM:SS"),
        ("alpha,0", "alpha,01/02/2026 08:00", "either order"),
        ("alpha,0", "alpha,2026-02-01", ":3: column submit is '60'; the column mixes"),
        ("16Gi", "16", "unit is missing"),
        (",gpu\n", ",gpus_requested\n", ":1: unknown column gpus_requested looks like gpu"),
        (",cpu,", ",gpus,", "both give gpu"),
        ("runs", "walltime", "no column runs"),
        ("2.5", "2,5", ":3: 9 cells"),
        ("vision,1,4Gi,1", "vis", ":6: 5 cells"),
    ],
)
def test_what_is_wrong_or_ambiguous_is_one_line(tmp_path, old, new, part):
    with pytest.raises(SourceError, match=re.escape(part)) as refused:
        jobs(tmp_path, GOOD.replace(old, new))
    assert "\n" not in str(refused.value)


def test_serial_dates_of_a_spreadsheet_are_not_taken_for_seconds(tmp_path):
    rows = "name,submit,runs,cpu\na,46102.3333,60,1\nb,46102.5,60,1\n"
    with pytest.raises(SourceError, match="count of days"):
        jobs(tmp_path, rows)
    assert len(jobs(tmp_path, rows.replace("submit", "submit (s)"))) == 2


def test_the_amounts_of_sacct_are_divided_among_the_nodes(tmp_path):
    first, second = jobs(tmp_path, (FILES / "jobs-sacct.csv").read_text(), "sacct.txt")

    assert (first[:4], second[:4]) == ((0, 26 * 3600, 2, "gpu"), (3600, 1800, 1, "gpu"))
    assert (first[4]["cpu"], first[4]["memory"], first[4]["nvidia.com/gpu"]) == (8000, 64 << 30, 8000)
    with pytest.raises(SourceError, match="use sacct -a -X -P -o"):
        jobs(tmp_path, "JobID|JobName|Partition|Account|AllocCPUS|State|ExitCode\n1|a|b|c|4|COMPLETED|0:0\n")


def test_partial_runs_of_swf_count_once(tmp_path):
    line = "{} 0 0 {} 2 -1 -1 2 -1 -1 {} 1 1 -1 -1 -1 -1 -1 extra\n".format
    text = "; MaxNodes: 8\n" + line(1, 30, 1) + line(1, 10, 2) + line(1, 20, 3) + line(2, 5, 2) + line(2, 6, 4)

    assert [job[1:3] for job in jobs(tmp_path, text, "a.swf")] == [(30, 2), (11, 2)]
    assert "8 CPUs on 8 nodes" in read(tmp_path / "a.swf", None).notes[0]


def test_jobs_that_never_start_are_counted(tmp_path):
    (tmp_path / "small.csv").write_text("name,cpu,memory,count\nn,32,256Gi,2\n")

    assert "5 of 5 jobs never started" in run(tmp_path, "jobs-good.csv", "--nodes", tmp_path / "small.csv").output


def test_use_is_integrated_and_the_worst_wait_is_given_by_size(tmp_path):
    source = tmp_path / "jobs.csv"
    source.write_text("name,submit,runs,pods,gpu\na,0,60,2,8\nb,0,60,2,8\nlong,1200,10000000,1,1\nbig,1200,1,3,8\n")

    run(tmp_path, source, "--nodes", FILES / "nodes.csv")

    figures = json.loads((tmp_path / "report.json").read_text())["runs"][0]["figures"]
    assert figures["untilLastArrival"] == 0.1
    assert (figures["bySize"]["9 to 16"]["worstMinutes"], figures["bySize"]["17 to 32"]["neverStarted"]) == (1.0, 1)


def test_running_jobs_of_a_recording_stay_in_place_for_their_stated_length(world, tmp_path):
    world.nodes(3, cpu=4)
    world.pod("old", cpu=4, node="n-2", spec={"activeDeadlineSeconds": 3100})
    world.sync()
    began = datetime.fromtimestamp(world.now - 100, UTC).isoformat()
    world.upsert([world.get("Pod", "old") | {"status": {"phase": "Running", "startTime": began}}])
    world.session()
    path = Path(Recorder(str(tmp_path)).begin(world.cache, world.scheduler, {"seconds": "150"}))
    assert "truncated" in read(path, None).notes[0]
    world.now += 154.0
    world.session()

    workload = read(path, None)
    course = Course(workload, parse(BUILT_IN))

    assert [(moved.at_s, moved.pods[0].spec.node_name) for moved in course.run()] == [(0, "n-2"), (3000, "n-2")]
    assert not workload.notes


def test_a_custom_plugin_takes_part(tmp_path):
    conf = tmp_path / "own.conf"
    conf.write_text('actions: "enqueue, allocate"\ntiers: [{plugins: [{name: predicates}, {name: closed}]}]')
    (tmp_path / "closed.py").write_text(
        "from vcsched.framework.api import Fit, Plugin\n"
        "class Closed(Plugin):\n"
        "    name = 'closed'\n"
        "    def open(self, ssn):\n"
        "        ssn.predicate.add(self, lambda task, node: Fit.unschedulable('closed'))\n"
        "New = Closed\n"
    )

    assert run(tmp_path, "jobs-good.csv", "--conf", conf).exit_code == 1
    assert "5 of 5 jobs never" in run(tmp_path, "jobs-good.csv", "--conf", conf, "--plugins-dir", tmp_path).output


def with_nodes(tmp_path, text):
    (tmp_path / "nodes.txt").write_text(text)
    return read(FILES / "jobs-good.csv", tmp_path / "nodes.txt")


def test_sacct_gives_the_same_jobs_with_all_cells_quoted(tmp_path):
    plain = "JobID|Submit|Elapsed|NNodes|AllocTRES\n1|2026-03-02T09:00:00|01:00:00|1|cpu=8,gres/gpu=8\n"

    assert jobs(tmp_path, re.sub(r"[^|\n]+", r'"\g<0>"', plain)) == jobs(tmp_path, plain)


@pytest.mark.parametrize("separator", ["|", " ", "    "])
def test_sinfo_gives_each_node_once_with_its_gpus(tmp_path, separator):
    text = "NODELIST|CPUS|MEMORY|GRES\n" + "a|64|515000|gpu:a100:8(S:0,1),shard:32\n" * 2
    text += "b|8|1024|(null)\nc|8|1024|gpu:t4:1,gpu:l4:2\n"

    nodes = [each for each in with_nodes(tmp_path, text.replace("|", separator)).cluster if isinstance(each, Node)]

    assert [each.status.allocatable.get(NVIDIA_GPU) for each in nodes] == [8, None, 3]
    assert [each.metadata.labels.get(GPU_PRODUCT) for each in nodes] == ["a100", None, None]
    assert nodes[0].status.allocatable["memory"] == "515000Mi"


@pytest.mark.parametrize(
    ("rows", "cause"),
    [("n[1-4]|8+|gpu:8", "use sinfo -N"), ("n|8|gpu:a10", "like gpu:8"), ("n|8|gpu:1\nn|4|gpu:1", "the same name")],
)
def test_sinfo_that_does_not_say_what_each_node_has_is_refused(tmp_path, rows, cause):
    with pytest.raises(SourceError, match=cause):
        with_nodes(tmp_path, f"NODELIST|CPUS|GRES\n{rows}\n")


@pytest.mark.parametrize(
    ("text", "note"),
    [
        ("submit,runs,cpu,gpu\n0,60,1,", "gpu, counted as 0"),
        ("submit,runs,workers,gpu\n0,60,n/a,1", "workers, counted as 1"),
        ("JobID|Submit|Elapsed|AllocTRES\n1|0|01:00|", "AllocTRES, counted as 0"),
    ],
)
def test_an_empty_cell_of_a_job_or_node_is_named(tmp_path, text, note):
    (tmp_path / "jobs.csv").write_text(text)
    (tmp_path / "nodes.csv").write_text("name,cpu,gpu\na,8,8\nb,,8\n")

    output = run(tmp_path, tmp_path / "jobs.csv").output

    assert f"jobs.csv: 1 with no value for {note}: line 2" in output
    assert "nodes.csv: 1 with no value for cpu, counted as 0: line 3" in output
