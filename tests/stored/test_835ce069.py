"""Every file that release 0.3.0 read or wrote is still accepted whole, and its history gives the same answers.

The chart's pods wrote them on four real nodes. The history has 43 ended jobs, of which 10 had evictions.
`values-444572a.yaml` has the values that 0.2.0 was installed with, and `values.yaml` those after the upgrade.
`migrate` wrote `queues-from-kueue.yaml` for two nested cohorts, in which only `a` and `c` had a quota of pods.
"""

import json
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from tests.stored.stored import assert_has, scheduler_with_history
from tests.support.deploy.rendering import VERSION, chart
from tests.support.mixed_gpus import GPU, TREE, Mixed
from vcsched.cli.main import main
from vcsched.cli.replay.sources import read
from vcsched.daemon.options.flags import parse_options

FILES = Path(__file__).parent / "835ce069"
PERIOD = "--since 2026-12-29T00:00:00Z --until 2026-12-29T01:12:32Z"
ANSWERS = {
    "jobs-all.json": "jobs --all -A",
    "usage-by-queue.json": f"usage --by queue {PERIOD}",
    "usage-by-user.json": f"usage --by user {PERIOD}",
    "explain-borrower.json": "explain borrower -n speech --history",
}
# Jobs, pods, GPU-hours of the queue `vision` and the share of GPUs in use, as 0.3.0 replays them.
REPLAYS = {"vcsched-1798505306.rec.gz": (13, 24, 44.7, 0.75), "snapshot-1798505810.json": (1, 4, 128, 1)}
# The release that was installed with these values, and the image tag that they select.
VALUES = {"values-444572a.yaml": VERSION, "values.yaml": "test"}


def test_no_file_is_without_a_test():
    tested = {*ANSWERS, *REPLAYS, *VALUES, "history.db", "queues-from-kueue.yaml"}

    assert {path.name for path in FILES.iterdir()} == tested


@pytest.fixture(scope="module")
def scheduler(tmp_path_factory):
    with scheduler_with_history(FILES / "history.db", tmp_path_factory.mktemp("history")) as address:
        yield address


@pytest.mark.slow
@pytest.mark.parametrize("name", ANSWERS)
def test_the_history_gives_the_stored_answer(name, scheduler):
    done = CliRunner().invoke(main, f"{ANSWERS[name]} -o json --daemon={scheduler}", catch_exceptions=False)

    assert done.exit_code == 0, done.output
    assert_has(json.loads(done.stdout), json.loads((FILES / name).read_text()))


@pytest.mark.slow
@pytest.mark.parametrize("name", REPLAYS)
def test_a_replay_runs_the_same_work(name, tmp_path):
    command = ["replay", str(FILES / name), "--conf=shipped", f"-o{tmp_path}/report.html"]
    CliRunner().invoke(main, command, catch_exceptions=False)

    figures = json.loads((tmp_path / "report.json").read_text())["runs"][0]["figures"]
    pods = sum(len(arrival.pods) for arrival in read(FILES / name, None).arrivals)
    found = figures["started"], pods, figures["byQueue"]["vision"]["resourceHours"], figures["untilLastArrival"]
    assert found == pytest.approx(REPLAYS[name], rel=0.01)


@pytest.mark.slow
@pytest.mark.parametrize("name", VALUES)
def test_the_chart_takes_the_values_of_an_installation(name):
    tag = VALUES[name]

    objects = chart("--is-upgrade", **yaml.safe_load((FILES / name).read_text()))

    pod = objects["Deployment/vcsched-scheduler"]["spec"]["template"]["spec"]
    for each in (pod, objects["Pod/vcsched-check-scheduler-image"]["spec"]):
        assert (each["containers"][0]["image"], each["nodeSelector"]) == (
            f"localhost/vcsched:{tag}",
            {"role": "system"},
        )
    assert parse_options(pod["containers"][0]["args"])[0].history_url
    assert objects["RoleBinding/vcsched-user"]["subjects"][0]["name"] == "alice"


@pytest.mark.slow
def test_the_limit_on_pods_of_a_migrated_cohort_stops_no_team_that_had_no_such_quota():
    world = Mixed(TREE, h100=5)
    for queue in yaml.safe_load_all((FILES / "queues-from-kueue.yaml").read_text()):
        world.queue(queue["metadata"]["name"])["spec"] |= queue["spec"]

    for name in "bac":
        world.submit(name, pods=6, min_member=1, gpus=1)
    world.submit("d", pods=30, min_member=6, gpus=1, min_resources={GPU: 6, "pods": 6})

    assert [world.placed(name) for name in "abcd"] == [3, 6, 1, 22]  # the cohort's 32 GPUs bind all
