"""Who can ask and scrape after `helm install` without values. All programs have the chart's flags and roles."""

import base64
import json
import subprocess
from contextlib import ExitStack, closing
from urllib.error import HTTPError
from urllib.parse import urlsplit

import pytest
import yaml

from tests.support.controlplane.kubectl import kubectl, wait_for_crds
from tests.support.controlplane.launch import ControlPlane, ports_of, reserve_ports
from tests.support.controlplane.tunnel import tunnel
from tests.support.deploy.chart_parts import MONITORING, container
from tests.support.deploy.rendering import CHART, DEPLOY, chart
from tests.support.e2e.api import Api
from tests.support.e2e.cluster import SYSTEM, Cluster
from tests.support.e2e.controllers import Controllers, wait
from tests.support.e2e.daemon import Daemon
from tests.support.e2e.kubelet import Kubelet
from tests.support.history.process import History
from tests.support.programs import program
from tests.system.e2e.credentials import Site, fetch, on_page, run
from vcsched.kube.http.client import Client
from vcsched.kube.keys import TOKEN_HEADER

pytestmark = pytest.mark.controlplane

COMPONENTS = "scheduler", "controllers", "history"
EXAMPLE = DEPLOY.parent / "examples/job.yaml"


class Installed(Site):
    """`Site` on a control plane of its own, with the chart. `urls` has the TLS port of each program."""

    def __init__(self, folder, stack):
        plane = self.plane = stack.enter_context(ControlPlane(folder / "plane", flags=(stack.enter_context(tunnel()),)))
        self.objects, self.stack = chart(MONITORING), stack
        self.helm("install", "--create-namespace")
        wait_for_crds(plane.admin)
        api = stack.enter_context(closing(Api(plane.admin)))
        stack.callback((kubelet := Kubelet(api)).stop)
        super().__init__(plane, Cluster(api, kubelet, "default"), None, self.admin, folder)
        self.apply(*(each for name, each in self.objects.items() if name.endswith("/vcsched-scraper")))
        self.await_policy()

        secure = f"127.0.0.1:{ports_of([stack.enter_context(each) for each in reserve_ports(1)])[0]}"
        account, *flags = self.pod("controllers")
        flags += "--listen-address=127.0.0.1:0", f"--secure-address={secure}"
        self.controllers = Controllers(account, folder / "controllers.log", *flags)
        stack.enter_context(closing(self.controllers)).start()
        self.history = self.start_history(folder, uses_secret=True)
        (folder / "token").write_text(self.account_token(SYSTEM, "vcsched-scheduler", "--audience=vcsched-history"))
        self.leader = self.start_scheduler(self.history)
        self.leader.wait_until("/jobs")
        self.route("vcsched-tls", urlsplit(self.leader.secure_url).port)
        urls = self.leader.secure_url, f"https://{secure}", self.history.secure_url
        self.urls = dict(zip(COMPONENTS, urls, strict=True))

    def admin(self, *arguments, kubeconfig=None, ok=True):
        return kubectl(kubeconfig or self.plane.admin, *arguments, ok=ok)

    def helm(self, *arguments):
        command = [program("helm"), *arguments, "vcsched", CHART, "-n", SYSTEM, "--no-hooks"]
        command.append("--set=custom.history_storage_class=disks")
        subprocess.run([*command, f"--kubeconfig={self.plane.admin}"], env={"HOME": str(self.plane.folder)}, check=True)

    def pod(self, component):
        """Return the kubeconfig of a program, followed by its flags."""
        flags = container(self.objects[f"Deployment/vcsched-{component}"])["args"]
        flags = [each for each in flags if not each.startswith(("--scheduler-conf", "--page-address"))]
        return self.plane.service_account_kubeconfig(SYSTEM, f"vcsched-{component}"), *flags

    def start_history(self, folder, uses_secret):
        account, *flags = self.pod("history")
        history = History(account, folder, f"sqlite:///{folder}/history.db", *flags, uses_secret=uses_secret)
        self.stack.enter_context(closing(history)).start()
        return history

    def start_scheduler(self, history):
        flags = f"--history-url={history.secure_url}", f"--history-token-file={self.folder}/token"
        scheduler = self.stack.enter_context(closing(Daemon(*self.pod("scheduler"), *flags)))
        scheduler.wait_until()
        return scheduler

    def secret(self, name, key):
        return base64.b64decode(self.plane.request("GET", f"/api/v1/namespaces/{SYSTEM}/secrets/{name}")["data"][key])

    def user(self, name, resource=None, **login):
        """Return the kubeconfig of a user who may list one resource in the namespace `a`, and nothing else."""
        if resource:
            self.admin("-n", self.a, "create", "role", name, "--verb=list", f"--resource={resource}")
            self.admin("-n", self.a, "create", "rolebinding", name, f"--role={name}", f"--user={name}")
        return self.plane.write_kubeconfig(name, {"token": self.plane.token, "as": name, **login})


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with ExitStack() as stack:
        yield Installed(tmp_path_factory.mktemp("default"), stack)


