"""A served cluster against which commands run."""

import socket
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

import pytest
import yaml
from click.testing import CliRunner

from tests.support.e2e.installation import as_installed
from tests.support.workloads.operators import definition, made, pod, template
from vcsched.cli.main import main
from vcsched.client.access import asking, leader
from vcsched.kube import keys
from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World, with_runner


class Stage:
    """Three nodes of 4 GPUs, and a scheduler with a standby, whose pods are reached by port-forward."""

    def __init__(self, server, folder):
        self.server = server
        self.kubeconfig = server.write_kubeconfig(folder / "kubeconfig")
        config = yaml.safe_load(self.kubeconfig.read_text())
        config["contexts"].append({"name": "team", "context": config["contexts"][0]["context"] | {"namespace": "team"}})
        self.kubeconfig.write_text(yaml.safe_dump(config))
        self.daemon = None
        self.forwards = []

    def forward(self, login, namespace, name, port, timeout_s):
        self.forwards.append(f"{namespace}/{name}:{port}")
        return socket.create_connection(("127.0.0.1", urlsplit(self.daemon.healthz).port), timeout_s)

    def run(self, line, *more):
        return CliRunner().invoke(main, [f"--kubeconfig={self.kubeconfig}", *line.split(), *more])

    def until(self, line, text):
        give_up = time.monotonic() + 60
        while text not in " ".join((done := self.run(line)).output.split()):
            assert time.monotonic() < give_up, done.output
            time.sleep(0.05)
        return done

    def add(self, *objects):
        """Create objects of operators, and their kinds if those are new."""
        for obj in objects:
            crd = definition(obj["apiVersion"], obj["kind"])
            is_served = crd["metadata"]["name"] in self.names(crd["kind"], crd["apiVersion"])
            self.server.load([obj] if is_served else [crd, obj])

    def names(self, kind, api_version):
        return sorted(each["metadata"]["name"] for each in self.server.objects(kind, api_version))


@pytest.fixture(scope="module")
def stage(tmp_path_factory, has_controllers):
    world = World()
    world.namespace("team")
    world.nodes(3, cpu=8, resources={keys.NVIDIA_GPU: 4}, labels={keys.GPU_PRODUCT: "H100", "rack": ["a", "a", "b"]})
    objects, replica_set = [*world.objects(), *with_runner()], made("apps/v1", "ReplicaSet", "scheduler", {})
    for name in ("scheduler-a", "scheduler-b"):
        objects.append(
            pod(
                name,
                template(0, schedulerName="other", nodeName="elsewhere"),
                replica_set,
                labels={"app": "volcano-scheduler"},
            )
        )
        objects[-1]["metadata"]["namespace"], objects[-1]["status"] = "volcano-system", {"phase": "Running"}
    lease = made(
        "coordination.k8s.io/v1", "Lease", "volcano", {"holderIdentity": "scheduler-b_1"}, namespace="volcano-system"
    )
    with ApiServer([*objects, lease], Settings(pace=Pace(start_s=0.02, stop_s=0.02))) as server:
        stage = Stage(server, tmp_path_factory.mktemp("kubectl"))
        # The lease names the scheduler's pod already.
        with as_installed(stage.kubeconfig, "--leader-elect=false", has_controllers=has_controllers) as stage.daemon:
            yield stage


@pytest.fixture(autouse=True)
def nothing_else(monkeypatch, tmp_path, request):
    """No default leads to a scheduler or cluster of the machine."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        monkeypatch.setattr(asking, "LOCAL", f"http://127.0.0.1:{closed.getsockname()[1]}")
        monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
        monkeypatch.delenv("VCSCHED_DAEMON", raising=False)
        if "stage" in request.fixturenames:
            monkeypatch.setattr(leader, "port_forward", request.getfixturevalue("stage").forward)
        yield


@pytest.fixture
def serve():
    servers = []

    def start(answer):
        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                self.body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
                status, body = answer(self)
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_POST = do_DELETE = do_GET  # noqa: N815

            def log_message(self, *_):
                pass

        servers.append(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=servers[-1].serve_forever, args=(0.01,), daemon=True).start()
        return f"http://127.0.0.1:{servers[-1].server_port}"

    yield start
    for server in servers:
        server.shutdown()
        server.server_close()
