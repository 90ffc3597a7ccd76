"""What the commands do with, and say about, the objects of real operators."""

import json

import pytest
import yaml

from tests.system.operators import cases
from tests.system.operators import manifests as m
from tests.system.operators.kinds import KINDS

pytestmark = pytest.mark.operators


def plan_text(user, *objects):
    return " ".join(user.vcsched("plan", "-f", "-", stdin=yaml.safe_dump_all(objects)).output.split())


def printed_names(user):
    """Return the KIND/NAME of each row of `vcsched jobs`."""
    rows = [line.split() for line in user.vcsched("jobs").stdout.splitlines()[1:]]
    return [row[0] for row in rows if row and "/" in row[0]]


def minimum_of(user, name):
    done = user.vcsched("explain", name, "-o", "json")
    assert done.exit_code == 0, done.output
    return json.loads(done.stdout)["gang"]["needs"]


def test_suspend_refuses_a_rayjob_that_kuberay_cannot_suspend(user):
    job = m.ray_job("a", 2, m.template(), submissionMode="HTTPMode")
    user.apply(job)
    user.expect_running("a", 2)

    done = user.vcsched("suspend", "rayjob/a")

    assert done.exit_code == 1
    assert "shutdownAfterJobFinishes" in done.output
    assert not user.request("GET", job)["spec"].get("suspend")


def test_suspend_does_not_just_restart_a_jobset_under_kueue(user):
    user.apply(m.kueue_job_set("a", 2, m.template()))
    user.expect_running("a", 2)

    assert user.vcsched("suspend", "jobset/a").exit_code == 0
    assert [each["spec"]["active"] for each in user.list(m.KUEUE, "Workload")] == [False]
    user.wait(lambda: not user.pods())
    user.stays(lambda: not user.pods())
    assert user.vcsched("resume", "jobset/a").exit_code == 0
    user.expect_running("a", 2)


def test_explain_finds_a_rayjob_in_volcano_mode_by_the_name_that_jobs_prints(user):
    user.use_volcano_mode("kuberay")
    user.apply(*KINDS["rayjob"].manifests("a", 3))
    user.expect_running("a", 3)

    assert [minimum_of(user, name) for name in printed_names(user)] == [3]


def test_explain_of_a_rayjob_is_about_its_cluster_and_not_its_submitter(user):
    user.apply(m.queue("team"), cases.RAY_JOB_OF_TEAM)
    user.expect_running("a", 4)

    assert minimum_of(user, "rayjob/a") == 3


@pytest.mark.parametrize("volcano_mode", [False, True], ids=["derived", "volcano"])
def test_each_lws_replica_has_a_name_of_its_own_and_a_true_reason(user, volcano_mode):
    if volcano_mode:
        user.use_volcano_mode("lws")
    user.apply(m.leader_worker_set("a", 3, m.template(4), replicas=3))
    user.expect_waiting("a", bound=6)

    names = printed_names(user)

    assert len(set(names)) == 3
    assert all(name.startswith("leaderworkerset/a") for name in names)
    assert [minimum_of(user, name) for name in names] == [3, 3, 3]
    assert "lacks pods" not in str(user.jobs())


def test_the_reason_of_a_jobset_whose_followers_do_not_fit_is_about_the_nodes(user):
    user.occupy(n0=8, n1=2, n2=8)
    user.apply(cases.JOBSET_IN_ONE_RACK)
    user.wait(lambda: user.is_refused("a"))

    text = user.vcsched("explain", "jobset/a").output

    assert "cpu" in text.lower()
    assert "predicated failed" not in text


def test_an_mpijob_whose_own_podgroup_counts_the_absent_launcher_starts(user):
    user.use_volcano_mode("mpi-operator")

    user.apply(cases.MPI_ON_ALL_NODES)

    user.expect_running("a", 4)


def test_plan_tries_a_raycluster_that_gets_its_scheduler_name_from_kuberay_or_gives_a_hint(user):
    pod = m.template()
    del pod["spec"]["schedulerName"]

    text = plan_text(user, m.with_metadata(m.ray_cluster("a", 2, pod), labels={"ray.io/scheduler-name": "volcano"}))

    assert "would start" in text or "if an operator sets it" in text


def test_plan_warns_that_a_raycluster_needs_all_replicas_in_volcano_mode(user):
    user.use_volcano_mode("kuberay")
    cluster = m.ray_cluster("a", 5, m.template(), {"minReplicas": 1})
    text = plan_text(user, cluster)

    user.apply(cluster)

    user.expect_waiting("a")
    assert "would wait" in text or "batch-scheduler" in text


def test_plan_says_how_to_try_a_trainjob(user):
    assert "plan the JobSet of that runtime" in plan_text(user, m.train_job("a", 2, m.template()))


def test_migrate_counts_the_jobsets_and_stateful_sets_of_kueue(user):
    user.apply(cases.KUEUE_STATEFUL_SET, m.kueue_job_set("b", 2, m.template()))
    user.expect_running("b", 2)

    text = " ".join(user.vcsched("migrate", "--from=kueue").output.split())

    assert "1 JobSet" in text
    assert "1 StatefulSet" in text
