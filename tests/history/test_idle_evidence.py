"""What counts as evidence of an idle GPU, with the releases of DCGM's exporter and hosted Prometheus services."""

import re
from urllib.parse import parse_qs

import click
import pytest

from tests.history.gpus import GpuWorld, with_gpus
from tests.support.history.databases import SQLITE_ONLY
from tests.support.stub_server import serving
from tests.system.week.faults.marks import faulty, known_fault, require, setting_up
from vcsched.cli.history import history
from vcsched.history.idle.dcgm import read_loads
from vcsched.kube.http.plain import AnswerError

pytestmark = pytest.mark.slow

UTIL, ENGINE = "DCGM_FI_DEV_GPU_UTIL", "DCGM_FI_PROF_GR_ENGINE_ACTIVE"
MIG = {"GPU_I_ID": "3", "GPU_I_PROFILE": "1g.10gb"}


def load_of(values, is_googles=False, **labels):
    """Return the load of a pod whose GPU has these values of metrics, or None if it has no reading."""

    def answer(_path, body, _headers):
        (query,) = parse_qs(body.decode())["query"]
        pattern = re.search(r'__name__\s*=~\s*"([^"]*)"', query)
        if pattern and is_googles:
            return 400, {"status": "error", "error": "__name__ can only be matched with ="}
        names = [name for name in values if re.fullmatch(pattern[1] if pattern else "|".join(words(query)), name)]
        gpu = {"UUID": "GPU-1", "namespace": "a", "pod": "p", **labels}
        series = [
            {"metric": {"__name__": name, **gpu}, "values": [[at, values[name]] for at in (20, 50)]} for name in names
        ]
        return {"status": "success", "data": {"resultType": "matrix", "result": series}}

    with serving(answer) as url:
        try:
            return read_loads(url, 0, 60).get(("a", "p"))
        except AnswerError:
            return None


def words(query):
    return re.findall(r"\w+", query)


@pytest.mark.parametrize(
    ("metric", "value"),
    [
        (UTIL, "90"),
        (ENGINE, "0.9"),
        faulty("DCGM_FI_DEV_GPU_UTIL_RATIO", "0.9", reason="the name of exporter 4.9 is not read"),
        faulty("DCGM_FI_PROF_GR_ENGINE_UTIL_RATIO", "0.9", reason="the name of exporter 4.9 is not read"),
    ],
)
def test_each_metric_is_read_on_its_own_scale(metric, value):
    load = load_of({metric: value})

    assert load is not None
    assert (load.utilization, load.is_idle) == (pytest.approx(0.9), False)


@known_fault("the query matches the metric's name with a pattern, which that service refuses")
def test_googles_managed_prometheus_gives_readings():
    assert load_of({UTIL: "90"}, is_googles=True) is not None


@known_fault("the utilisation of a MIG instance, which is always 0, hides its engine's activity")
def test_a_mig_instance_is_as_busy_as_its_engine():
    assert load_of({UTIL: "0", ENGINE: "0.95"}, **MIG).utilization == pytest.approx(0.95)


@known_fault("the utilisation of a MIG instance, which is always 0, counts as a reading")
def test_a_mig_instance_without_the_engines_metric_is_not_idle():
    load = load_of({UTIL: "0"}, **MIG)

    assert load is None or not load.is_idle


@SQLITE_ONLY
@pytest.mark.parametrize("instances", [1, faulty(2, reason="MIG instances without a series count as idle")])
def test_a_pod_is_idle_only_if_each_of_its_mig_instances_has_a_series(engine, monkeypatch, instances):
    """Prometheus has one series for the pod."""
    world, given, profile = GpuWorld(engine, monkeypatch), with_gpus(), "nvidia.com/mig-3g.40gb"
    world.rule("20m", "30m")
    world.node("mig", cpu=10, resources={profile: 2})
    given["spec"]["containers"][0]["resources"]["limits"] = {profile: str(instances)}
    with setting_up():
        world.start(given=given)
        world.minutes(70)

    assert (bool(world.events), bool(world.stopped())) == (instances == 1,) * 2


@SQLITE_ONLY
@known_fault("each history counts only the jobs that it has ended itself")
def test_two_histories_together_end_at_most_ten_jobs_in_an_hour(engine, monkeypatch):
    world = GpuWorld(engine, monkeypatch)
    world.rule("20m", "30m")
    world.add_history()
    with setting_up():
        for number in range(12):
            world.start(f"job-{number}")
        world.minutes(70)

    require(world.stopped(), "idle jobs are ended")
    assert len(world.stopped()) <= 10


@SQLITE_ONLY
@known_fault("a slash ends the host's part of the address, so the password is not found and removed")
def test_a_password_with_a_slash_is_refused_or_not_logged(engine, monkeypatch, caplog):
    flags = ["--database=x", "--prometheus-url=https://ada:first/second@prometheus.invalid/api/prom"]
    try:
        monkeypatch.setattr(GpuWorld, "prometheus_url", history.make_context("history", flags).params["prometheus_url"])
    except click.BadParameter as error:
        said = error.format_message()
    else:
        world = GpuWorld(engine, monkeypatch)
        world.is_down = True
        world.start()
        world.minutes(5)
        require(said := caplog.text, "the failure is logged")

    assert "second" not in said
