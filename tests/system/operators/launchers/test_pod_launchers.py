"""KubeSpawner and Airflow, which create plain pods with rights of their own."""

import json
from pathlib import Path

import pytest

from tests.system.operators.launchers.conftest import QUEUE, settings

pytestmark = pytest.mark.operators

HERE = Path(__file__).parent
USER = "Ada@example.com"  # a label cannot hold this


def spawn(team, **more):
    given = settings("JupyterHub", "spawner") | {"namespace": team.namespace, **more}
    admin = team.environment.plane.admin
    return team.start("kubespawner", "python", str(HERE / "spawn.py"), USER, json.dumps(given), kubeconfig=admin)


def run_task(team, name, **more):
    """Start a task that needs a whole node. Its `startup_timeout_seconds` stand for the default of two minutes."""
    pod = {"spec": {"containers": [{"name": "base", "image": "none", "resources": {"requests": {"cpu": "8"}}}]}}
    given = settings("Airflow", "operator") | {"namespace": team.namespace, "pod_template_dict": pod}
    given |= {"get_logs": False, "startup_check_interval_seconds": 1, "startup_timeout_seconds": 10, **more}
    admin = team.environment.plane.admin
    return team.start("airflow", "python", str(HERE / "airflow_task.py"), name, json.dumps(given), kubeconfig=admin)


def report(team, prefix, state, **fields):
    """Add what a real kubelet says about the pod's container."""
    (pod,) = team.pods(prefix)
    container = {"name": pod["spec"]["containers"][0]["name"], "image": "none", "imageID": "", "restartCount": 0}
    statuses = [container | {"ready": "running" in state, "state": state}]
    team.request("PATCH", pod, {"status": {"containerStatuses": statuses, **fields}}, "/status")


def test_a_server_that_its_user_stops_has_completed(team):
    team.environment.kubelet.run = False  # KubeSpawner expects an address on each running pod
    try:
        hub = spawn(team)
        team.wait(lambda: team.bound("jupyter") == 1)
        report(team, "jupyter", {"running": {}}, phase="Running", podIP="192.0.2.1")
    finally:
        team.environment.kubelet.resume()
    assert "192.0.2.1" in hub.stdout.readline()
    team.wait(lambda: team.recorded() == [("Running", QUEUE, USER)])

    hub.communicate()

    assert hub.returncode == 0
    team.wait(lambda: team.recorded() == [("Completed", QUEUE, USER)])


def test_a_server_that_is_stopped_while_it_waits_is_cancelled(team):
    hub = spawn(team, cpu_guarantee=9, extra_annotations={"vcsched.io/user": "{unescaped_username}"})
    team.expect_waiting("jupyter")
    assert [job["user"] for job in team.jobs()] == [USER]

    hub.communicate()

    team.wait(lambda: team.recorded() == [("Cancelled", "default", USER)])


def test_only_a_task_with_the_setting_outlasts_a_full_cluster(team):
    team.occupy(n0=8, n1=8, n2=8, n3=8)
    patient = run_task(team, "patient")
    team.expect_waiting("patient")
    hasty = run_task(team, "hasty", schedule_timeout_seconds=None)
    hasty.communicate()
    team.wait(lambda: team.recorded() == [("Cancelled", QUEUE, ""), ("Pending", QUEUE, "")])

    team.delete(team.pods("other")[0])
    team.expect_running("patient", 1)
    report(team, "patient", {"terminated": {"exitCode": 0}}, phase="Succeeded")
    patient.communicate()

    assert (hasty.returncode, patient.returncode) == (1, 0)
    team.wait(lambda: not team.pods("patient"))
    team.wait(lambda: team.recorded() == [("Cancelled", QUEUE, ""), ("Completed", QUEUE, "")])
