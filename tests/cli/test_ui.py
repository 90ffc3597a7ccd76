"""`vcsched ui` for an administrator, and questions to a `--daemon`. The API server and the scheduler are stubs."""

import json
import signal
import socket
import subprocess
import sys
import threading
import urllib.request
from functools import partial
from urllib.parse import urlsplit

import pytest
from click.testing import CliRunner

from tests.support.stub_server import serving
from vcsched.cli.common.page_proxy import PageProxy
from vcsched.cli.main import main
from vcsched.client.access import leader
from vcsched.simulator.cluster import kubeconfig


class Site:
    """Two replicas, each of whose pages answers with its name. `holder` has the lease, and `dead` pods refuse."""

    def __init__(self):
        self.holder, self.dead, self.pages = "b", set(), {}

    def api_server(self, path, *_):
        if "/leases/" in path:
            return {"spec": {"holderIdentity": f"{self.holder}_1"}}
        pod = {"spec": {"containers": []}, "status": {"phase": "Running"}}
        pods = [pod | {"metadata": {"name": name, "namespace": "home"}} for name in "ab"]
        return {"status": {"allowed": True}, "items": pods}

    def forward(self, login, namespace, name, port, timeout_s):
        if name in self.dead or port != 8090:
            raise ConnectionRefusedError("connection refused")
        return socket.create_connection(("127.0.0.1", urlsplit(self.pages[name]).port))

    def ui(self, *flags):
        line = ["ui", "-n", "home", "--port=0", f"--kubeconfig={self.kubeconfig}", *flags]
        return CliRunner().invoke(main, line, env={"VCSCHED_RETRY_SECONDS": "0"})


@pytest.fixture
def site(tmp_path, monkeypatch):
    made = Site()
    monkeypatch.setattr(leader, "port_forward", made.forward)
    with serving(made.api_server) as api, serving(lambda *_: "a") as a, serving(lambda *_: "b") as b:
        made.pages, made.kubeconfig = {"a": a, "b": b}, tmp_path / "config"
        made.kubeconfig.write_text(kubeconfig(api))
        yield made


@pytest.mark.slow
def test_each_request_of_the_page_goes_to_the_replica_that_leads_then(site, monkeypatch):
    answers = []

    def browse(proxy):
        for site.holder, site.dead in ("b", set()), ("a", set()), ("a", {"a"}):
            threading.Thread(target=proxy.handle_request).start()
            with urllib.request.urlopen(f"http://127.0.0.1:{proxy.server_port}/api/jobs") as reply:
                answers.append(json.load(reply))

    monkeypatch.setattr(PageProxy, "serve_forever", browse)

    assert (site.ui().exit_code, answers) == (0, ["b", "a", "b"])


def test_a_scheduler_without_a_page_ends_the_command_and_the_flag_is_named(site):
    done = site.ui("--page-port=1")

    assert (done.exit_code, done.stdout, "--page-address" in done.stderr) == (1, "", True)


@pytest.mark.parametrize(
    ("daemon", "token", "sent"),
    [
        ("{}", "secret", ["Bearer secret"]),
        ("{}", "secret\r\nX-More: 1", []),
        ("http://scheduler.invalid:11251", "secret", []),
        ("scheduler.invalid", "secret", []),
    ],
)
def test_a_token_goes_over_plain_http_only_to_this_machine(daemon, token, sent):
    seen = []
    with serving(lambda _path, _body, headers: seen.append(headers["Authorization"]) or {"jobs": []}) as url:
        line = ["jobs", "--output=json", f"--daemon={daemon.format(url)}", f"--token={token}"]
        done = CliRunner().invoke(main, line, env={"HTTP_PROXY": url, "NO_PROXY": "", "no_proxy": ""})

    assert (done.exit_code, seen[:1]) == (0 if sent else 2, sent)


@pytest.mark.slow
def test_ctrl_c_ends_a_question_that_gets_no_answer():
    with socket.create_server(("127.0.0.1", 0)) as silent:
        line = [sys.executable, "-m", "vcsched", "queues", f"--daemon=:{silent.getsockname()[1]}"]
        default = partial(signal.signal, signal.SIGINT, signal.SIG_DFL)  # a shell's background jobs ignore it
        command = subprocess.Popen(line, stderr=subprocess.PIPE, text=True, preexec_fn=default)
        with command, silent.accept()[0] as connection:
            connection.recv(1)
            command.send_signal(signal.SIGINT)

            assert command.communicate(timeout=60)[1].split() == ["Aborted!"]
