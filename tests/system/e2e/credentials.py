"""A site with credentials, and requests to it."""

import json
import re
import subprocess
import sys
import urllib.error
import urllib.request
from contextlib import closing
from urllib.parse import urlsplit

import pytest
import yaml
from click.testing import CliRunner

from tests.support.certificates import UNVERIFIED
from tests.support.controlplane.launch import ports_of, reserve_ports
from tests.support.controlplane.tunnel import POD_IP
from tests.support.deploy.chart_parts import MONITORING
from tests.support.deploy.rendering import chart
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.controllers import wait
from tests.support.e2e.daemon import TLS_PORT
from vcsched.cli.main import main
from vcsched.kube import caller_tokens


def fetch(url, token="", header="Authorization", **more):
    headers = {header: f"Bearer {token}" if header == "Authorization" else token} if token else {}
    try:
        with urllib.request.urlopen(urllib.request.Request(url, None, headers | more), context=UNVERIFIED) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode()


class Site:
    """The namespaces `a`, `b` and `c` have one job each. The group `team-a` has a grant in `a`, and `team-b` in `b`."""

    def __init__(self, plane, cluster, daemon, kubectl, folder):
        self.plane, self.kubectl, self.folder, self._daemon = plane, kubectl, folder, daemon
        self._api, self._reserved, self._applied = cluster.api, [], []
        self.a, self.b, self.c = (cluster.default_namespace + ending for ending in ("", "-b", "-c"))
        cluster.nodes(1, cpu=4)
        cluster.namespace(self.b)
        cluster.namespace(self.c)
        for job, namespace in zip("abc", (self.a, self.b, self.c), strict=True):
            cluster.gang(job, cpu=1, namespace=namespace)
        cluster.submit()

    def install(self):
        """Add the chart's grants and its scraper to the kustomization.

        `chart` takes no names that repeat, so the second grant is a copy.
        """
        first, second = ([{"kind": "Group", "name": group}] for group in ("team-a", "team-b"))
        self.objects = chart(MONITORING, user_access={"grants": [{"namespace": self.a, "subjects": first}]})
        copy = {"metadata": {"name": "vcsched-user", "namespace": self.b}, "subjects": second}
        chosen = [each for name, each in self.objects.items() if re.search("/vcsched-(user|jobs-.*|scraper)$", name)]
        self.apply(*chosen, self.objects["RoleBinding/vcsched-user"] | copy)
        self.await_policy()

    def await_policy(self):
        wait(lambda: self.token(self.plane.admin, {"username": "somebody"}) == "")

    def apply(self, *objects):
        path = self.folder / f"objects-{len(self._applied)}.yaml"
        path.write_text(yaml.safe_dump_all(objects))
        self._applied.append(path)
        self.kubectl("apply", "-f", str(path))

    def port(self):
        self._reserved += reserve_ports(1)
        return ports_of(self._reserved)[-1]

    def scheduler(self, *flags):
        """Start a replica with its TLS port."""
        plain = self.port()
        made = self._daemon(TLS_PORT, f"--page-address=127.0.0.1:{plain}", *flags)
        made.port, made.page_port = urlsplit(made.secure_url).port, plain
        return made

    def route(self, service, *ports):
        """Make the Endpoints of a Service, and the slices that the proxy reads from 1.37 on. It demands a pod, too."""
        pod = {"containers": [{"name": "a", "image": "a"}], "schedulerName": "none"}
        meta = {"name": service, "namespace": SYSTEM}
        address = {"ip": POD_IP, "targetRef": {"kind": "Pod", **meta}}
        subsets = [{"addresses": [address], "ports": [{"name": "https", "port": port}]} for port in ports]
        labels = {"labels": {"kubernetes.io/service-name": service}}
        slices = [
            {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4"}
            | {"metadata": meta | labels | {"name": f"{service}-{number}"}, "ports": subset["ports"]}
            | {"endpoints": [{"addresses": [POD_IP], "targetRef": address["targetRef"], "conditions": {"ready": True}}]}
            for number, subset in enumerate(subsets)
        ]
        self.apply(
            {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": pod},
            {"apiVersion": "v1", "kind": "Endpoints", "metadata": meta, "subsets": subsets},
            *slices,
        )
        status = json.dumps({"status": {"podIP": POD_IP, "podIPs": [{"ip": POD_IP}]}})
        self.kubectl("-n", SYSTEM, "patch", "pod", service, "--subresource=status", "--type=merge", "-p", status)

    def lets_list(self, subject, namespace=None):
        binding = {"apiVersion": "rbac.authorization.k8s.io/v1", "metadata": {"name": f"lists-{subject['name']}"}}
        binding |= {"subjects": [subject], "roleRef": {"kind": "ClusterRole", "name": "vcsched-jobs-view"}}
        binding["metadata"] |= {"namespace": namespace} if namespace else {}
        self.apply(binding | {"kind": "RoleBinding" if namespace else "ClusterRoleBinding"})

    def token(self, kubeconfig, user, **spec):
        """Request a token of the caller account that names a user; "" if the API server refuses."""
        path, request = caller_tokens.token_request(SYSTEM, user)
        (body := self.folder / "request.json").write_text(json.dumps(request | {"spec": request["spec"] | spec}))
        done = self.kubectl("create", "--raw", path, "-f", str(body), kubeconfig=kubeconfig, ok=False)
        return "" if done.returncode else json.loads(done.stdout)["status"]["token"]

    def account_token(self, namespace, account, *flags):
        return self.kubectl("-n", namespace, "create", "token", account, *flags).stdout.strip()

    def close(self):
        for namespace in self.b, self.c:
            self._api.delete_all("Pod", namespace, gracePeriodSeconds="0")
            self._api.delete_all("PodGroup", namespace)
        self.kubectl("delete", "--ignore-not-found", "--wait=false", *(f"--filename={each}" for each in self._applied))
        for each in self._reserved:
            each.close()


@pytest.fixture
def site(installed, cluster, daemon, kubectl, tmp_path):
    with closing(Site(installed, cluster, daemon, kubectl, tmp_path)) as made:
        yield made


def run(kubeconfig, line, *more):
    return CliRunner().invoke(main, [f"--kubeconfig={kubeconfig}", *line.split(), *more])


def on_page(kubeconfig, *flags):
    """Return the running jobs that `vcsched ui` shows, once there are some."""
    command = sys.executable, "-m", "vcsched", "ui", "--port=0", f"--kubeconfig={kubeconfig}", *flags
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as ui:
        try:
            url = ui.stdout.readline().split()[0]
            return [job["name"] for job in wait(lambda: json.loads(fetch(f"{url}/api/jobs?state=runs")[1])["jobs"])]
        finally:
            ui.terminate()
