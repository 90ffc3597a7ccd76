"""`custom.pod_routing_enable`, installed by Helm on an API server with mutating policies, and on one without."""

import base64
import json
import ssl
import subprocess
import urllib.error
import urllib.request
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from tests.controlplane import beside
from tests.controlplane.kubectl import kubectl, wait_for_crds
from tests.controlplane.launch import ControlPlane, ports_of, reserve_ports
from tests.controlplane.tunnel import POD_IP, tunnel
from tests.deploy.rendering import CHART
from tests.e2e.cluster import SYSTEM
from tests.e2e.controllers.process import ACCOUNT, Controllers, wait
from tests.e2e.daemon import Daemon
from tests.programs import program
from tests.stub_server import serving
from vcsched.kube import keys

pytestmark = pytest.mark.controlplane

GPU, OURS, DEFAULT = "nvidia.com/gpu", "volcano", "default-scheduler"
DAEMON_SETS = "system:serviceaccount:kube-system:daemon-set-controller"
DAEMON_SET = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "d", "uid": "1", "controller": True}
MIRROR = {"kubernetes.io/config.mirror": "1"}
BEFORE_POLICIES = "--emulated-version=1.34"
EXAMPLE = str(Path(__file__).with_name("pod-without-scheduler-name.yaml"))
VOLCANO = {"apiVersion": "scheduling.volcano.sh/v1beta1", "spec": {"weight": 1}}
LABELS = {"devices": "devices", "all": "all", "kube-system": "all", SYSTEM: "all"}


def container(name="main", **resources):
    return {"name": name, "image": "busybox", "resources": resources}


