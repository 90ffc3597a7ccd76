"""What an installation by Helm does when it is left alone, and what it gives to whoever is on call."""

import gzip
import json
import socket
import ssl
import subprocess
import tarfile
import urllib.error
import urllib.request
from contextlib import closing
from urllib.parse import urlsplit

import pytest
import yaml
from click.testing import CliRunner

from tests.support.controller_objects import job, obj, pod_spec, queue
from tests.support.controlplane import beside
from tests.support.controlplane.kubectl import DEPLOY, kubectl, wait_for_crds
from tests.support.controlplane.launch import ControlPlane
from tests.support.deploy.rendering import CHART
from tests.support.e2e.api import Api
from tests.support.e2e.controllers import Controllers, wait
from tests.support.e2e.daemon import CONFIGURATION, Daemon
from tests.support.programs import program
from tests.support.secure import SERVING
from tests.support.stub_server import serving
from tests.system.e2e.controllers.user import User
from vcsched.cli.main import main
from vcsched.cli.submit import dry_run
from vcsched.client.access import leader
from vcsched.client.submit import policies
from vcsched.controllers import kinds
from vcsched.kube.keys import GROUP_NAME

pytestmark = pytest.mark.controlplane

HOME = "volcano-system"
SECRET = "never-in-a-report"
CONF = f"{CONFIGURATION}metrics:\n  elasticsearch.password:\n    {SECRET}-1\n"
VALUES = {
    "custom": {"scheduler_config_override": CONF},
    "user_access": {"grants": [{"namespace": "vision", "subjects": [{"kind": "Group", "name": "vision-team"}]}]},
}


@pytest.fixture(scope="module")
def plane(tmp_path_factory):
    """A first install with a grant. Without the grant's namespace it must fail before it has changed anything."""
    folder = tmp_path_factory.mktemp("on-call")
    (folder / "values.yaml").write_text(yaml.safe_dump(VALUES))
    with ControlPlane(folder) as plane:
        words = "install", "vcsched", CHART, "-n", HOME, "--create-namespace", "-f", folder / "values.yaml"
        helm = [program("helm"), *words, f"--kubeconfig={plane.admin}"]
        refused = subprocess.run(helm, env={"HOME": str(folder)}, capture_output=True, text=True)
        assert "kubectl create namespace vision" in refused.stderr
        kubectl(plane.admin, "create", "namespace", "vision")
        subprocess.run(helm, env={"HOME": str(folder)}, check=True)
        wait_for_crds(plane.admin)
        for name in ("root", "default"):  # as the scheduler does
            plane.request("POST", kinds.QUEUE.path(), queue(name))
        yield plane


@pytest.fixture
def api(plane):
    with closing(Api(plane.admin)) as api:
        yield api


@pytest.fixture
def controllers(plane, tmp_path):
    account = plane.service_account_kubeconfig(HOME, "vcsched-controllers")
    with closing(Controllers(account, tmp_path / "controllers.log", is_forked=True)) as controllers:
        yield controllers
        print(controllers.log)
        assert controllers.stop() == 0


def test_a_grant_of_the_first_install_is_in_force(plane):
    words = "auth", "can-i", "create", "jobs.batch", "-n", "vision", "--as=ada", "--as-group=vision-team"

    assert kubectl(plane.admin, *words).stdout == "yes\n"


