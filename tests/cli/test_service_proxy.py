"""Which token a command shows the scheduler, and how it waits for a leader. The API server is a stub."""

import json

import pytest
from click.testing import CliRunner

from tests.cli.issued_token import ISSUED
from tests.support.stub_server import serving
from vcsched.cli.main import main
from vcsched.client.access import asking, failover
from vcsched.kube.keys import TOKEN_HEADER
from vcsched.kube.serving import tls_context

REFUSED = 503, {"reason": "ServiceUnavailable", "message": "error trying to reach service: connection refused"}
NO_ENDPOINTS = 503, {"reason": "ServiceUnavailable", "message": 'no endpoints available for service "vcsched-tls"'}
STANDS_BY = 503, {"message": f"{failover.STANDBY}; b leads"}
STARTS = 503, {"message": "no answer yet: the watches have not been tried yet"}
FORBIDDEN = 403, {"reason": "Forbidden", "message": "services is forbidden"}


class ApiServer:
    """`proxied` has the Service and the token of each question. `refusals` are answered first. The Service that
    includes unready pods gives the answers in `of_all`."""

    def __init__(self):
        self.proxied, self.refusals, self.impersonated, self.issues_tokens = [], [], set(), True
        self.of_all = []

    def __call__(self, path, body, headers):
        self.impersonated.add((headers["Impersonate-User"], *headers.get_all("Impersonate-Group", ())))
        if path.endswith("reviews"):
            return {"status": {"allowed": False, "userInfo": {"username": "ada"}}}
        if path.endswith("/token"):
            return {"status": {"token": ISSUED}} if self.issues_tokens else (403, {"reason": "Forbidden"})
        self.proxied.append((path.split("/")[6], headers[TOKEN_HEADER]))
        if "vcsched-tls-all" in path:
            return self.of_all.pop(0) if self.of_all else NO_ENDPOINTS
        return self.refusals.pop(0) if self.refusals else {"jobs": []}

    def jobs(self, *flags, **environment):
        return CliRunner().invoke(main, [*flags, "jobs", f"--kubeconfig={self.kubeconfig}"], env=environment)


@pytest.fixture
def api(tmp_path, monkeypatch):
    monkeypatch.setattr(failover, "_PAUSE_S", 0)
    made = ApiServer()
    with serving(made, tls_context("")) as url:
        config = {
            "current-context": "a",
            "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
            "clusters": [{"name": "a", "cluster": {"server": url, "insecure-skip-tls-verify": True}}],
            "users": [{"name": "a", "user": {"token": "login"}}],
        }
        made.kubeconfig = tmp_path / "config"
        made.kubeconfig.write_text(json.dumps(config))
        yield made


def test_the_login_token_is_not_sent_where_another_is_issued(api):
    done = api.jobs()

    assert (done.exit_code, "Warning" in done.stderr) == (0, False)
    assert api.proxied == [("https:vcsched-tls:https", ISSUED)]


def test_no_login_token_is_sent_where_none_is_issued_or_when_it_is_given(api):
    api.issues_tokens = False

    assert (api.jobs().exit_code, api.jobs(VCSCHED_TOKEN="login").exit_code, api.proxied) == (1, 2, [])


def test_ui_in_the_user_s_own_namespace_is_refused_with_the_meaning_of_that_option(api):
    api.issues_tokens = False

    done = CliRunner().invoke(main, ["ui", "-n", "vision", "--port=0", f"--kubeconfig={api.kubeconfig}"])

    assert (done.exit_code, "-n" in done.stderr.split(), api.proxied) == (1, True, [])


def test_every_request_impersonates(api):
    assert api.jobs("--as", "bob", "--as-group", "a", "--as-group=b").exit_code == 0
    assert api.impersonated == {("bob", "a", "b")}
    assert api.jobs("--as-group=a").exit_code == 2


def test_a_question_is_repeated_until_a_scheduler_leads(api):
    standby = 503, {"message": f"{failover.STANDBY}; b leads"}
    api.refusals = [REFUSED, *[standby] * 13, (503, {"message": "no answer yet"}), (502, b"")]

    done = api.jobs()

    assert (done.exit_code, api.refusals, done.stderr.count("waiting")) == (0, [], 1)


@pytest.mark.parametrize(
    ("refusal", "seconds"),
    [(REFUSED, "0"), ((503, {"message": "the history is unavailable"}), ""), ((403, {"message": "no"}), "")],
)
def test_a_question_is_not_repeated_after_the_time_limit_or_a_scheduler_s_own_refusal(api, refusal, seconds):
    api.refusals = [refusal]

    assert (api.jobs(VCSCHED_RETRY_SECONDS=seconds).exit_code, len(api.proxied)) == (1, 1)


@pytest.mark.parametrize("of_ready", [[NO_ENDPOINTS], [STANDS_BY] * 12], ids=["one replica", "a standby"])
def test_an_unready_leader_is_reached_at_once_past_pods_that_start_or_stand_by(api, of_ready):
    api.refusals, api.of_all = list(of_ready), [STANDS_BY, REFUSED, STARTS, {"jobs": []}]

    done = api.jobs(VCSCHED_RETRY_SECONDS="0")

    assert (done.exit_code, api.of_all, "waiting" in done.stderr) == (0, [], False)
    assert api.proxied[-1] == ("https:vcsched-tls-all:https", ISSUED)


@pytest.mark.parametrize(
    ("of_all", "said"),
    [([STARTS] * 12, "the watches"), ([FORBIDDEN], "not ready"), ([REFUSED] * 12, "not ready")],
    ids=["starting", "chart of 0.5.0", "not listening"],
)
def test_without_a_leader_the_error_is_the_most_precise_one(api, of_all, said):
    api.refusals, api.of_all = [NO_ENDPOINTS], list(of_all)

    done = api.jobs(VCSCHED_RETRY_SECONDS="0")

    assert (done.exit_code, said in done.stderr) == (1, True)


@pytest.mark.parametrize(("kubeconfig", "expected"), [("whole", (0, 1, 0)), ("broken", (1, 0, 0)), ("none", (0, 0, 1))])
def test_a_scheduler_on_this_machine_is_asked_only_without_a_kubeconfig(api, monkeypatch, kubeconfig, expected):
    if kubeconfig == "broken":
        api.kubeconfig.write_text("[")
    if kubeconfig == "none":
        api.kubeconfig.unlink()
    locally = []

    with serving(lambda path, *_: locally.append(path) or {"jobs": []}) as url:
        monkeypatch.setattr(asking, "LOCAL", url)
        done = CliRunner().invoke(main, ["jobs"], env={"KUBECONFIG": str(api.kubeconfig), "VCSCHED_DAEMON": None})

    assert (done.exit_code, len(api.proxied), len([each for each in locally if each.startswith("/jobs")])) == expected