def pod(gpus=None, meta=None, **spec):
    containers = [container(limits={"cpu": 1} | ({} if gpus is None else {GPU: gpus}))]
    meta = {"name": "p"} | (meta or {})
    return {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": {"containers": containers, **spec}}


class Site:
    """A cluster with the release. The test starts the processes that the release's pods would run."""

    def __init__(self, plane, has_webhook, stack):
        self.plane, self.has_webhook, self.stack, self.controllers = plane, has_webhook, stack, None
        reserved = reserve_ports(1)
        stack.callback(reserved[0].close)
        (self.webhook_port,) = ports_of(reserved)
        self._trust = ssl.create_default_context(cafile=plane.ca)
        for name in ("devices", "all", "plain", SYSTEM):
            self.create("/api/v1/namespaces", {"metadata": {"name": name}})
        for name, value in LABELS.items():
            assert self.label(name, value) == 200
        self.kubectl("create", "clusterrolebinding", "users", "--clusterrole=cluster-admin", "--user=ada")
        self.kubectl("create", "clusterrolebinding", "nodes", "--clusterrole=system:node", "--group=system:nodes")

    def kubectl(self, *arguments):
        return kubectl(self.plane.admin, *arguments).stdout

    def send(self, method, path, body=None, user="", group=""):
        """Return the status and the answer of a request by the administrator, or by `user`."""
        kind = "merge-patch+json" if method == "PATCH" else "json"
        headers = {"Authorization": f"Bearer {self.plane.token}", "Content-Type": f"application/{kind}"}
        headers |= {name: text for name, text in (("Impersonate-User", user), ("Impersonate-Group", group)) if text}
        request = urllib.request.Request(self.plane.url + path, json.dumps(body).encode(), headers, method=method)
        try:
            with urllib.request.urlopen(request, context=self._trust) as reply:
                return reply.status, json.load(reply)
        except urllib.error.HTTPError as error:
            with error:
                return error.code, json.load(error)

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
        with self.helm("install", "vcsched", CHART, "--set=custom.pod_routing_enable=true") as helm:
            if self.has_webhook:
                hook = f"/api/v1/namespaces/{SYSTEM}/pods/vcsched-await-webhook/status"
                done = {"status": {"phase": "Succeeded"}}
                wait(lambda: helm.poll() is not None or self.send("PATCH", hook, done)[0] == 200)
        assert helm.returncode == 0
        wait_for_crds(self.plane.admin)
        self.start_controllers()
        wait(lambda: [self.outcome("all", each) for each in (pod(), pod(nodeName="n"))], [OURS, 403])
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


def told(daemon, question):
    with urllib.request.urlopen(daemon.healthz + question) as reply:
        return json.load(reply)


@pytest.fixture(scope="module", params=["policy", "webhook"])
def shared_site(request, tmp_path_factory):
    has_webhook = request.param == "webhook"
    with ExitStack() as stack:
        flags = (stack.enter_context(tunnel()), "--enable-aggregator-routing")
        flags += (BEFORE_POLICIES,) if has_webhook else ()
        plane = stack.enter_context(ControlPlane(tmp_path_factory.mktemp("routing"), flags=flags))
        yield Site(plane, has_webhook, stack)


@pytest.fixture
def site(shared_site):
    if shared_site.controllers is None:
        shared_site.install()
    return shared_site


def test_the_label_decides_which_pods_are_routed_and_none_gets_past(site):
    claim = [{"name": "gpu", "resourceClaimTemplateName": "one"}]
    by_class = [container(requests={"deviceclass.resource.kubernetes.io/gpu.example.com": 1})]
    kubelet = "system:node:n", "system:nodes"
    table = {
        "GPU": (OURS, "devices", pod(1)),
        "no device": (DEFAULT, "devices", pod()),
        "no resources": (DEFAULT, "devices", pod(containers=[{"name": "main", "image": "busybox"}])),
        "0 GPUs": (DEFAULT, "devices", pod(0)),
        "second container": (OURS, "devices", pod(containers=[container(), container("b", limits={"rdma/hca": 1})])),
        "init container": (OURS, "devices", pod(initContainers=[container("init", limits={GPU: 1})])),
        "claim": (OURS, "devices", pod(resourceClaims=claim)),
        "device class": (OURS, "devices", pod(containers=by_class)),
        "head of a gang": (OURS, "devices", pod(meta={"labels": {keys.RAY_GROUP: "headgroup"}})),
        "member of a PodGroup": (OURS, "devices", pod(meta={"annotations": {keys.GROUP_NAME: "g"}})),
        "another scheduler": (OURS, "devices", pod(1, schedulerName="other")),
        "another scheduler, no device": ("other", "devices", pod(schedulerName="other")),
        "nodeName": (403, "devices", pod(1, nodeName="n")),
        "nodeName and our name": (403, "devices", pod(1, nodeName="n", schedulerName=OURS)),
        "nodeName, no device": (DEFAULT, "devices", pod(nodeName="n")),
        "all": (OURS, "all", pod()),
        "all, nodeName": (403, "all", pod(nodeName="n")),
        "no label": (DEFAULT, "plain", pod(1, nodeName="n")),
        "system": (DEFAULT, "kube-system", pod(1, nodeName="n")),
        "our namespace": (DEFAULT, SYSTEM, pod(1)),
        "DaemonSet": (DEFAULT, "all", pod(1, {"ownerReferences": [DAEMON_SET]}), DAEMON_SETS),
        "claims a DaemonSet": (OURS, "devices", pod(1, {"ownerReferences": [DAEMON_SET]}), "ada"),
        "claims a DaemonSet, nodeName": (403, "all", pod(1, {"ownerReferences": [DAEMON_SET]}, nodeName="n"), "ada"),
        "static pod": (DEFAULT, "all", pod(1, {"annotations": MIRROR}, nodeName="n"), *kubelet),
        "claims to be static": (403, "all", pod(1, {"annotations": MIRROR}, nodeName="n"), "ada"),
    }

    found = {case: site.outcome(*request) for case, (_, *request) in table.items()}

    assert found == {case: expected for case, (expected, *_) in table.items()}
    assert bool(site.kubectl("get", "mutatingwebhookconfigurations", "-o", "name")) == site.has_webhook


def test_a_user_with_all_rights_in_a_routed_namespace_cannot_bind_a_pod(site):
    def codes(namespace):
        binding = {"metadata": {"name": "p"}, "target": {"name": "n"}}
        paths = [f"/api/v1/namespaces/{namespace}/{path}?dryRun=All" for path in ("pods/p/binding", "bindings")]
        return [site.send("POST", path, binding, "bob")[0] for path in paths]

    for namespace in ("devices", "plain"):
        site.kubectl("-n", namespace, "create", "rolebinding", "bob", "--clusterrole=cluster-admin", "--user=bob")
        site.create(f"/api/v1/namespaces/{namespace}/pods", pod(1, schedulerName="none"))

    wait(lambda: codes("plain"), [201, 201])
    assert codes("devices") == [403, 403]
    site.kubectl("delete", "pods", "-A", "--field-selector=metadata.name=p")


def test_a_misspelt_label_is_refused_and_a_label_can_be_removed(site):
    assert [site.label("plain", value) for value in ("true", "", "devices", None)] == [422, 422, 200, 200]


def test_devices_that_a_later_webhook_adds_do_not_get_past_the_queue(site):
    def add_gpu(_path, body, _headers):
        request = json.loads(body)
        patch = [{"op": "add", "path": "/spec/containers/0/resources", "value": {"limits": {GPU: "1"}}}]
        answer = {"uid": request["request"]["uid"], "allowed": True, "patchType": "JSONPatch"}
        return request | {"response": answer | {"patch": base64.b64encode(json.dumps(patch).encode()).decode()}}

    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(site.plane.ca, site.plane.ca.with_suffix(".key"))  # it is valid for 127.0.0.1
    path = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations"
    with serving(add_gpu, tls) as url:
        hook = {"name": "add.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None"}
        hook["clientConfig"] = {"url": url, "caBundle": base64.b64encode(site.plane.ca.read_bytes()).decode()}
        hook["rules"] = [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}]
        site.create(path, {"metadata": {"name": "zz-last"}, "webhooks": [hook]})

        wait(lambda: site.outcome("devices", pod()), 403 if site.has_webhook else OURS)

        site.plane.request("DELETE", f"{path}/zz-last")
        wait(lambda: site.outcome("devices", pod()), DEFAULT)