@pytest.mark.parametrize("component", ["scheduler", "controllers"])
def test_only_lease_requests_have_the_priority_of_leader_elections(plane, component):
    config = yaml.safe_load(plane.service_account_kubeconfig(HOME, f"vcsched-{component}").read_text())
    schema = plane.request("GET", f"/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/vcsched-{component}-lease")
    level = plane.request("GET", "/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations/leader-election")

    def flow(path):
        token = {"Authorization": f"Bearer {config['users'][0]['user']['token']}"}
        request = urllib.request.Request(config["clusters"][0]["cluster"]["server"] + path, headers=token)
        with pytest.raises(urllib.error.HTTPError) as refused:
            urllib.request.urlopen(request, context=ssl.create_default_context(cafile=plane.ca))
        with refused.value as reply:
            return [reply.headers[f"X-Kubernetes-PF-{kind}-UID"] for kind in ("FlowSchema", "PriorityLevel")]

    ours = [schema["metadata"]["uid"], level["metadata"]["uid"]]
    wait(lambda: flow(f"/apis/coordination.k8s.io/v1/namespaces/{HOME}/leases/none"), ours)
    assert not set(flow(kinds.POD.path(HOME, "none"))) & set(ours)


def test_without_one_crd_the_other_controllers_run_and_its_own_starts_when_it_returns(plane, api, controllers):
    kubectl(plane.admin, "delete", "crd", kinds.JOB_FLOW.full_name)
    controllers.start("--logging-format=json")
    user = User(api, "without-flows")

    user.start(job())
    wait(lambda: 'vcsched_controllers_waiting{controller="jobflow"} 1' in controllers.get("/metrics"))
    assert controllers.get("/readyz") == "ok"

    kubectl(plane.admin, "apply", "-f", str(DEPLOY / "first" / "jobflows.yaml"))
    wait(lambda: 'vcsched_controllers_waiting{controller="jobflow"} 0' in controllers.get("/metrics"))
    user.create(obj(kinds.JOB_TEMPLATE, "step", job()["spec"]))
    user.create(obj(kinds.JOB_FLOW, "flow", {"flows": [{"name": "step"}]}))
    user.until("Pending", "flow-step")
    assert any(kinds.JOB_FLOW.full_name in json.loads(line)["msg"] for line in controllers.log.splitlines())


def test_a_namespace_with_a_running_job_of_submit_finishes_deleting(plane, api, controllers, tmp_path, monkeypatch):
    monkeypatch.setattr(dry_run, "ask", lambda *_: [{"starts": True}])
    monkeypatch.setattr(dry_run, "job_lines", lambda *_: [])
    monkeypatch.setattr(policies, "CREATION_S", 0)
    controllers.start()
    leaving, staying = users = User(api, "leaving"), User(api, "staying")
    with beside.controllers(tmp_path, plane.admin, ["job-controller", "namespace-controller"]):
        for user in users:
            line = f"--kubeconfig={plane.admin} submit -n {user.namespace} --image a --name j -- sleep 3000"
            assert CliRunner().invoke(main, line).exit_code == 0
        pods = {user: next(iter(wait(user.pods))) for user in users}
        for user in users:
            wait(lambda user=user: user.field(kinds.POD, pods[user], "status", "conditions"))
        staying.delete(kinds.POD, pods[staying])
        plane.request("DELETE", "/api/v1/namespaces/leaving")
        for user in reversed(users):  # as the kubelet does
            wait(lambda user=user: user.field(kinds.POD, pods[user], "metadata", "deletionTimestamp"))
            user.patch(kinds.POD, pods[user], {"status": {"phase": "Failed"}}, "status")

        wait(lambda: leaving.get(kinds.NAMESPACE, "leaving") is None)
    assert [f"{user.namespace}/{pods[user]}" in controllers.log for user in users] == [True, False]