@pytest.mark.parametrize("resource", ["jobs.batch", "jobs.batch.volcano.sh", "podgroups.scheduling.volcano.sh"])
def test_whoever_may_list_a_namespace_s_jobs_can_ask_about_it_and_about_no_other(site, resource):
    user = site.user(resource.replace(".", "-"), resource)

    assert [job["name"] for job in json.loads(run(user, "jobs -A -o json").stdout)["jobs"]] == ["a"]
    for line in "explain podgroup/a", "when podgroup/a", "usage":
        done = run(user, f"{line} -n {site.a}")
        assert done.exit_code == 0, done.output
        assert run(user, f"{line.replace('/a', '/b')} -n {site.b}").exit_code == 1
    rows = wait(lambda: json.loads(run(user, "usage -A --by namespace -o json").stdout)["rows"])
    assert [row["key"] for row in rows] == [site.a]
    assert on_page(user) == ["a"]


def test_a_user_who_may_list_no_jobs_learns_nothing(site):
    stranger = site.user("stranger", "configmaps")
    me = json.loads(site.admin("auth", "whoami", "-o=json", kubeconfig=stranger).stdout)["status"]["userInfo"]
    token = site.token(stranger, me)
    paths = """jobs nodes queues explain?kind=waiting explain?kind=queue&key=default explain?kind=node&key=n-0 dump
        explain?kind=queue&key=none when?key=default/a helps?key=default/a maintenance?start=1 record?seconds=1 metrics
        plan?what=queue&share=default.weight=2 history/jobs history/job history/usage history/export
        history/gpus api/queues api/nodes api/node api/jobs api/minutes api/changes api/history/usage"""

    statuses = {path: fetch(f"{site.urls['scheduler']}/{path}", token)[0] for path in paths.split()}

    assert statuses == dict.fromkeys(statuses, 403)
    for line in "jobs -A", "nodes", "queues", "usage -A":
        done = run(stranger, line)
        assert (done.exit_code, done.stdout) == (1, ""), line


def test_metrics_need_the_scraper_s_token(site):
    tokens = [site.account_token(SYSTEM, "vcsched-scraper", *each) for each in ([], ["--audience=vcsched"])]
    tokens += ["", "unknown", site.account_token(SYSTEM, "vcsched-scheduler")]

    for url in site.urls.values():
        assert [fetch(f"{url}/metrics", each)[0] for each in tokens] == [200, 200, 401, 403, 403], url
    for probes in site.leader.healthz, site.history.url:
        assert fetch(f"{probes}/metrics")[0] == 404
    with pytest.raises(HTTPError, match="404"):
        site.controllers.get("/metrics")


def test_the_history_s_plain_port_answers_only_its_own_machine_even_with_the_scheduler_s_token(site):
    login = {"Authorization": f"Bearer {(site.folder / 'token').read_text()}"}

    assert site.history.post("jobs", **login)[0] == 200
    assert site.history.post("jobs", **login, Origin="null")[0] == 403  # counts as another machine


