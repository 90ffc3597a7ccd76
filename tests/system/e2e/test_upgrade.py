"""The last release is installed with its own chart and code, upgraded with the manual's command, and rolled back.

The test plays the kubelet of vcsched's pods: it runs each Deployment's arguments under its account, from the checkout
that its image names. tests/system/cluster/test_upgrade.py does the same with real pods, and with Helm's hooks.
"""

import json
import subprocess
import sys
import tempfile
from contextlib import ExitStack, closing, suppress
from pathlib import Path

import pytest

from benchmarks.releases import LAST_RELEASE
from tests.docs.blocks import Shell, blocks_of
from tests.docs.generated import ROOT
from tests.support.controlplane.kubectl import kubectl, wait_for_crds
from tests.support.controlplane.launch import ControlPlane, ports_of, reserve_ports
from tests.support.deploy.rendering import VERSION, chart
from tests.support.e2e.api import Api
from tests.support.e2e.cluster import SYSTEM, Cluster
from tests.support.e2e.controllers import wait
from tests.support.e2e.kubelet import Kubelet
from tests.support.last_release import last_release
from tests.system.e2e.credentials import fetch
from vcsched.kube.keys import RUN_TIME

pytestmark = pytest.mark.controlplane

JOBS = "vision"
VALUES = {"user_access": {"grants": [{"namespace": JOBS, "subjects": [{"kind": "Group", "name": "team"}]}]}}
VALUES |= {"custom": {"history_storage_class": "disks"}}
VCJOBS = f"/apis/batch.volcano.sh/v1alpha1/namespaces/{JOBS}/jobs"


class Replica:
    """One process of a Deployment. `urls` has its plain and its TLS port by scheme, and `tag` its image's tag."""

    def __init__(self, site, component):
        path = f"/apis/apps/v1/namespaces/{SYSTEM}/deployments/vcsched-{component}"
        pod = site.plane.request("GET", path)["spec"]["template"]["spec"]
        (container,) = pod["containers"]
        self.tag = container["image"].rpartition(":")[2]
        self._reserved = reserve_ports(2)
        plain, secure = (f"127.0.0.1:{port}" for port in ports_of(self._reserved))
        self.urls = {"http": f"http://{plain}", "https": f"https://{secure}"}
        command = [sys.executable, "-m", *container.get("command", ["vcsched", "run"]), *container["args"]]
        command += [f"--kubeconfig={site.plane.service_account_kubeconfig(SYSTEM, pod['serviceAccountName'])}"]
        command += [f"--{'address' if component == 'history' else 'healthz-address'}={plain}"]
        command += [f"--secure-address={secure}", "--listen-address=127.0.0.1:0"]
        command += site.scheduler_flags(container["args"]) if component == "scheduler" else []
        self._log, tree = site.folder / f"{component}-{plain}.log", site.trees[self.tag]
        environment = {"PYTHONPATH": str(tree), "DEBUG_SOCKET_DIR": str(site.folder)}
        environment["VCSCHED_HISTORY_DATABASE"] = f"sqlite:///{site.folder}/history.db"
        with self._log.open("wb") as log:
            self._process = subprocess.Popen(command, cwd=tree, env=environment, stdout=log, stderr=log)

    def get(self, path):
        """Return the text of a successful answer, or ""."""
        assert self._process.poll() is None
        with suppress(OSError):
            status, text = fetch(self.urls["http"] + path)
            return text if status == 200 else ""
        return ""

    def stop(self):
        self._process.terminate()
        assert self._process.wait(90) == 0

    def close(self):
        self._process.kill()
        self._process.wait()
        for each in self._reserved:
            each.close()
        print(self._log.name, (log := self._log.read_text())[-3000:])
        assert "Traceback" not in log


class Site:
    """vcsched's processes on a control plane. `trees` has the checkout of each image tag."""

    def __init__(self, plane, trees, stack):
        self.plane, self.trees, self._stack = plane, trees, stack
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))  # pytest's is too long for a socket
        self.running = {}

    def scheduler_flags(self, args):
        """Mount the scheduler's volumes, and return the flags that name them and the history."""
        config = self.plane.request("GET", f"/api/v1/namespaces/{SYSTEM}/configmaps/vcsched-scheduler-configmap")
        (self.folder / "conf").write_text(config["data"]["volcano-scheduler.conf"])
        asked = "create", "token", "vcsched-scheduler", "-n", SYSTEM, "--audience=vcsched-history"
        (self.folder / "token").write_text(kubectl(self.plane.admin, *asked).stdout)
        (scheme,) = [each.split("=")[1].split(":")[0] for each in args if each.startswith("--history-url=")]
        return [
            f"--scheduler-conf={self.folder}/conf",
            f"--history-url={self.running['history'].urls[scheme]}",
            f"--history-token-file={self.folder}/token",
            "--page-address=127.0.0.1:0",
        ]

    def roll_out(self):
        """Replace each process, and return the new tags. Only the history's old pod ends before the new one starts."""
        if history := self.running.pop("history", None):
            history.stop()
        for component in "history", "controllers", "scheduler":
            new = self._stack.enter_context(closing(Replica(self, component)))
            wait(lambda new=new: new.get("/readyz"))
            if old := self.running.get(component):
                old.stop()
            self.running[component] = new
        wait(lambda: new.get("/jobs"))  # only the leader answers
        return {each.tag for each in self.running.values()}

    def recorded(self):
        """Return the name, state and start of each job in the history, as the scheduler passes them on."""
        answer = json.loads(self.running["scheduler"].get(f"/history/jobs?namespace={JOBS}") or '{"jobs": []}')
        return sorted((job["name"], job["state"], job["started"]) for job in answer["jobs"])

    def services(self):
        found = self.plane.request("GET", f"/api/v1/namespaces/{SYSTEM}/services")["items"]
        return {each["metadata"]["name"]: [port["port"] for port in each["spec"]["ports"]] for each in found}


