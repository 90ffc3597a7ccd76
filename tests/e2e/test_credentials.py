"""Users with the chart's grant ask through the real API server's proxy, and scrapers read metrics, over TLS."""

import json
import subprocess
import sys
import urllib.error
import urllib.request
from contextlib import closing
from urllib.parse import urlsplit

import pytest
import yaml
from click.testing import CliRunner

from tests.certificates import UNVERIFIED
from tests.controlplane.launch import ports_of, reserve_ports
from tests.controlplane.tunnel import POD_IP
from tests.deploy.rendering import chart
from tests.deploy.test_chart import MONITORING, SCHEDULER, container
from tests.e2e.cluster import SYSTEM
from tests.e2e.conftest import OUR_ACCOUNT
from tests.e2e.controllers.process import ACCOUNT, Controllers, wait
from tests.e2e.installation import WITHOUT_CONTROLLERS
from tests.history.process import History
from vcsched.cli.client import failover
from vcsched.cli.main import main
from vcsched.kube import caller_tokens
from vcsched.kube.keys import TOKEN_HEADER

pytestmark = [pytest.mark.controlplane, WITHOUT_CONTROLLERS]

ACCESS_FLAGS = ("--secure-", "--caller-", "--history-skip")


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

    def install(self, **tls):
        """Apply the chart's objects for access. `chart` takes no names that repeat, so the second grant is a copy."""
        first, second = ([{"kind": "Group", "name": group}] for group in ("team-a", "team-b"))
        self.objects = chart(MONITORING, user_access={"grants": [{"namespace": self.a, "subjects": first}]}, tls=tls)
        self.objects["RoleBinding/vcsched-user-questions"]["subjects"] += second
        copy = {"metadata": {"name": "vcsched-user", "namespace": self.b}, "subjects": second}
        parts = "user", "caller", "scraper"
        labelled = [(each, each["metadata"].get("labels", {})) for each in self.objects.values()]
        chosen = [each for each, labels in labelled if labels.get("app.kubernetes.io/component") in parts]
        self.apply(*chosen, self.objects["RoleBinding/vcsched-user"] | copy)
        wait(lambda: self.token(self.plane.admin, {"username": "somebody"}) == "")

    def apply(self, *objects):
        path = self.folder / f"objects-{len(self._applied)}.yaml"
        path.write_text(yaml.safe_dump_all(objects))
        self._applied.append(path)
        self.kubectl("apply", "-f", str(path))

    def port(self):
        self._reserved += reserve_ports(1)
        return ports_of(self._reserved)[-1]

    def flags(self, deployment):
        return [each for each in container(self.objects[deployment])["args"] if each.startswith(ACCESS_FLAGS)]

    def scheduler(self, *flags):
        """Start a replica with the chart's flags for access."""
        plain = self.port()
        made = self._daemon(*self.flags(SCHEDULER), f"--page-address=127.0.0.1:{plain}", *flags)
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


def seen(kubeconfig, *flags):
    done = run(kubeconfig, "jobs -A -o json", *flags)
    assert done.exit_code == 0, done.output
    return "".join(sorted(job["name"] for job in json.loads(done.stdout)["jobs"]))


def on_page(kubeconfig, *flags):
    """Return the running jobs that `vcsched ui` shows, once there are some."""
    command = sys.executable, "-m", "vcsched", "ui", "--port=0", f"--kubeconfig={kubeconfig}", *flags
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as ui:
        try:
            url = ui.stdout.readline().split()[0]
            return [job["name"] for job in wait(lambda: json.loads(fetch(f"{url}/api/jobs?state=runs")[1])["jobs"])]
        finally:
            ui.terminate()


