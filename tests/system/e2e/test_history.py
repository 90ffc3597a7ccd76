"""The history on a real API server, with the chart's role and flags."""

import json
import sqlite3
import time
from contextlib import closing

import pytest
import yaml

from tests.support.deploy.chart_parts import container
from tests.support.deploy.rendering import chart
from tests.support.e2e.accounts import OUR_ACCOUNT
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.controllers import wait
from tests.support.e2e.daemon import TLS_PORT
from tests.support.e2e.evicting import ADMIT_ALL, runs
from tests.support.history.process import History
from tests.support.workloads.operators import template
from tests.system.e2e.credentials import fetch
from tests.system.e2e.running_history import NAME, history
from vcsched.history.access import AUDIENCE
from vcsched.simulator.storage.registry import stamp_of

__all__ = ["history"]

pytestmark = pytest.mark.controlplane


def test_a_reclaim_is_recorded_and_its_beneficiary_named_to_who_may_see_it(cluster, daemon, history, kubectl, tmp_path):
    def token(namespace, account, *flags):
        return kubectl("create", "token", account, "-n", namespace, *flags).stdout.strip()

    def evictions(token=""):
        url = scheduler.secure_url if token else scheduler.healthz
        status, text = fetch(f"{url}/history/job?namespace={home}&name=borrower", token)
        entries = json.loads(text)["entries"] if status == 200 else []
        return [(each["reason"], each["beneficiary"]) for each in entries if each["what"] == "evicted"]

    home, other, audience = cluster.default_namespace, f"{cluster.default_namespace}-b", f"--audience={AUDIENCE}"
    cluster.nodes(2, cpu=1)
    cluster.queue("q1")
    cluster.queue("q2")
    cluster.gang("borrower", pods=2, min_member=1, cpu=1, queue="q1")
    cluster.submit()
    kubectl("-n", home, "create", "serviceaccount", "ada")
    kubectl("-n", home, "create", "role", "ada", "--verb=list", "--resource=podgroups.scheduling.volcano.sh")
    kubectl("-n", home, "create", "rolebinding", "ada", "--role=ada", f"--serviceaccount={home}:ada")
    (tmp_path / "token").write_text(token(SYSTEM, OUR_ACCOUNT, audience))
    flags = TLS_PORT, *history.scheduler_flags, f"--history-token-file={tmp_path}/token"
    scheduler = daemon(*flags, configuration=ADMIT_ALL)
    cluster.wait(lambda: runs(cluster, "borrower") == 2)

    try:
        cluster.gang("owner", cpu=1, queue="q2", namespace=other)
        cluster.submit()
        wait(evictions, [("reclaim", f"{other}/owner")])
    finally:
        cluster.api.delete_all("Pod", other, gracePeriodSeconds="0")
        cluster.api.delete_all("PodGroup", other)

    assert evictions(token(home, "ada", "--audience=vcsched")) == [("reclaim", "another job")]
    for wrong in ("", token(home, "ada", audience), token(SYSTEM, OUR_ACCOUNT)):
        assert history.post("jobs", Authorization=f"Bearer {wrong}")[0] == 403

    history.kill()
    cluster.gang("later", cpu=1, queue="q2")
    cluster.submit()
    cluster.wait(lambda: runs(cluster, "later") == 1)
    assert fetch(f"{scheduler.healthz}/history/jobs")[0] == 503


def test_with_the_charts_rights_a_job_that_ended_long_ago_is_recorded_and_deleted(installed, kubectl, tmp_path):
    def finish(name):
        path, at = "/apis/batch/v1/namespaces/default/jobs", stamp_of(time.time())
        spec = {"managedBy": "example.com/test", "template": template(restartPolicy="Never")}
        job = installed.request("POST", path, {"metadata": {"name": name}, "spec": spec})
        ends = [{"type": kind, "status": "True", "lastTransitionTime": at} for kind in ("FailureTarget", "Failed")]
        installed.request("PUT", f"{path}/{name}/status", job | {"status": {"startTime": at, "conditions": ends}})

    objects = chart(custom={"history_delete_finished_after_days": 7})
    kinds, role = ("ServiceAccount", "ClusterRole", "ClusterRoleBinding"), tmp_path / "role.yaml"
    role.write_text(yaml.safe_dump_all(objects[f"{kind}/{NAME}"] for kind in kinds))
    kubectl("apply", "-f", str(role))
    finish("old")
    finish("recent")
    kubeconfig, flags = installed.service_account_kubeconfig(SYSTEM, NAME), container(objects[f"Deployment/{NAME}"])
    try:
        with closing(History(kubeconfig, tmp_path, f"sqlite:///{tmp_path}/history.db", *flags["args"])) as history:
            history.start()
            with closing(sqlite3.connect(tmp_path / "history.db", isolation_level=None)) as db:
                wait(lambda: db.execute("SELECT count(*) FROM jobs WHERE name IN ('old', 'recent')").fetchone(), (2,))
                history.kill()
                db.execute("UPDATE jobs SET ended = ended - 8 * 86400 WHERE name = 'old'")
            history.start()
            wait(lambda: "job/old" in kubectl("-n", "default", "get", "events").stdout)
        assert kubectl("-n", "default", "get", "jobs", "-o", "name").stdout.split() == ["job.batch/recent"]
    finally:
        kubectl("-n", "default", "delete", "jobs", "--all")
        kubectl("delete", "-f", str(role))
