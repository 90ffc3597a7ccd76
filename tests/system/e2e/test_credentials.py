"""Users ask through the real API server's proxy, over TLS."""

import json

import pytest

from tests.support.controlplane.kubectl import DEPLOY
from tests.support.controlplane.tunnel import POD_IP
from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import WITHOUT_CONTROLLERS
from tests.system.e2e.credentials import fetch, on_page, run, site
from vcsched.client.access import failover
from vcsched.kube import caller_tokens
from vcsched.kube.keys import TOKEN_HEADER

__all__ = ["site"]

pytestmark = [pytest.mark.controlplane, WITHOUT_CONTROLLERS]


def seen(kubeconfig, *flags):
    done = run(kubeconfig, "jobs -A -o json", *flags)
    assert done.exit_code == 0, done.output
    return "".join(sorted(job["name"] for job in json.loads(done.stdout)["jobs"]))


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

    # Without the policy anybody can forge a token, which the scheduler refuses.
    kubectl("delete", "validatingadmissionpolicybinding", "vcsched-caller")
    forged = wait(lambda: site.token(ada, {"username": "auditor"}))
    lasting = site.token(ada, {"username": "auditor"}, expirationSeconds=3600)
    assert lasting
    assert fetch(f"{scheduler.secure_url}/jobs", forged)[0] == 403
    kubectl("apply", "-k", str(DEPLOY))
    site.await_policy()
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