def test_every_login_sees_what_rbac_lets_it_list_and_nobody_gains_sight(site, kubectl):
    site.install()
    scheduler, plane = site.scheduler(), site.plane
    site.route("vcsched-tls", scheduler.port)
    ada = plane.certificate_kubeconfig("ada", "team-a")
    site.lets_list({"kind": "User", "name": "viewer"}, site.c)
    site.lets_list({"kind": "User", "name": "auditor"})
    kubectl("-n", site.a, "create", "serviceaccount", caller_tokens.ACCOUNT)
    kubectl("-n", site.a, "create", "serviceaccount", "robot")
    robot = {"kind": "ServiceAccount", "name": "robot", "namespace": site.a}
    site.lets_list(robot, site.b)
    credential = {"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential"}
    printed = json.dumps(credential | {"status": {"token": plane.token}})
    plugin = {"apiVersion": credential["apiVersion"], "command": "echo", "args": [printed], "interactiveMode": "Never"}
    extra = {"as": "eve", "as-groups": ["team-b"], "as-uid": "7", "as-user-extra": {"a.io/scopes": ["x=1", "y:2"]}}
    eve = plane.write_kubeconfig("eve", {"exec": plugin, **extra})

    assert [seen(ada), seen(eve)] == ["a", "b"]
    assert seen(plane.admin, "--as=both", "--as-group=team-a", "--as-group=team-b") == "ab"
    assert seen(plane.admin, "--as=viewer", "--as-group=team-a") == "ac"  # no grant in c
    assert seen(plane.admin, "--as=auditor", "--as-group=team-a") == "abc"
    assert seen(plane.admin, "--as=busy", "--as-group=team-a", *(f"--as-group={n:036}" for n in range(300))) == "a"
    for line in f"explain podgroup/a -n {site.a}", f"when podgroup/a -n {site.a}", "queues", "nodes":
        assert run(ada, line).exit_code == 0, line
    assert run(ada, f"explain podgroup/b -n {site.b}").exit_code == 1
    assert on_page(ada) == ["a"]
    assert "user_access" in run(plane.admin, "jobs --as=stranger").stderr

    # The API server issues only a short-lived token with the whole and true identity, and takes that for no login.
    me = json.loads(kubectl("auth", "whoami", "-o=json", kubeconfig=ada).stdout)["status"]["userInfo"]
    token = site.token(ada, me)
    assert fetch(f"{scheduler.secure_url}/jobs", token)[0] == 200
    assert fetch(f"{plane.url}/api", token)[0] == 401
    lies = {"username": "auditor"}, {"groups": [*me["groups"], "team-b"]}, {"groups": []}, {"uid": "0"}, {"extra": {}}
    for lie in (*lies, {"extra": me["extra"] | {"more": ["1"]}}):
        assert site.token(ada, me | lie) == "", lie
    assert site.token(ada, me, audiences=[]) == site.token(ada, me, expirationSeconds=3600) == ""

    # An account of the same name in a team's namespace is only itself, whomever its token names.
    audiences = "--audience=vcsched", "--audience=vcsched:user:auditor", "--duration=10m"
    assert (
        fetch(f"{scheduler.secure_url}/jobs", site.account_token(site.a, caller_tokens.ACCOUNT, *audiences))[0] == 403
    )
    assert seen(ada, f"--token={site.account_token(site.a, 'robot', *audiences)}") == "b"

    # No port takes a login token, and plain HTTP takes no token at all.
    assert [fetch(f"{scheduler.secure_url}/jobs", each)[0] for each in ("", plane.token)] == [401, 401]
    assert "audience" in run(ada, "jobs --token", plane.token).stderr
    for each in plane.token, token:
        assert fetch(f"{scheduler.healthz}/jobs", each, TOKEN_HEADER)[0] == 403
        assert fetch(f"http://127.0.0.1:{scheduler.page_port}/api/jobs", each, Host=POD_IP)[0] == 403
    assert fetch(f"{scheduler.healthz}/jobs")[0] == 200  # as by port-forward

    # Without the policy anybody with a grant can forge a token, which the scheduler refuses.
    kubectl("delete", "validatingadmissionpolicybinding", "vcsched-caller")
    forged = wait(lambda: site.token(ada, {"username": "auditor"}))
    lasting = site.token(ada, {"username": "auditor"}, expirationSeconds=3600)
    assert lasting
    assert fetch(f"{scheduler.secure_url}/jobs", forged)[0] == 403
    site.install()
    assert fetch(f"{scheduler.secure_url}/jobs", lasting)[0] == 403