def test_prometheus_scrapes_as_the_service_monitors_say_and_refuses_another_certificate(site, tmp_path):
    def job(name, url):
        (endpoint,) = site.objects[f"ServiceMonitor/vcsched-{name}"]["spec"]["endpoints"]
        tls = endpoint["tlsConfig"]
        (trusted := tmp_path / name).write_bytes(site.secret(**tls["ca"]["secret"]))
        return {
            "job_name": f"{name} at {url}",
            "scheme": endpoint["scheme"],
            "metrics_path": endpoint["path"],
            "authorization": {
                "credentials": site.account_token(SYSTEM, endpoint["authorization"]["credentials"]["name"])
            },
            "tls_config": {"ca_file": str(trusted), "server_name": tls["serverName"]},
            "static_configs": [{"targets": [urlsplit(url).netloc]}],
        }

    def targets():
        try:
            found = json.loads(fetch(f"http://{address}/api/v1/targets")[1])["data"]["activeTargets"]
        except OSError, ValueError:  # it is starting
            return {}
        return {each["scrapePool"]: each["health"] for each in found}

    right, wrong = [job(*each) for each in site.urls.items()], job("scheduler", site.urls["controllers"])
    configuration = {"global": {"scrape_interval": "2s"}, "scrape_configs": [*right, wrong]}
    (tmp_path / "prometheus.yml").write_text(yaml.safe_dump(configuration))
    address = f"127.0.0.1:{ports_of([site.stack.enter_context(each) for each in reserve_ports(1)])[0]}"
    command = program("prometheus"), f"--config.file={tmp_path}/prometheus.yml", f"--storage.tsdb.path={tmp_path}/data"

    with subprocess.Popen([*command, f"--web.listen-address={address}"], cwd=tmp_path) as prometheus:
        try:
            wait(targets, {each["job_name"]: "up" for each in right} | {wrong["job_name"]: "down"})
        finally:
            prometheus.kill()


def test_the_certificate_outlasts_an_upgrade_and_a_sync_so_a_new_scheduler_trusts_the_old_history(site, tmp_path):
    before = site.secret("vcsched-scheduler-tls", "tls.crt")
    (tmp_path / "rendered.yaml").write_text(yaml.safe_dump(site.objects["Secret/vcsched-scheduler-tls"]))

    site.helm("upgrade")
    for how in [], ["--server-side", "--force-conflicts"]:
        site.admin("apply", "-f", str(tmp_path / "rendered.yaml"), *how)

    assert site.secret("vcsched-scheduler-tls", "tls.crt") == before
    assert fetch(f"{site.start_scheduler(site.history).healthz}/history/jobs")[0] == 200


def test_the_scheduler_asks_no_history_that_has_another_certificate(site, tmp_path):
    scheduler = site.start_scheduler(site.start_history(tmp_path, uses_secret=False))

    status, text = fetch(f"{scheduler.healthz}/history/jobs")

    assert (status, "another certificate" in text) == (503, True)


LDAP_GROUP = "activedirectory_group://CN=research-cluster-{:04},OU=Security Groups,OU=Groups,DC=corp,DC=example,DC=com"


@pytest.mark.parametrize(
    ("name", "groups", "extra"),
    [
        pytest.param("arn:aws:sts::1:assumed-role/r/ada@x", [], {"sigs.k8s.io/a/principalid": ["AROA"]}, id="EKS"),
        pytest.param("ada@example.com", [], {"iam.gke.io/user-assertion": ["A+/" * 150 + "=="]}, id="GKE"),
        pytest.param("ada", [], {"scopes.authorization.openshift.io": ["user:full"]}, id="OpenShift"),
        pytest.param("ada@example.com", [f"{n:036}" for n in range(200)], {}, id="AKS"),
        pytest.param("u-abcde", [LDAP_GROUP.format(n) for n in range(60)], {}, id="Rancher"),
        pytest.param("u-abcde", [LDAP_GROUP.format(n) for n in range(600)], {}, id="600 groups"),
    ],
)
def test_a_member_s_question_has_only_headers_that_nginx_accepts(site, monkeypatch, name, groups, extra):
    async def measured(client, *arguments):
        headers.extend(f"{key}: {value}" for key, value in client.login.impersonation if key == TOKEN_HEADER)
        return await request(client, *arguments)

    site.lets_list({"kind": "Group", "name": "members"}, site.a)
    login = {"token": site.plane.token, "as": name, "as-groups": [*groups, "members"], "as-user-extra": extra}
    member, headers, request = site.plane.write_kubeconfig("member", login), [], Client.request
    monkeypatch.setattr(Client, "request", measured)

    listed, planned = run(member, "jobs -A -o json"), run(member, f"plan -n {site.a} -o json -f", str(EXAMPLE))

    assert [job["name"] for job in json.loads(listed.stdout)["jobs"]] == ["a"]
    assert "train" in planned.stdout, planned.output  # a question with a body of its own
    assert max(map(len, headers)) <= 8192
