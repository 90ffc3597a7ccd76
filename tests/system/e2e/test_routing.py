"""Routing and the names of authors, installed by Helm on an API server with mutating policies, and on one without."""

import base64
import json
import ssl
import urllib.error
import urllib.request
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.support.controlplane import beside
from tests.support.controlplane.launch import ControlPlane
from tests.support.controlplane.tunnel import tunnel
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.controllers import wait
from tests.support.stub_server import serving
from tests.system.e2e.routing import BEFORE_POLICIES, DEFAULT, GPU, OURS, Site, container, pod
from vcsched.kube import keys
from vcsched.kube.workloads.outline import mapping

pytestmark = pytest.mark.controlplane

DAEMON_SETS = "system:serviceaccount:kube-system:daemon-set-controller"
DAEMON_SET = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "d", "uid": "1", "controller": True}
MIRROR = {"kubernetes.io/config.mirror": "1"}
EXAMPLE = str(Path(__file__).with_name("pod-without-scheduler-name.yaml"))
VOLCANO = {"apiVersion": "scheduling.volcano.sh/v1beta1", "spec": {"weight": 1}}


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
        for path, obj, _ in workloads():  # mutating policies learn of a new kind within five seconds
            wait(lambda path=path, obj=obj: shared_site.send("POST", f"{path.format('team')}?dryRun=All", obj)[0], 201)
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
        "team": (OURS, "team", pod()),
        "team, nodeName": (403, "team", pod(nodeName="n")),
        "team, system class": (403, "team", pod(priorityClassName="system-cluster-critical")),
        "team, DaemonSet": (DEFAULT, "team", pod(None, {"ownerReferences": [DAEMON_SET]}), DAEMON_SETS),
        "team, DaemonSet with a GPU": (403, "team", pod(1, {"ownerReferences": [DAEMON_SET]}), DAEMON_SETS),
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


def test_a_routed_pod_says_for_which_scheduler_it_was_written(site):
    def origin(made):
        _, answer = site.send("POST", "/api/v1/namespaces/team/pods?dryRun=All", made)
        return answer["metadata"]["annotations"].get(keys.ROUTED_FROM)

    pods = pod(), pod(meta={"annotations": {"a": "b"}}, schedulerName="other"), pod(schedulerName=OURS)
    assert list(map(origin, pods)) == [DEFAULT, "other", None]


def workloads(**meta):
    """Return for each way to run pods: the path to post to, the object, and the path of its author's name."""
    labels = {"app": "a"} | meta.pop("labels", {})
    waiting = pod(containers=[container()], nodeSelector={"no": "node"})  # without requests, it delays no other test
    template = {"metadata": meta | {"labels": labels}, "spec": waiting["spec"]}
    job = {"template": template | {"spec": waiting["spec"] | {"restartPolicy": "Never"}}}
    replicated = {"selector": {"matchLabels": {"app": "a"}}, "template": template}
    named, own = {"metadata": {"name": "w"}}, {"metadata": {"name": "w", "labels": labels, **meta}}
    vcjob = {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "spec": {"tasks": [{"replicas": 1, **job}]}}
    cron = {"schedule": "@daily", "jobTemplate": {"spec": job}}
    return [
        ("/api/v1/namespaces/{}/pods", waiting | own, ""),
        ("/apis/batch/v1/namespaces/{}/jobs", named | {"spec": job}, "spec.template."),
        ("/apis/apps/v1/namespaces/{}/deployments", named | {"spec": replicated}, "spec.template."),
        ("/apis/batch/v1/namespaces/{}/cronjobs", named | {"spec": cron}, "spec.jobTemplate.spec.template."),
        ("/apis/batch.volcano.sh/v1alpha1/namespaces/{}/jobs", vcjob | own, ""),
        ("/apis/scheduling.volcano.sh/v1beta1/namespaces/{}/podgroups", VOLCANO | {"kind": "PodGroup"} | own, ""),
    ]


def author(answer, place):
    return mapping(answer, f"{place}metadata.annotations").get(keys.USER)


@pytest.mark.parametrize(
    ("namespace", "meta", "expected"),
    [
        ("team", {}, "ada"),
        ("team", {"annotations": {keys.USER: "", "other": "kept"}}, "ada"),
        ("team", {"annotations": {keys.HUB_USER: "ada"}}, "ada"),
        ("team", {"annotations": {keys.USER: "bo"}}, "bo"),  # ada administers this cluster
        ("team", {"labels": {keys.USER: "bo"}}, None),
        ("devices", {}, "ada"),
        ("plain", {}, None),
    ],
)
def test_a_workload_that_names_nobody_gets_its_author(site, namespace, meta, expected):
    for path, obj, place in workloads(**meta):
        code, answer = site.send("POST", f"{path.format(namespace)}?dryRun=All", obj, "ada")

        assert (code, author(answer, place)) == (201, expected), answer
        assert meta.get("annotations", {}).keys() <= mapping(answer, f"{place}metadata.annotations").keys()


def test_an_update_cannot_remove_the_author(site):
    for pattern, obj, place in workloads():
        path = pattern.format("team")
        assert site.send("POST", path, obj, "ada")[0] == 201
        for value in None, "":
            patch = {"annotations": {keys.USER: value}}
            for name in reversed(f"{place}metadata".split(".")):
                patch = {name: patch}

            assert author(site.send("PATCH", f"{path}/w", patch)[1], place) == "ada", path
        site.send("DELETE", f"{path}/w?propagationPolicy=Background", {})


def test_controllers_and_jupyterhub_are_not_authors(site):
    site.kubectl(
        "-n", "team", "create", "rolebinding", "hub", "--clusterrole=cluster-admin", "--serviceaccount=team:hub"
    )
    path, hub = "/api/v1/namespaces/team/pods?dryRun=All", "system:serviceaccount:team:hub"
    server = pod(meta={"annotations": {keys.HUB_USER: "cy"}})
    wait(lambda: site.send("POST", path, server, hub)[0], 201)

    requests = (server, hub), (pod(), hub), (pod(), "system:serviceaccount:kube-system:job-controller")
    assert [author(site.send("POST", path, *each)[1], "") for each in requests] == [None, hub, None]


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
        assert (
            site.outcome("speech", pod(1, {"annotations": {keys.USER: "ada"}}, nodeName="n", schedulerName=OURS)) == 403
        )
        signed = {"annotations": {keys.USER: "ada"}}
        site.create("/api/v1/namespaces/speech/pods", pod(1, signed | {"name": "named"}, schedulerName=OURS))
        site.create("/api/v1/namespaces/speech/pods", pod(None, signed | {"name": "web"}))
        wait(lambda: site.placed("speech"), {"agent": DEFAULT, "small": OURS, "web": DEFAULT})

        site.uninstall()
        wait(lambda: [site.outcome("speech", each) for each in (pod(1), pod(1, nodeName="n"))], [DEFAULT, DEFAULT])
        create("later", 4)
        wait(lambda: site.placed("speech"), {"agent": DEFAULT, "small": OURS, "web": DEFAULT, "later": DEFAULT})
