"""The values of a Helm release, in the commands that read a configuration."""

from pathlib import Path
from textwrap import indent

import pytest
import yaml
from click.testing import CliRunner

from tests.cli.migrate.migrating import migrated
from tests.support.deploy.rendering import chart
from vcsched.cli.check_conf import check_conf
from vcsched.cli.migrate.volcano_chart import CARRIED_OVER

VOLCANO = """\
USER-SUPPLIED VALUES:
basic: {image_tag_version: v1.12.0}
custom:
  scheduler_config_override: |
    actions: allocate
    tiers:
    - plugins: [{name: gang}, {name: predicates}]
 # no dashboards
  metrics_enable: false
  default_tolerations: [{key: infra, operator: Exists}]
"""
YUNIKORN = """\
yunikornDefaults:
  log.level: DEBUG
  queues.yaml: |
    partitions: [{name: default, queues: [{name: root, queues: [{name: lab, resources: {max: {vcore: 8}}}]}]}]
"""
AS_TEXT_AND_MAP = pytest.mark.parametrize("values", [VOLCANO, VOLCANO.replace(" |", "")], ids=["text", "map"])


def checked(text):
    return CliRunner().invoke(check_conf, ["-"], input=text)


@AS_TEXT_AND_MAP
def test_check_conf_points_into_the_values(values):
    assert [checked(values.replace("\n", end)).exit_code for end in ("\n", "\r\n", "\r")] == [0, 0, 0]
    assert "<stdin>:7:" in checked(values.replace("gang", "gnag")).output


@pytest.mark.parametrize(
    ("values", "cause"), [(YUNIKORN, "vcsched migrate"), ("custom: {scheduler_config_override: ~}", "set no custom.")]
)
def test_check_conf_refuses_values_without_a_scheduler_conf(values, cause):
    done = checked(values)

    assert (done.exit_code, cause in done.output) == (2, True)


@pytest.mark.slow
@AS_TEXT_AND_MAP
def test_the_chart_installs_what_migrate_keeps_of_volcano_s_values(values, tmp_path):
    answer = migrated("-f", "-", "--out", tmp_path, given=values)

    rendered = str(chart(**yaml.safe_load((tmp_path / "values.yaml").read_text())))
    assert "actions: allocate" in rendered
    assert "'key': 'infra'" in rendered
    assert "not carried over: basic.image_tag_version, custom.metrics_enable" in answer["said"]


@pytest.mark.slow
def test_the_protection_of_root_and_namespace_queues_are_carried_over_and_probes_are_reported(tmp_path):
    custom = {
        "admission_root_queue_protection_enable": False,
        "namespace_queue_enable": True,
        "scheduler_liveness_probe": {"initialDelaySeconds": 0},
        "admission_readiness_probe": None,
    }
    given = yaml.safe_dump({"basic": {"healthz_port": 11300}, "custom": custom})

    answer = migrated("-f", "-", "--out", tmp_path, given=given)

    rendered = str(chart("--set=custom.webhook_enable=true", **yaml.safe_load((tmp_path / "values.yaml").read_text())))
    assert "--enable-root-queue-protection=false" in rendered
    assert "NamespaceQueue=true" in rendered
    plugins = yaml.safe_load(answer["configuration"])["tiers"][1]["plugins"]
    assert ({"name": "capacity", "enableHierarchy": True} in plugins, {"name": "proportion"} in plugins) == (
        True,
        False,
    )
    assert "not carried over: basic.healthz_port, custom.scheduler_liveness_probe" in answer["said"]


def test_the_chart_has_every_value_that_is_carried_over():
    values = yaml.safe_load((Path(__file__).parents[3] / "deploy/chart/values.yaml").read_text())

    assert values["custom"].keys() >= CARRIED_OVER


def test_yunikorn_s_values_give_its_queues():
    answer = migrated("-f", "-", given=YUNIKORN)

    assert answer["specs"]["lab"]["capability"] == {"cpu": "8"}
    assert "log.level is not carried over" in answer["said"]


def header(kind):
    return f"apiVersion: example.com/v1\nkind: {kind}\nmetadata: {{name: &name batch}} # größer\n"


HOLDERS = {
    "sub-chart": "global: {domain: example.com}\nplatform:\n  batch:\n",
    "Flux": f"{header('HelmRepository')}---\n{header('HelmRelease')}spec:\n  values:\n",
    "sub-chart in Flux": f"{header('HelmRelease')}spec:\n  values:\n    volcano:\n",
    "valuesFrom": f"{header('ConfigMap')}data:\n  values.yaml: |\n",
    "Argo CD": f"{header('Application')}spec:\n  sources:\n  - helm:\n      valuesObject:\n",
    "Argo CD, as text": f"{header('Application')}spec:\n  source:\n    helm:\n      values: |\n",
    "kustomize": "helmCharts:\n- valuesInline:\n",
}


def inside(holder, values):
    return HOLDERS[holder] + indent(values.replace(" # no", "# no"), " " * 8)


@AS_TEXT_AND_MAP
@pytest.mark.parametrize("holder", HOLDERS)
def test_nested_values_are_read_like_plain_ones(holder, values):
    plain, nested = (migrated("-f", "-", given=text) for text in (values, inside(holder, values)))
    line = HOLDERS[holder].count("\n") + 7

    assert (nested["configuration"], nested["values"]) == (plain["configuration"], plain["values"])
    assert "good, 1 actions, 2 plugins" in checked(inside(holder, values)).output
    assert f"<stdin>:{line}:" in checked(inside(holder, values.replace("gang", "gnag"))).output
    assert "lab" in migrated("-f", "-", given=inside(holder, YUNIKORN))["specs"]


def test_nested_values_may_use_an_anchor_of_their_release():
    assert "good, 1 actions, 2 plugins" in checked(inside("Flux", VOLCANO.replace("infra", "*name "))).output


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        (inside("Flux", "{}"), "set no custom."),
        (inside("sub-chart", "custom: {scheduler_name: x}"), "set no custom."),
        (f"{inside('sub-chart', VOLCANO)}---\n{inside('Flux', VOLCANO)}", "platform.batch and spec.values both"),
        (inside("valuesFrom", VOLCANO + "]"), "data.values.yaml: not YAML"),
    ],
    ids=["no values", "no configuration", "two", "broken"],
)
def test_check_conf_says_why_nested_values_cannot_be_checked(text, cause):
    done = checked(text)

    assert (done.exit_code, cause in done.output) == (2, True)