def test_a_bug_report_has_all_parts_and_no_secret(plane, api, tmp_path, monkeypatch):
    secret = {"name": "main", "image": "a", "args": [f"{SECRET}-2"], "env": [{"name": "A", "value": f"{SECRET}-3"}]}
    spec = pod_spec(schedulerName="volcano", containers=[secret])
    user, note = User(api, "reported"), {"note": f"{SECRET}-4"}
    user.create(obj(kinds.POD_GROUP, "g", {"minMember": 1}, annotations=note))
    user.create(obj(kinds.POD, "waits", spec, annotations=note | {GROUP_NAME: "g"}))
    deployment = plane.request("GET", f"/apis/apps/v1/namespaces/{HOME}/deployments/vcsched-scheduler")
    template = deployment["spec"]["template"]
    template["spec"]["containers"][0]["env"] += secret["env"]
    template["spec"]["containers"][0]["args"] += [with_password := f"--history-url=http://user:{SECRET}-5@127.0.0.1:1"]
    (tmp_path / "kubelet.pem").write_text(SERVING.pem + SERVING.key_pem)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "kubelet.pem")
    account = plane.service_account_kubeconfig(HOME, "vcsched-scheduler")
    with (
        closing(Daemon(account, "--logging-format=json", with_password, configuration=CONF, is_forked=True)) as daemon,
        serving(lambda *_: daemon.log.encode(), tls) as kubelet,
    ):
        status = {"addresses": [{"type": "InternalIP", "address": "127.0.0.1"}]}
        status["daemonEndpoints"] = {"kubeletEndpoint": {"Port": urlsplit(kubelet).port}}
        plane.request("POST", kinds.NODE.path(), {"metadata": {"name": "n"}, "status": status})
        crashed = {"name": "scheduler", "lastState": {"terminated": {"exitCode": 1, "message": f"{SECRET}-6"}}}
        running = {"phase": "Running", "containerStatuses": [crashed]}
        about = {"kind": "Pod", "namespace": HOME, "name": "foreign"}
        event = {"metadata": {"name": "e"}, "involvedObject": about, "reason": "Failed", "message": f"{SECRET}-7"}
        plane.request("POST", f"/api/v1/namespaces/{HOME}/events", event)
        for name, node in ("leader", "n"), ("lost", "gone"):
            meta, spec = template["metadata"] | {"name": name}, template["spec"] | {"nodeName": node}
            pod = plane.request("POST", kinds.POD.path(HOME), {"metadata": meta, "spec": spec})
            plane.request("PUT", kinds.POD.path(HOME, name, "status"), pod | {"status": running})
        ports = {("leader", 8080): daemon.metrics_url, ("leader", 11251): daemon.healthz}

        def forward(_login, _namespace, pod, port, _timeout_s):
            if (pod, port) not in ports:
                raise ConnectionRefusedError("no such pod")
            return socket.create_connection(("127.0.0.1", urlsplit(ports[pod, port]).port))

        monkeypatch.setattr(leader, "port_forward", forward)
        daemon.wait_until("/jobs")
        line = f"bug-report --kubeconfig={plane.admin} --file={tmp_path / 'report.tgz'}"
        done, again = CliRunner().invoke(main, line), CliRunner().invoke(main, line)
        assert SECRET in daemon.log

    assert (done.exit_code, again.exit_code) == (0, 2), done.output
    with tarfile.open(tmp_path / "report.tgz") as archive:
        files = {each.name.partition("/")[2]: archive.extractfile(each).read() for each in archive}
    files["dump"] = gzip.decompress(files.pop("dump.json.gz"))
    assert [name for name, data in files.items() if SECRET.encode() in data] == []
    assert json.loads(files["versions.json"])["kubernetes"] == plane.request("GET", "/version")
    assert b"actions:" in files["configuration/vcsched-scheduler-configmap.yaml"]
    assert "--enable-healthz=true" in json.loads(files["pods.json"])[0]["containers"][0]["args"]
    assert b"waits" in files["dump"]
    assert len({json.loads(line)["pid"] for line in files["logs/leader.log"].splitlines()}) == 2
    metrics = dict(line.rsplit(" ", 1) for line in files["metrics/leader.txt"].decode().splitlines())
    assert float(metrics["vcsched_memory_bytes"]) > float(metrics["process_resident_memory_bytes"]) + 10e6
    assert [line.split(b":")[0] for line in files["missing.txt"].splitlines()] == [
        b"logs/lost.log",
        b"metrics/lost.txt",
    ]