def test_the_page_takes_an_account_s_token_and_a_question_outlasts_a_failover(site, kubectl, monkeypatch):
    site.install()
    first, second = site.scheduler(), site.scheduler()
    site.route("vcsched-tls", first.port, second.port)
    ada = site.plane.certificate_kubeconfig("ada", "team-a")
    kubectl("-n", site.a, "create", "serviceaccount", "robot")
    site.lets_list({"kind": "ServiceAccount", "name": "robot", "namespace": site.a}, site.a)

    assert on_page(ada, f"--token={site.account_token(site.a, 'robot', '--audience=vcsched')}") == ["a"]
    assert "volcano_" in first.metrics()

    monkeypatch.setattr(failover, "_PAUSE_S", 0.1)
    first.terminate()  # its address stays in the Service, and refuses connections
    assert seen(ada) == "a"


def test_a_leader_that_has_left_the_service_of_ready_pods_still_answers(site, monkeypatch):
    site.install()
    leader, standby = site.scheduler(), site.scheduler()
    ada = site.plane.certificate_kubeconfig("ada", "team-a")
    site.route("vcsched-tls", standby.port)
    site.route("vcsched-tls-all", leader.port, leader.port, standby.port, site.port())  # nothing listens on the last
    monkeypatch.setattr(failover, "_PAUSE_S", 0.1)

    assert seen(ada) == "a"
    assert failover.STANDBY in fetch(f"{standby.healthz}/jobs")[1]


def test_with_tls_required_all_metrics_need_the_scraper_s_token_and_usage_is_answered(site, tmp_path):
    site.install(required=True)
    plane, port = site.plane, site.port()
    kinds = "ServiceAccount", "ClusterRole", "ClusterRoleBinding"
    role = site.objects["ClusterRole/vcsched-controllers"] | {"metadata": {"name": "with-tls"}}
    binding = site.objects["ClusterRoleBinding/vcsched-controllers"] | {"metadata": role["metadata"]}
    binding["roleRef"] = binding["roleRef"] | role["metadata"]
    site.apply(role, binding, *(site.objects[f"{kind}/vcsched-history"] for kind in kinds))
    controllers = Controllers(
        plane.service_account_kubeconfig(SYSTEM, ACCOUNT),
        tmp_path / "controllers.log",
        *site.flags("Deployment/vcsched-controllers"),
        f"--secure-address=127.0.0.1:{port}",
        "--leader-elect=false",
        is_forked=True,
    )
    history = History(
        plane.service_account_kubeconfig(SYSTEM, "vcsched-history"),
        tmp_path,
        f"sqlite:///{tmp_path}/history.db",
        *container(site.objects["Deployment/vcsched-history"])["args"],
    )
    (tmp_path / "token").write_text(site.account_token(SYSTEM, OUR_ACCOUNT, "--audience=vcsched-history"))
    with closing(controllers), closing(history):
        history.start()
        controllers.start()
        urls = f"https://127.0.0.1:{port}", history.secure_url
        scheduler = site.scheduler(f"--history-url={urls[1]}", f"--history-token-file={tmp_path}/token")
        site.route("vcsched-tls", scheduler.port)
        tokens = [site.account_token(SYSTEM, "vcsched-scraper", *each) for each in ([], ["--audience=vcsched"])]
        tokens += ["", "unknown", site.account_token(SYSTEM, OUR_ACCOUNT)]

        for url in scheduler.secure_url, *urls:
            assert [fetch(f"{url}/metrics", each)[0] for each in tokens] == [200, 200, 401, 403, 403], url
        with pytest.raises(urllib.error.HTTPError, match="404"):
            controllers.get("/metrics")
        ada = plane.certificate_kubeconfig("ada", "team-a")
        rows = wait(lambda: json.loads(run(ada, "usage -A --by namespace -o json").stdout)["rows"])
        assert [row["key"] for row in rows] == [site.a]