def test_the_roles_of_the_chart_suffice_to_end_a_routed_pod_at_its_time_limit(site):
    room, path = {"cpu": "1", "pods": "1"}, "/api/v1/namespaces/all/pods"
    site.create("/api/v1/nodes", {"metadata": {"name": "small"}, "status": {"allocatable": room, "capacity": room}})
    meta = {"name": "brief", "annotations": {keys.MAX_TIME_LIMIT: "2s"}}
    site.create("/apis/scheduling.volcano.sh/v1beta1/queues", {"kind": "Queue", "metadata": meta} | VOLCANO)
    scheduler = site.scheduler()

    site.create(path, pod(meta={"annotations": {keys.QUEUE_NAME: "brief"}}))

    wait(lambda: site.plane.request("GET", f"{path}/p")["spec"].get("activeDeadlineSeconds"), 1)
    scheduler.kill()
    site.kubectl("-n", "all", "delete", "pod/p", "node/small", "--force")


def test_a_routed_pod_counts_for_its_queue_waits_while_vcsched_is_down_and_is_free_after_an_uninstall(site, tmp_path):
    def create(name, gpus=None, **spec):
        site.create("/api/v1/namespaces/speech/pods", pod(gpus, {"name": name}, **spec))

    def gpus():
        answer = told(scheduler, "/queues")
        return [each["used"] for each in answer["queues"] if each["name"] == "speech"], answer["outside"]

    room = {"cpu": "32", "memory": "64Gi", "pods": "20", GPU: "16"}
    site.create("/api/v1/nodes", {"metadata": {"name": "n"}, "status": {"allocatable": room, "capacity": room}})
    site.kubectl("apply", "-f", EXAMPLE)
    site.kubectl("-n", "kube-system", "create", "serviceaccount", "daemon-set-controller")
    assert site.label("speech", "devices") == 200
    wait(lambda: site.outcome("speech", pod(1)), OURS)
    selector = {"app": "agent"}
    template = {"metadata": {"labels": selector}, "spec": pod(1)["spec"]}
    agent = {"metadata": {"name": "agent"}, "spec": {"selector": {"matchLabels": selector}, "template": template}}
    site.create("/apis/apps/v1/namespaces/speech/daemonsets", agent)
    of_scheduler = site.plane.certificate_kubeconfig("system:kube-scheduler", "none")
    of_daemon_sets = site.plane.service_account_kubeconfig("kube-system", "daemon-set-controller")
    with (
        beside.kube_scheduler(tmp_path, of_scheduler, DEFAULT, *([BEFORE_POLICIES] if site.has_webhook else [])),
        beside.controllers(tmp_path, of_daemon_sets, ["daemonset-controller"]),
    ):
        scheduler = site.scheduler()
        wait(lambda: site.placed("speech"), {"step": DEFAULT, "agent": DEFAULT})  # `step` is older than the label
        wait(gpus, (["0"], [{"namespace": "speech", "resource": GPU, "used": "9", "pods": 2}]))

        site.kubectl("-n", "speech", "delete", "pod", "step", "--force")
        site.kubectl("apply", "-f", EXAMPLE)
        create("small", 1)
        wait(lambda: site.placed("speech"), {"agent": DEFAULT, "small": OURS})
        wait(gpus, (["1"], [{"namespace": "speech", "resource": GPU, "used": "1", "pods": 1}]))
        jobs = wait(lambda: [job for job in told(scheduler, "/jobs?namespace=speech")["jobs"] if job["why"]])
        assert [(job["name"], job["queue"], job["why"]["stage"]) for job in jobs] == [("step", "speech", "queue limit")]

        scheduler.kill()
        site.controllers.kill()
        assert site.outcome("speech", pod(1)) == (500 if site.has_webhook else OURS)
        assert site.outcome("speech", pod(1, nodeName="n", schedulerName=OURS)) == 403
        create("named", 1, schedulerName=OURS)
        create("web")
        wait(lambda: site.placed("speech"), {"agent": DEFAULT, "small": OURS, "web": DEFAULT})

        site.uninstall()
        wait(lambda: [site.outcome("speech", each) for each in (pod(1), pod(1, nodeName="n"))], [DEFAULT, DEFAULT])
        create("later", 4)
        wait(lambda: site.placed("speech"), {"agent": DEFAULT, "small": OURS, "web": DEFAULT, "later": DEFAULT})
