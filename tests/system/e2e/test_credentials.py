"""Users with the chart's grant ask through the real API server's proxy, and scrapers read metrics, over TLS."""

import json
import subprocess
import sys
import urllib.error
import urllib.request
from contextlib import closing

import pytest

from tests.support.controlplane.tunnel import POD_IP
from tests.support.deploy.chart_parts import container
from tests.support.e2e.accounts import OUR_ACCOUNT
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.controllers import ACCOUNT, Controllers, wait
from tests.support.e2e.installation import WITHOUT_CONTROLLERS
from tests.support.history.process import History
from tests.system.e2e.credentials import fetch, run, site
from vcsched.cli.client import failover
from vcsched.kube import caller_tokens
from vcsched.kube.keys import TOKEN_HEADER

__all__ = ["site"]

pytestmark = [pytest.mark.controlplane, WITHOUT_CONTROLLERS]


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