def vcjob(name, pods, cpu):
    container = {"name": "main", "image": "busybox", "resources": {"requests": {"cpu": str(cpu)}}}
    task = {"name": "worker", "replicas": pods, "template": {"spec": {"containers": [container]}}}
    spec = {"schedulerName": "volcano", "queue": "limited", "minAvailable": pods, "tasks": [task]}
    return {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "metadata": {"name": name}, "spec": spec}


def test_jobs_keep_running_through_an_upgrade_and_a_rollback(tmp_path_factory):
    def follow(heading):
        (block,) = blocks_of(ROOT / "docs/tasks/upgrade.md", heading)
        for command in block.commands:
            shell.run(command.replace(" --wait", " --no-hooks"))

    def running(job):
        """Return the uid, node and clock of each running pod of a job."""
        return {
            (
                pod["metadata"]["uid"],
                pod["spec"]["nodeName"],
                *(str(each) for each in pod["status"]["conditions"] if each["type"] == RUN_TIME),
            )
            for pod in api.list("Pod", JOBS, labelSelector=f"volcano.sh/job-name={job}")
            if pod["status"]["phase"] == "Running" and "deletionTimestamp" not in pod["metadata"]
        }

    def start(job, pods, cpu):
        plane.request("POST", VCJOBS, vcjob(job, pods, cpu))
        wait(lambda: len(running(job)) == pods and any(len(each) > 2 for each in running(job)))
        wait(lambda: (job, "Running") in [each[:2] for each in site.recorded()])
        return running(job)

    released = last_release(tmp_path_factory.mktemp("release"))
    with ExitStack() as stack:
        plane = stack.enter_context(ControlPlane(tmp_path_factory.mktemp("controlplane")))
        shell = stack.enter_context(Shell(tmp_path_factory.mktemp("manual"), plane.admin, tools=("kubectl", "helm")))
        (shell.folder / "values.json").write_text(json.dumps(VALUES))
        shell.run(f"kubectl create namespace {JOBS}")
        shell.run(f"helm install vcsched {released}/deploy/chart -n {SYSTEM} --create-namespace -f values.json")
        wait_for_crds(plane.admin)
        api = stack.enter_context(closing(Api(plane.admin)))
        stack.callback((kubelet := Kubelet(api)).stop)
        cluster, site = Cluster(api, kubelet, JOBS), Site(plane, {LAST_RELEASE: released, VERSION: ROOT}, stack)
        assert site.roll_out() == {LAST_RELEASE}
        cluster.nodes(2, cpu=4)
        cluster.queue("limited")["metadata"]["annotations"] = {"vcsched.io/default-time-limit": "10h"}
        cluster.submit()
        first = start("first", pods=2, cpu=3)
        plane.request("POST", VCJOBS, vcjob("waiting", pods=2, cpu=3))
        wait(lambda: len(site.recorded()) == 2)
        records, services = site.recorded(), site.services()

        follow("Upgrade with Helm")

        assert site.roll_out() == {VERSION}
        second = start("second", pods=1, cpu=1)
        assert (running("first"), running("waiting")) == (first, set())
        assert [each for each in site.recorded() if each[0] != "second"] == records
        assert {f"Service/{name}" for name in site.services()} == {
            name for name in chart(**VALUES) if name.startswith("Service/")
        }
        records = site.recorded()

        database = f"--database=sqlite:///{site.folder}/history.db"
        subprocess.run([sys.executable, "-m", "vcsched", "history", "--allow-rollback", database], check=True)
        follow("Roll back")

        assert site.roll_out() == {LAST_RELEASE}
        start("third", pods=1, cpu=1)
        assert (running("first"), running("second"), running("waiting")) == (first, second, set())
        assert [each for each in site.recorded() if each[0] != "third"] == records
        assert site.services() == services
        plane.request("DELETE", f"{VCJOBS}/first")
        api.delete_all("Pod", JOBS, labelSelector="volcano.sh/job-name=first")  # no garbage collector runs here
        wait(lambda: len(running("waiting")) == 2)
        assert not kubelet.moved
