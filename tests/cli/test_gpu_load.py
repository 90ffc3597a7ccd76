"""The load of GPUs in `jobs`, `explain` and `usage`."""

import json
import time

import pytest
from click.testing import CliRunner

from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import as_installed
from tests.support.history.served import IDLE_WARNING, add_readings, sample, served
from tests.support.workloads.operators import indexed, made, pod, template
from vcsched.cli.main import main
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    """In the cluster, speech/serve runs with readings, and speech/other and vision/plain without."""
    folder, world, now = tmp_path_factory.mktemp("load"), World(), time.time()
    objects = [world.namespace("speech"), world.namespace("vision"), world.node("n", cpu=8)]
    for namespace, name in (("speech", "serve"), ("speech", "other"), ("vision", "plain")):
        job = made("batch/v1", "Job", name, indexed(1), namespace=namespace)
        objects += [job, pod(f"{name}-0", template(), job)]
        objects[-1]["metadata"]["namespace"] = namespace
    with (
        served(folder, add_readings(sample(now), now)) as url,
        ApiServer(objects) as server,
        as_installed(server.write_kubeconfig(folder / "kubeconfig"), f"--history-url={url}") as daemon,
    ):

        def invoke(line):
            return CliRunner().invoke(main, f"{line} --daemon={daemon.healthz}").stdout

        wait(lambda: invoke("jobs -A").count("Running") == 3)
        yield invoke


def loads(text, first):
    """Return the two cells of the load by the cell in the column `first`."""
    head, *lines = text[text.index(first) :].splitlines()
    return {line.split()[0]: line[head.index("GPU-UTIL") :].split()[:2] for line in lines}


def test_jobs_shows_the_load_of_running_and_ended_jobs(run):
    assert loads(run("jobs -n speech"), "NAME") == {"job/serve": ["0%", "1.00"], "job/other": ["-", "-"]}
    assert loads(run("jobs -n vision --state ended"), "NAME") == {"job/train": ["75%", "4.00"], "job/oom": ["-", "-"]}
    assert IDLE_WARNING in run("jobs -n speech -o wide")


def test_usage_weights_the_total_by_the_measured_hours(run):
    found = loads(run("usage --by user"), "USER")

    assert found == {"ada": ["75%", "4.00"], "bob": ["-", "-"], "<none>": ["0%", "1.00"], "<total>": ["71%", "5.00"]}


@pytest.mark.parametrize("line", ["jobs -n vision", "jobs -A --user bob", "usage --user bob"])
def test_without_readings_there_is_no_further_column_or_key(run, line):
    assert "UTIL" not in run(line)
    assert "Utilization" not in run(f"{line} -o json")


def test_explain_shows_the_warning_of_that_job_only(run):
    assert IDLE_WARNING in run("explain job/serve -n speech")
    assert IDLE_WARNING in run("explain pod/serve-0 -n speech")
    assert IDLE_WARNING in json.loads(run("explain job/serve -n speech -o json"))["warnings"]
    assert IDLE_WARNING not in run("explain job/other -n speech")
    assert "75%" in run("explain job/train -n vision")
