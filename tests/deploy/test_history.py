"""What the chart renders for the history. tests/system/e2e/test_history_storage.py has what depends on the cluster."""

import pytest
import yaml
from click.testing import CliRunner

from tests.support.deploy.chart_parts import container
from tests.support.deploy.rendering import CHART, RenderError, chart, rights
from vcsched.cli.history import history
from vcsched.history.app import LOGIN_VARIABLE
from vcsched.history.settings import Settings
from vcsched.kube.workloads import kinds

pytestmark = pytest.mark.slow

HISTORY, CLAIM = "Deployment/vcsched-history", "PersistentVolumeClaim/vcsched-history"


def test_one_replica_is_recreated_and_only_reads_the_cluster():
    objects = chart()
    spec, own = objects[HISTORY]["spec"], rights(objects["ClusterRole/vcsched-history"])

    assert (spec["replicas"], spec["strategy"]) == (1, {"type": "Recreate"})
    assert own < rights(objects["ClusterRole/vcsched-scheduler"])
    assert {resource for _, resource, verb, _ in own if verb not in ("list", "watch")} == {
        "tokenreviews",
        "subjectaccessreviews",
    }


def test_the_history_may_delete_jobs_only_when_it_is_told_to():
    objects = chart(custom={"history_delete_finished_after_days": 30})

    more = rights(objects["ClusterRole/vcsched-history"]) - rights(chart()["ClusterRole/vcsched-history"])
    flags = history.make_context("history", [*container(objects[HISTORY])["args"], "--database=x"]).params

    kept = (*kinds.STEPS, kinds.BY_NAME["raycluster"])  # none of these has a record with an end
    ending = {(each.group, each.plural) for each in (*kinds.SOURCES, kinds.VCJOB) if each.reader and each not in kept}
    expected = {(*each, verb) for each in ending for verb in ("get", "delete")}
    expected |= {("", "events", "create"), ("", "persistentvolumeclaims", "list")}
    assert {each[:3] for each in more} == expected
    assert flags["delete_finished_after_days"] == 30


def test_the_history_may_mark_pods_only_with_a_prometheus():
    objects = chart(custom={"history_prometheus_url": "http://prometheus.monitoring:9090"})

    more = rights(objects["ClusterRole/vcsched-history"]) - rights(chart()["ClusterRole/vcsched-history"])
    flags = history.make_context("history", [*container(objects[HISTORY])["args"], "--database=x"]).params

    watched = {("namespacequeues", "list"), ("namespacequeues", "watch")}
    assert {each[1:3] for each in more} == {("pods/status", "patch"), ("events", "create"), *watched}
    assert flags["prometheus_url"] == "http://prometheus.monitoring:9090"
    with pytest.raises(RenderError, match="history_prometheus_url"):
        chart(custom={"history_prometheus_url": "prometheus:9090"})


@pytest.mark.parametrize("database", ["", "db"])
def test_the_credentials_for_prometheus_are_mounted_and_are_in_no_argument(database):
    given = {"history_prometheus_url": "https://prometheus", "history_prometheus_secret": "login"}
    deployment = chart(custom=given | {"history_database_secret": database})[HISTORY]

    folder = {each["name"]: each["value"] for each in container(deployment)["env"]}[LOGIN_VARIABLE]
    (mount,) = [each["name"] for each in container(deployment)["volumeMounts"] if each["mountPath"] == folder]
    volumes = {each["name"]: each.get("secret") for each in deployment["spec"]["template"]["spec"]["volumes"]}
    assert volumes[mount]["secretName"] == "login"
    with pytest.raises(RenderError, match="history_prometheus_secret") as refused:
        chart(custom={"history_prometheus_url": "https://ada:first/second@prometheus"})
    assert "second" not in str(refused.value)


def test_jobs_are_not_deleted_if_their_records_would_be_lost_first():
    with pytest.raises(RenderError, match="history_delete_finished_after_days"):
        chart(custom={"history_delete_finished_after_days": 30, "history_retention_days": 30})
    for flag in "--retention-days=30", "--temporary-storage":
        assert CliRunner().invoke(history, ["--database=x", "--delete-finished-after-days=30", flag]).exit_code == 2


def test_the_chart_compares_the_deletion_with_the_history_s_default_retention():
    days = Settings.retention_days

    assert HISTORY in chart(custom={"history_delete_finished_after_days": days - 1})
    with pytest.raises(RenderError, match="history_retention_days"):
        chart(custom={"history_delete_finished_after_days": days})


def test_the_values_of_a_release_without_history_give_the_same_objects():
    new = [key for key in yaml.safe_load((CHART / "values.yaml").read_text())["custom"] if key.startswith("history_")]

    assert chart(custom=dict.fromkeys(new)) == chart()  # null removes a key


def test_a_named_class_gives_a_claim_and_a_database_secret_none():
    assert chart(custom={"history_storage_class": "ssd"})[CLAIM]["spec"]["storageClassName"] == "ssd"

    objects = chart(custom={"history_storage_class": "ssd", "history_database_secret": "db"})

    assert CLAIM not in objects
    assert "--database-file=/database/uri" in container(objects[HISTORY])["args"]
    assert {"name": "database", "mountPath": "/database"} in container(objects[HISTORY])["volumeMounts"]
    secret = {"secretName": "db", "items": [{"key": "uri", "path": "uri"}]}
    assert {"name": "database", "secret": secret} in objects[HISTORY]["spec"]["template"]["spec"]["volumes"]


def test_the_history_gets_the_schedulers_flags_that_define_a_job():
    objects = chart(custom={"scheduler_name": ["a", "b"], "scheduler_extra_args": ["--default-queue", "q"]})

    flags = history.make_context("history", [*container(objects[HISTORY])["args"], "--database=x"]).params

    assert (flags["scheduler_names"], flags["default_queue"]) == (("a", "b"), "q")
    assert flags["gangs_from"] == ("groups", "owners")


def test_a_chart_that_is_rendered_without_a_cluster_has_the_history_on_a_claim():
    """`helm template`, as Argo CD runs it, sees no StorageClass."""
    objects = chart()

    (mount,) = [each["name"] for each in container(objects[HISTORY])["volumeMounts"] if each["mountPath"] == "/data"]
    volume = {"name": mount, "persistentVolumeClaim": {"claimName": objects[CLAIM]["metadata"]["name"]}}
    assert volume in objects[HISTORY]["spec"]["template"]["spec"]["volumes"]
