"""The alerts and dashboards, checked by promtool and by a Prometheus that scrapes a running scheduler."""

import json
import re
import subprocess
import urllib.parse
import urllib.request

import pytest
import yaml

from tests.support.controlplane.launch import ports_of, reserve_ports
from tests.support.deploy.rendering import CHART, DEPLOY, chart
from tests.support.e2e.daemon import CONFIGURATION
from tests.support.e2e.installation import as_installed
from tests.support.polling import eventually
from tests.support.programs import program
from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World

TARGET = {"namespace": "volcano-system", "job": "vcsched-scheduler-service"}
SESSIONS = "volcano_e2e_scheduling_latency_milliseconds"

RESTARTS = {"process_start_time_seconds": ("1x20 2x20", "0+1x40")}
MEMORY = {"vcsched_memory_bytes": ("90x10 70x30", "90x40"), "vcsched_memory_limit_bytes": ("100x40",) * 2}

# alert -> series -> (values in a healthy cluster, values that fire it), one a minute
SERIES = {
    "VcschedSchedulerDown": {"up": ("1x40", "0x40")},
    "VcschedNotScheduling": {f"{SESSIONS}_count": ("0+60x40", "7x40")},
    "VcschedSessionsFailing": {"vcsched_sessions_failing": ("0x30 1x1 0x9", "0x30 1x10")},
    "VcschedSchedulerRestarting": RESTARTS,
    "VcschedSchedulerMemoryNearLimit": MEMORY,
    "VcschedConfigurationRefused": {"vcsched_configuration_valid": ("1x40", "0x40")},
    "VcschedPluginFailing": {'vcsched_plugin_errors_total plugin="p"': ("0x20 1x20", "0+1x40")},
    "VcschedSlowSessions": {f"{SESSIONS}_count": ("0+6x40",) * 2, f"{SESSIONS}_sum": ("0+600x40", "0+54000x40")},
    "VcschedApiErrors": {
        'rest_client_requests_total code="200"': ("0+30x40",) * 2,
        'rest_client_requests_total code="<error>"': ("0+1x40", "0+30x40"),
    },
    "VcschedBindsFailing": {'volcano_schedule_attempts_total result="error"': ("0x20 1x20", "0+1x40")},
    "VcschedEvictionsRefused": {'vcsched_evictions_total outcome="refused"': ("0x20 1x20", "0+1x40")},
    "VcschedEvictionsPaused": {"vcsched_evictions_paused": ("0x100 1x300", "1x400")},
    "VcschedNodesSetAside": {"vcsched_nodes_set_aside": ("1x2 0x38", "0x30 1x2 0x8")},
    "VcschedObjectsRefused": {"vcsched_refused_objects": ("0x40", "1x40")},
    "VcschedGangWaitingLong": {"vcsched_longest_wait_seconds": ("0+60x40", "3000+60x40")},
    "VcschedControllersDown": {"up": ("1x40", "0x40")},
    "VcschedControllersNotLeading": {
        'vcsched_controllers_leader pod="a"': ("0x40",) * 2,
        'vcsched_controllers_leader pod="b"': ("1x40", "0x40"),
    },
    "VcschedControllersLackCrd": {"vcsched_controllers_waiting": ("1x10 0x30", "1x40")},
    "VcschedControllersRestarting": RESTARTS,
    "VcschedControllersMemoryNearLimit": MEMORY,
    "VcschedHistoryNotRecording": {"vcsched_history_recorded_timestamp_seconds": ("0+60x40", "60x40")},
    "VcschedHistoryWithoutGpuReadings": {
        "vcsched_history_unmeasured_gpu_pods": ("3x40", "3x40"),
        "vcsched_history_measured_gpu_pods": ("1x40", "0x40"),
    },
    "VcschedHistoryVolumeFilling": {"vcsched_history_volume_used_ratio": ("0.8x40", "0.9x40")},
    "VcschedHistoryRestarting": RESTARTS,
    "VcschedHistoryMemoryNearLimit": MEMORY,
}


@pytest.fixture
def rules():
    monitoring = {"alerts_enable": True, "longest_wait_seconds": 3600, "runbook_url": "runbook.md"}
    return chart(monitoring=monitoring)["PrometheusRule/vcsched-alerts"]["spec"]


