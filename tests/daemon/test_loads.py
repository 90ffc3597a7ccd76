"""Sources of node loads: a real Prometheus, and stand-ins for Elasticsearch and the custom metrics API."""

import base64
import json
import re
import subprocess
import threading
import time

import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.configuring import conf, warnings_in
from tests.support.programs import program
from tests.support.stub_server import serving
from vcsched.conf.reader import parse
from vcsched.daemon.loads.poller import LoadPoller
from vcsched.daemon.loads.sources import read_loads
from vcsched.kube.http.errors import ApiError
from vcsched.kube.http.plain import AnswerError
from vcsched.kube.link import Link, Measured
from vcsched.model.load import NodeLoad


def exporter_history(now):
    """What node exporters reported in the last 20 minutes. One has no memory figures, and one stopped 6 minutes ago."""
    nodes = {"a": (0.75, 60, 0), "b:9100": (0.1, 10, 0), "half": (0.5, None, 0), "stopped": (1.0, 99, 360)}
    lines = []
    for metric in ("node_cpu_seconds_total", "node_memory_MemAvailable_bytes", "node_memory_MemTotal_bytes"):
        for name, (idle, available, silent_s) in nodes.items():
            for at in range(0, 1200 - silent_s + 1, 15):
                is_cpu = "cpu" in metric
                value = at * idle if is_cpu else available if "Available" in metric else 100
                labels = f'instance="{name}"' + (',mode="idle",cpu="0"' if is_cpu else "")
                lines += [f"{metric}{{{labels}}} {value} {now - 1200 + at}"] if value is not None else []
    return "\n".join([*lines, "# EOF\n"])


@pytest.mark.slow
def test_one_query_reads_all_nodes_from_a_real_prometheus(tmp_path):
    (tmp_path / "history").write_text(exporter_history(int(time.time())))
    (tmp_path / "prometheus.yml").write_text("{}")
    backfill = [program("promtool"), "tsdb", "create-blocks-from", "openmetrics", "history", "data"]
    subprocess.run(backfill, cwd=tmp_path, check=True, capture_output=True)
    flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address=127.0.0.1:0"]
    with subprocess.Popen([program("prometheus"), *flags], cwd=tmp_path, stderr=subprocess.PIPE, text=True) as server:
        try:
            address, is_ready = "", False
            for line in server.stderr:
                if found := re.search(r"Listening on.*(127\.0\.0\.1:\d+)", line):
                    address = f"http://{found[1]}"
                is_ready = is_ready or "ready to receive web requests" in line
                if address and is_ready:
                    break
            loads = read_loads({"type": "prometheus", "address": address}, None, 7.0)
        finally:
            server.kill()
    assert loads == {"a": pytest.approx((25, 40, 7), abs=0.5), "b": pytest.approx((90, 90, 7), abs=0.5)}


def test_elasticsearch_is_asked_once_for_all_hosts():
    asked = []
    buckets = [
        {"key": "a", "cpu": {"value": 0.25}, "mem": {"value": 0.5}},
        {"key": "b", "cpu": {"value": None}, "mem": {"value": 0.5}},
    ]

    def answer(path, body, headers):
        asked.append((path, json.loads(body)["aggs"]["hosts"]["terms"]["field"], headers["Authorization"]))
        return {"timed_out": False, "aggregations": {"hosts": {"buckets": buckets}}}

    with serving(answer) as url:
        section = {
            "type": "elasticsearch",
            "address": url,
            "elasticsearch.username": "u",
            "elasticsearch.password": "p",
        }
        assert read_loads(section, None, 7.0) == {"a": NodeLoad(25, 50, 7.0)}
    assert asked == [("/metricbeat-*/_search", "host.hostname", f"Basic {base64.b64encode(b'u:p').decode()}")]


def test_the_adapter_gives_the_time_of_its_samples():
    def read(path, timeout_s):
        if "v1beta2" in path:
            raise ApiError(404, "NotFound", "")
        value, names = ("250m", "ab") if path.endswith("/nodes/*/node_cpu_usage_avg") else ("500m", "a")
        items = [{"describedObject": {"name": n}, "timestamp": "1970-01-01T00:01:00Z", "value": value} for n in names]
        return json.dumps({"items": items}).encode()

    assert read_loads({"type": "prometheus_adaptor"}, read, 7.0) == {"a": NodeLoad(25, 50, 60.0)}


