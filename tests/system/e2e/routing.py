"""A site whose pods are routed to the scheduler."""

import base64
import json
import ssl
import subprocess
import urllib.error
import urllib.request
from contextlib import closing

from tests.support.controlplane.kubectl import kubectl, wait_for_crds
from tests.support.controlplane.launch import ports_of, reserve_ports
from tests.support.controlplane.tunnel import POD_IP
from tests.support.deploy.rendering import CHART
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.controllers import ACCOUNT, Controllers, wait
from tests.support.e2e.daemon import Daemon
from tests.support.programs import program
from vcsched.kube import keys

GPU, OURS, DEFAULT = "nvidia.com/gpu", "volcano", "default-scheduler"
BEFORE_POLICIES = "--emulated-version=1.34"
LABELS = {"devices": "devices", "all": "all", "kube-system": "all", SYSTEM: "all"}


def container(name="main", **resources):
    return {"name": name, "image": "busybox", "resources": resources}


def pod(gpus=None, meta=None, **spec):
    containers = [container(limits={"cpu": 1} | ({} if gpus is None else {GPU: gpus}))]
    meta = {"name": "p"} | (meta or {})
    return {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": {"containers": containers, **spec}}


def send(plane, method, path, body=None, user="", group=""):
    """Return the status and the answer of a request by the administrator, or by `user`."""
    kind = "merge-patch+json" if method == "PATCH" else "json"
    headers = {"Authorization": f"Bearer {plane.token}", "Content-Type": f"application/{kind}"}
    headers |= {name: text for name, text in (("Impersonate-User", user), ("Impersonate-Group", group)) if text}
    request = urllib.request.Request(plane.url + path, json.dumps(body).encode(), headers, method=method)
    try:
        with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=plane.ca)) as reply:
            return reply.status, json.load(reply)
    except urllib.error.HTTPError as error:
        with error:
            return error.code, json.load(error)


class Site:
    """A cluster with the release. The test starts the processes that the release's pods would run."""

    def __init__(self, plane, has_webhook, stack):
        self.plane, self.has_webhook, self.stack, self.controllers = plane, has_webhook, stack, None
        reserved = reserve_ports(1)
        stack.callback(reserved[0].close)
        (self.webhook_port,) = ports_of(reserved)
        for name in ("devices", "all", "plain", SYSTEM):
            self.create("/api/v1/namespaces", {"metadata": {"name": name}})
        self.create("/api/v1/namespaces", {"metadata": {"name": "team", "labels": {keys.TEAM: "team"}}})
        for name, value in LABELS.items():
            assert self.label(name, value) == 200
        self.kubectl("create", "clusterrolebinding", "users", "--clusterrole=cluster-admin", "--user=ada")
        self.kubectl("create", "clusterrolebinding", "nodes", "--clusterrole=system:node", "--group=system:nodes")

    def kubectl(self, *arguments):
        return kubectl(self.plane.admin, *arguments).stdout

    def send(self, *request):
        return send(self.plane, *request)

    def create(self, path, body):
        code, answer = self.send("POST", path, body)
        assert code == 201, answer

    def label(self, namespace, value):
        return self.send("PATCH", f"/api/v1/namespaces/{namespace}", {"metadata": {"labels": {keys.ROUTE: value}}})[0]

    def outcome(self, namespace, made, *who):
        """Return the scheduler that a new pod would get, or the status of its refusal."""
        code, answer = self.send("POST", f"/api/v1/namespaces/{namespace}/pods?dryRun=All", made, *who)
        return answer["spec"]["schedulerName"] if code == 201 else code

    def placed(self, namespace):
        """Return the scheduler of each pod that has a node. Generated names lose their ending."""
        pods = self.plane.request("GET", f"/api/v1/namespaces/{namespace}/pods")["items"]
        bound = [each for each in pods if each["spec"].get("nodeName")]
        return {each["metadata"]["name"].partition("-")[0]: each["spec"]["schedulerName"] for each in bound}

    def helm(self, *arguments):
        command = [program("helm"), *arguments, "-n", SYSTEM, f"--kubeconfig={self.plane.admin}"]
        return subprocess.Popen(command, env={"HOME": str(self.plane.folder)}, stdout=subprocess.DEVNULL)

    def install(self):
        assert self.helm("install", "vcsched", CHART).wait() == 0
        wait_for_crds(self.plane.admin)
        self.start_controllers()
        wait(lambda: [self.outcome("all", each) for each in (pod(), pod(nodeName="n"))], [OURS, 403])
        wait(lambda: self.outcome("team", pod(priorityClassName="system-node-critical")), 403)
        wait(lambda: self.send("POST", "/api/v1/namespaces?dryRun=All", labelled("x", "yes"))[0], 422)

    def start_controllers(self):
        folder, flags = self.plane.folder, []
        if self.has_webhook:
            secret = self.plane.request("GET", f"/api/v1/namespaces/{SYSTEM}/secrets/vcsched-webhook")
            for name, text in secret["data"].items():
                (folder / name).write_bytes(base64.b64decode(text))
            flags = [f"--webhook-address=127.0.0.1:{self.webhook_port}", f"--tls-cert-file={folder / 'tls.crt'}"]
            flags.append(f"--tls-private-key-file={folder / 'tls.key'}")
            installed = self.plane.request("GET", f"/apis/apps/v1/namespaces/{SYSTEM}/deployments/vcsched-controllers")
            arguments = installed["spec"]["template"]["spec"]["containers"][0]["args"]
            flags += [each for each in arguments if each.startswith("--webhook-checks")]
            meta = {"name": "vcsched-webhook", "labels": {"kubernetes.io/service-name": "vcsched-webhook"}}
            endpoints = {"metadata": meta, "addressType": "IPv4", "endpoints": [{"addresses": [POD_IP]}]}
            endpoints["ports"] = [{"name": "webhook", "port": self.webhook_port}]
            self.send("POST", f"/apis/discovery.k8s.io/v1/namespaces/{SYSTEM}/endpointslices", endpoints)
        account = self.plane.service_account_kubeconfig(SYSTEM, ACCOUNT)
        process = Controllers(account, folder / "controllers.log", "--leader-elect=false", *flags, is_forked=True)
        self.controllers = self.stack.enter_context(closing(process))
        process.start()

    def scheduler(self):
        account = self.plane.service_account_kubeconfig(SYSTEM, "vcsched-scheduler")
        daemon = self.stack.enter_context(closing(Daemon(account, "--leader-elect=false", is_forked=True)))
        daemon.wait_until("/jobs")
        return daemon

    def uninstall(self):
        self.controllers.kill()
        self.controllers = None
        assert self.helm("uninstall", "vcsched").wait() == 0


def labelled(name, value):
    return {"metadata": {"name": name, "labels": {keys.ROUTE: value}}}