def promtool(*arguments):
    done = subprocess.run([program("promtool"), *arguments], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def dashboard_queries():
    variables = {"$namespace": TARGET["namespace"], "$job": TARGET["job"], "$queue": ".*", "$__rate_interval": "1m"}
    for path in sorted((CHART / "dashboards").glob("*.json")):
        for panel in json.loads(path.read_text())["panels"]:
            for target in panel["targets"]:
                yield re.sub(r"\$\w+", lambda name: variables[name[0]], target["expr"])


def test_every_panel_shows_exactly_the_selected_queues():
    for panel in json.loads((CHART / "dashboards/vcsched-queues.json").read_text())["panels"]:
        assert all('=~"$queue"' in target["expr"] for target in panel["targets"]), panel["title"]
        assert "hideFrom" not in json.dumps(panel), panel["title"]


@pytest.mark.slow
def test_every_alert_has_a_runbook_entry(rules):
    alerts = rules["groups"][0]["rules"]
    sections = re.findall(r"(?m)^## (Vcsched\w+)", (DEPLOY.parent / "docs/reference/runbook.md").read_text())

    assert [alert["alert"] for alert in alerts] == sections == list(SERIES)
    assert [alert["annotations"]["runbook_url"] for alert in alerts] == [f"runbook.md#{s.lower()}" for s in sections]


@pytest.mark.slow
def test_every_alert_fires_on_its_fault_and_not_otherwise(rules, tmp_path):
    def case(alert, fires):
        job = "vcsched-controllers-service" if "Controllers" in alert else TARGET["job"]
        job = "vcsched-history-service" if "History" in alert else job
        labels = f'namespace="volcano-system",job="{job}"'
        series = [
            {"series": "{0}{{{labels},{2}}}".format(*name.partition(" "), labels=labels), "values": values[fires]}
            for name, values in SERIES[alert].items()
        ]
        count = f'count(ALERTS{{alertname="{alert}",alertstate="firing"}}) or vector(0)'
        minutes = 400 if alert == "VcschedEvictionsPaused" else 40
        expected = {"expr": count, "eval_time": f"{minutes}m", "exp_samples": [{"labels": "{}", "value": fires}]}
        return {"name": alert, "interval": "1m", "input_series": series, "promql_expr_test": [expected]}

    (tmp_path / "rules.yaml").write_text(yaml.safe_dump(rules))
    tests = [case(alert, fires) for alert in SERIES for fires in (0, 1)]
    (tmp_path / "tests.yaml").write_text(yaml.safe_dump({"rule_files": ["rules.yaml"], "tests": tests}))

    promtool("check", "rules", "--lint-fatal", tmp_path / "rules.yaml")
    promtool("test", "rules", tmp_path / "tests.yaml")


@pytest.fixture
def scheduler(tmp_path):
    """A scheduler that has met everything the queries ask about: a refused bind and eviction, a bad object, a wait."""
    program("prometheus")
    world = World()
    world.priority_class("high", 100)
    world.node("n-0", cpu=2, resources={"nvidia.com/gpu": 2})
    world.running("low", on="n-0", pods=2, cpu=1, requests={"nvidia.com/gpu": 1})
    world.gang("urgent", pods=1, cpu=1, priority_class="high", min_resources=None)
    world.gang("waits", pods=1, cpu=64)
    world.pod("unreadable", cpu="plenty")
    with ApiServer(world.objects(), Settings(pace=Pace(start_s=0.0, stop_s=0.0))) as server:
        server.fault(verb="delete", resource="pods", code=403)
        server.fault(verb="create", resource="pods/binding", code=403)
        preempting = CONFIGURATION.replace("allocate,", "allocate, preempt,")
        kubeconfig = server.write_kubeconfig(tmp_path / "kubeconfig")
        # The controllers rely on the API server to refuse a pod like `unreadable`, which the embedded one does not.
        with as_installed(kubeconfig, configuration=preempting, has_controllers=False) as daemon:
            yield daemon


@pytest.fixture
def query(scheduler, rules, tmp_path):
    """Asks a Prometheus that scrapes the scheduler and has the alerts, without their waiting times."""
    for alert in rules["groups"][0]["rules"]:
        del alert["for"]
    (tmp_path / "rules.yaml").write_text(yaml.safe_dump(rules))
    target = {"targets": [urllib.parse.urlsplit(scheduler.metrics_url).netloc], "labels": TARGET}
    configuration = {
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
        "rule_files": ["rules.yaml"],
        "scrape_configs": [{"job_name": "scheduler", "static_configs": [target]}],
    }
    (tmp_path / "prometheus.yaml").write_text(yaml.safe_dump(configuration))
    reserved = reserve_ports(1)
    address = f"127.0.0.1:{ports_of(reserved)[0]}"
    flags = "--config.file=prometheus.yaml", "--storage.tsdb.path=data", f"--web.listen-address={address}"

    def ask(expression):
        url = f"http://{address}/api/v1/query?{urllib.parse.urlencode({'query': expression})}"
        try:
            with urllib.request.urlopen(url, timeout=30) as reply:
                return json.load(reply)["data"]["result"]
        except OSError:  # not listening yet, or the expression is wrong
            return []

    with subprocess.Popen([program("prometheus"), *flags], cwd=tmp_path) as prometheus:
        yield ask
        prometheus.terminate()
    reserved[0].close()


@pytest.mark.slow
def test_a_real_scrape_has_what_alerts_and_dashboards_ask_for(scheduler, rules, query):
    alerts = [alert["expr"] for alert in rules["groups"][0]["rules"] if TARGET["job"] in alert["expr"]]
    panels = list(dashboard_queries())
    selectors = {each for text in alerts + panels for each in re.findall(r"\w+\{[^}]*\}", text)}

    def firing():
        return {each["metric"]["alertname"] for each in query('ALERTS{alertstate="firing"}')}

    eventually(lambda: [each for each in (*selectors, *panels) if not query(each)], [])
    eventually(
        lambda: firing() & {"VcschedSchedulerDown", "VcschedNotScheduling", "VcschedConfigurationRefused"}, set()
    )

    scheduler.configure('actions: "alocate"')
    eventually(lambda: "VcschedConfigurationRefused" in firing())
    scheduler.kill()
    eventually(lambda: "VcschedSchedulerDown" in firing())
