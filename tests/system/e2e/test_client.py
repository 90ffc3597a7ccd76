"""`vcsched.client`, its example and `vcsched wait` on a real API server, for a user with the chart's grant."""

import json
import re
import subprocess
import sys
from contextlib import closing

import pytest

from tests.docs.generated import ROOT
from tests.support.controlplane import beside
from tests.support.deploy.chart_parts import container
from tests.support.e2e.accounts import OUR_ACCOUNT
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.controllers import wait
from tests.support.history.process import History
from tests.system.e2e.credentials import (
    run,
    site,  # noqa: F401
)
from tests.system.e2e.programs_as_pods import programs_as_pods
from vcsched.client import AccessError, Client, NotFoundError, WaitTimeoutError

pytestmark = pytest.mark.controlplane


@pytest.fixture
def user(site, cluster, tmp_path):  # noqa: F811
    """The kubeconfig of a user of one namespace, whose jobs run. The scheduler has a history."""
    site.install()
    plane, name = site.plane, "vcsched-history"
    site.apply(*(site.objects[f"{kind}/{name}"] for kind in ("ServiceAccount", "ClusterRole", "ClusterRoleBinding")))
    flags = container(site.objects[f"Deployment/{name}"])["args"]
    history = History(plane.service_account_kubeconfig(SYSTEM, name), tmp_path, f"sqlite:///{tmp_path}/db", *flags)
    (tmp_path / "token").write_text(site.account_token(SYSTEM, OUR_ACCOUNT, f"--audience={name}"))
    site.kubectl("-n", site.a, "delete", "pod/a-0", "podgroups.scheduling.volcano.sh/a")
    with (
        closing(history),
        beside.controllers(tmp_path, plane.admin, ["job-controller", "garbage-collector-controller"]),
        programs_as_pods(cluster, tmp_path),
    ):
        history.start()
        scheduler = site.scheduler(*history.scheduler_flags, f"--history-token-file={tmp_path}/token")
        site.route("vcsched-tls", scheduler.port)
        kubeconfig = plane.certificate_kubeconfig("ada", "team-a")
        site.kubectl("config", "set-context", "--current", f"--namespace={site.a}", kubeconfig=kubeconfig)
        yield kubeconfig
    site.kubectl("-n", site.a, "delete", "jobs", "--all", "--cascade=background")
    for pod in cluster.api.list("Pod", site.a):
        cluster.api.merge("Pod", pod["metadata"]["name"], {"metadata": {"finalizers": None}}, site.a)


def test_a_user_runs_the_sweep_and_gets_each_result_also_after_the_job_is_gone(user, site, cluster):  # noqa: F811
    client = Client(kubeconfig=user)
    gang = client.submit(["python", "-c", "print('up'); import time; time.sleep(600)"], image="a", pods=2, cpu=0.5)
    assert client.wait(gang, until="start").state == "Running"
    wait(lambda: client.logs(gang), {"0": "up\n", "1": "up\n"})
    large = client.submit(["python", "-c", "pass"], image="a", cpu=4)
    with pytest.raises(WaitTimeoutError):
        client.wait(large, until="start", timeout=0)
    assert wait(lambda: (why := client.explain(large)).helps and why).state == "Pending"
    assert {each.job.name: each.state for each in client.jobs()} == {gang.name: "Running", large.name: "Pending"}
    client.cancel(gang)
    client.cancel(large)

    script = [sys.executable, ROOT / "examples/sweep.py"]
    printed = subprocess.check_output(script, env={"KUBECONFIG": str(user), "PYTHONPATH": str(ROOT)}, text=True)

    assert (re.findall(r"rate (\S+): loss", printed), printed.split()[-1]) == (["0.01", "0.1", "0.5"], "0.5")
    (failed,) = re.findall(r"job/\S+", printed)
    assert client.logs(failed) == {"0": "diverged\n"}
    seven = client.submit(["python", "-c", "raise SystemExit(7)"], image="a", retries=0)
    assert run(user, f"wait {seven}").exit_code == 7

    client.cancel(seven)
    wait(lambda: not cluster.pods(seven.name))
    with pytest.raises(NotFoundError):
        client.logs(seven)
    assert (run(user, f"wait {seven.name}").exit_code, client.explain(seven).state) == (7, "Failed")
    assert [each.state for each in client.wait_all([gang, large])] == ["Cancelled", "Cancelled"]
    assert client.wait(gang).message.endswith("it was cancelled by ada")
    done = [each.job for each in client.jobs(selector="sweep", ended=True) if each.state == "Completed"]
    assert run(user, "wait", *map(str, done)).exit_code == 1  # they are gone, and their names may have been reused
    waited = run(user, "wait -o json", *map(str, done), *(f"--uid={each.uid}" for each in done))
    assert (waited.exit_code, [each["exitCode"] for each in json.loads(waited.stdout)]) == (0, [0, 0, 0])

    stranger = Client(kubeconfig=user, namespace=site.b)
    for call in stranger.jobs, lambda: stranger.wait("b"), lambda: stranger.submit(image="a"):
        with pytest.raises(AccessError):
            call()
