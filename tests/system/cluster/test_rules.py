"""The four controls of an administrator act together: routing, time limits, caps on users and the idle rule."""

import csv
import json
import os
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from tests.support.history.gpu_metrics import UTIL, line
from tests.support.programs import program
from tests.system.cluster.kubectl import (
    JOBS,
    SYSTEM,
    VCSCHED,
    apply,
    container,
    get,
    has,
    kubectl,
    leader,
    name_of,
    run,
    running,
    schedulers,
    wait,
)
from tests.system.cluster.users import GPU, POD, granted
from vcsched.kube import keys

pytestmark = pytest.mark.skipif(not os.environ.get("VCSCHED_TEST_STATE"), reason="its pods must reach this machine")

HOST = "10.77.0.100"  # of the control plane, where the tests run
BACKDATE = """
import sqlite3
with sqlite3.connect("/data/history.db") as db:
    db.execute("UPDATE coverage SET since = strftime('%s') - 3600")
"""  # a new database ends no idle job in its first hour


class Exporter(BaseHTTPRequestHandler):
    """Reports no load for the pods of `forgotten` and of the server, and full load for the others."""

    def do_GET(self):
        names = [name_of(pod) for pod in get("pods", "--field-selector=status.phase=Running")]
        lines = [
            line(UTIL, card, name, 100 * (not name.startswith(("forgotten", "server"))))
            for card, name in enumerate(names)
        ]
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        self.wfile.write("".join(lines).replace("SPACE", JOBS).encode())

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory):
    folder = tmp_path_factory.mktemp("prometheus")
    with ThreadingHTTPServer(("127.0.0.1", 0), Exporter) as exporter:
        threading.Thread(target=exporter.serve_forever, daemon=True).start()
        target = {"targets": [f"127.0.0.1:{exporter.server_port}"], "labels": {"namespace": "gpu-operator", "pod": "x"}}
        job = {"job_name": "dcgm", "scrape_interval": "15s", "static_configs": [target]}
        (folder / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))
        with subprocess.Popen(
            [
                program("prometheus"),
                "--config.file=prometheus.yml",
                "--storage.tsdb.path=data",
                f"--web.listen-address={HOST}:9090",
            ],
            cwd=folder,
        ) as server:
            yield f"http://{HOST}:9090"
            server.kill()
        exporter.shutdown()


@pytest.fixture(scope="module")
def user(empty_cluster, prometheus, tmp_path_factory):
    values = f"--set=custom.history_prometheus_url={prometheus}"
    with granted(tmp_path_factory.mktemp("user") / "kubeconfig", values, gpus=4) as made:
        kubectl("exec", "deployment/vcsched-history", "--", "python", "-c", BACKDATE, namespace=SYSTEM)
        yield made
        kubectl("delete", "deployment", "server", "--ignore-not-found")


def pod_template(name, user, **spec):
    """Return a template for one GPU, which names no scheduler."""
    work = container() | {"resources": {"limits": {GPU: 1}}}
    meta = {"labels": {"app": name}, "annotations": {keys.USER: user}}
    return {"metadata": meta, "spec": {"containers": [work], **spec}}


def plain_job(name, user, **annotations):
    spec = {"template": pod_template(name, user, restartPolicy="Never")}
    spec["template"]["metadata"]["annotations"] |= annotations
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name}, "spec": spec}


def reasons(name):
    return {each["reason"] for each in get("events", f"--field-selector=involvedObject.name={name}")}


@pytest.mark.timeout(1800)
def test_routed_jobs_are_capped_and_end_by_time_or_idleness_while_a_server_goes_on(user):
    rules = (
        "--default-time-limit 90s --max-time-limit 1h --max-gpus-per-user {}=1 --idle-warn-after 1m --idle-end-after 1m"
    )
    run(VCSCHED, "queue", "create", "lab", *rules.format(GPU).split())
    run(VCSCHED, "queue", "create", "vision", "--parent", "lab")
    kubectl("annotate", "namespace", JOBS, f"{keys.QUEUE_NAME}=vision")
    kubectl("label", "namespace", JOBS, "vcsched.io/route=devices")
    server = {"selector": {"matchLabels": {"app": "server"}}, "template": pod_template("server", "cy")}
    apply({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "server"}, "spec": server})
    apply(plain_job("forgotten", "bo", **{keys.RUNNING_ESTIMATE: "1h"}), plain_job("first", "ada"))
    (first,) = wait(lambda: running("first"))
    (replica,) = wait(lambda: get("pods", "-l", "app=server", "--field-selector=status.phase=Running"))
    assert first["spec"]["schedulerName"] == "volcano"

    apply(plain_job("second", "ada"))
    wait(lambda: "ada" in user.run("explain job/second").stdout.partition("why")[2])
    assert user.run(f"submit {POD} --time 2h true").returncode == 1
    assert user.run(f"submit {POD} --name mine --gpus 1 sh -c", "echo saved; sleep 600").returncode == 0
    wait(lambda: any(has(pod, keys.RUN_TIME) for pod in running("mine")))  # or else the next leader gives it an hour
    kubectl("delete", "pod", *map(name_of, schedulers()), namespace=SYSTEM)
    leader()

    for name in "first", "mine", "second":
        wait(lambda name=name: has(get("jobs.batch", name), "Failed"))
        assert reasons(name) >= {keys.REASON_TIME_LIMIT_NEAR, keys.REASON_TIME_LIMIT_REACHED}
    assert "saved" in user.run("logs job/mine").stdout
    assert [pod["status"]["reason"] for pod in get("pods", "-l", "job-name=first")] == ["DeadlineExceeded"]
    assert running("forgotten")

    wait(lambda: has(get("jobs.batch", "forgotten"), "Failed"), 1200)
    assert reasons("forgotten") >= {keys.REASON_IDLE_GPUS, keys.REASON_IDLE}
    assert get("pod", name_of(replica))["status"]["phase"] == "Running"

    def ends():
        return {row["name"]: row["reason"] for row in json.loads(user.run("jobs --state ended -o json").stdout)["jobs"]}

    wait(lambda: ends() == dict.fromkeys(("first", "mine", "second"), "DeadlineExceeded") | {"forgotten": "Idle"}, 60)
    rows = {row["user"]: row for row in csv.DictReader(user.run("usage --by user -o csv").stdout.splitlines())}
    assert float(rows["ada"]["gpuHours"]) == pytest.approx(2 * 90 / 3600, rel=0.5)
    assert float(rows["bo"]["idleGpuHours"]) > 0