@pytest.mark.parametrize("kind", ["prometheus", "elasticsearch"])
@pytest.mark.parametrize("answer", [b"<html>Log in</html>", {"error": "no"}, (503, {}), b""])
def test_a_bad_answer_is_an_error_and_never_a_load_of_zero(kind, answer):
    with serving(lambda *_: answer) as url, pytest.raises(AnswerError):
        read_loads({"type": kind, "address": url}, None, 0.0)


def samples(**percent):
    """Prometheus' answer for nodes whose cpu has these loads."""
    result = [
        {"metric": {"instance": node, "resource": resource}, "value": [1, str(value)]}
        for node, cpu in percent.items()
        for resource, value in (("cpu", cpu), ("memory", 10))
    ]
    return {"data": {"result": result}}


@pytest.mark.parametrize("status", [403, 405, 501])
def test_prometheus_behind_a_gateway_that_refuses_post_is_asked_with_get(status):
    def answer(path, body, _):
        return samples(a=50) if not body and path.startswith("/api/v1/query?query=") else (status, {})

    with serving(answer) as url:
        assert read_loads({"type": "prometheus", "address": url}, None, 7.0) == {"a": NodeLoad(50, 10, 7.0)}


@pytest.mark.parametrize("impossible", [-50, "NaN", "+Inf"])
def test_an_overloaded_node_gets_no_pods_when_its_next_load_is_impossible(impossible):
    world = SessionWorld(conf(["gang", "usage"]))
    world.node("busy", cpu=4)
    world.node("calm", cpu=4)
    world.sync()
    for busy in (95, impossible):
        with serving(lambda *_, busy=busy: samples(busy=busy, calm=20)) as url:
            world.cache.link.put(Measured(read_loads({"type": "prometheus", "address": url}, None, world.now)))
    world.gang("job", cpu=1)

    world.session()

    assert world.binds() == {"default/job-0": "calm"}


@pytest.mark.parametrize("nodes_come_first", [True, False])
@pytest.mark.parametrize(
    ("address", "instance"),
    [("192.0.2.{}", "{}:9100"), ("2001:db8::{}", "[{}]:9100"), ("2001:db8::{}", "{}"), ("n{}.example.com", "{}:9100")],
)
def test_a_load_that_is_labelled_by_address_keeps_pods_off_its_node(address, instance, nodes_come_first, caplog):
    world, loads = SessionWorld(conf(["gang", "usage"])), {}
    for name, percent in ("busy", 95), ("calm", 10):
        world.node(name, cpu=4)["status"]["addresses"] = [{"address": name}, {"address": address.format(percent)}]
        loads[instance.format(address.format(percent))] = percent
    if nodes_come_first:
        world.sync()
    with serving(lambda *_: samples(**loads)) as url:
        world.cache.link.put(Measured(read_loads({"type": "prometheus", "address": url}, None, world.now)))
    world.gang("job", pods=8, min_member=1, cpu=1)

    world.session()

    assert list(world.binds().values()) == ["calm"] * 4
    assert warnings_in(caplog) == []


def test_a_source_that_answers_with_html_is_reported_once_and_asked_until_it_recovers(caplog):
    link, answers = Link(), iter([b"<html>"] * 3)
    poller = LoadPoller(link, None)
    with serving(lambda *_: next(answers, {"data": {"result": []}})) as url:
        poller.configure({"type": "prometheus", "address": url.replace("//", "//me:secret@"), "interval": "1ms"})
        assert link.wait(30)
        poller.stop()
    (warning,) = warnings_in(caplog)
    assert warning.startswith(f"no node loads from prometheus {url}: the answer is HTML, not JSON; check the section")


def test_nothing_waits_for_a_source_that_hangs():
    asked, released = threading.Event(), threading.Event()
    poller = LoadPoller(Link(), None)
    with serving(lambda *_: (asked.set(), released.wait(60), {})[-1]) as url:
        poller.configure({"type": "prometheus", "address": url})
        assert asked.wait(30)
        poller.stop()
        released.set()


@pytest.mark.parametrize(
    ("metrics", "part"),
    [
        ({}, "plugin usage has no effect without a source"),
        ({"type": "prometheus_adapt"}, "did you mean prometheus_adaptor?"),
        ({"type": "prometheus"}, "set address to a URL"),
        ({"type": "prometheus_adaptor", "interval": "30"}, "the default 30s is used"),
        ({"type": "prometheus_adaptor", "adress": "x"}, "did you mean address?"),
    ],
)
def test_a_bad_metrics_section_gives_one_warning(metrics, part):
    (finding,) = parse(conf(["usage"], metrics=metrics)).findings
    assert part in finding.message
