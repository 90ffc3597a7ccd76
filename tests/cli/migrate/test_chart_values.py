"""The values of a Helm release, in the commands that read a configuration."""

from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from tests.cli.migrate.test_migrate import migrated
from tests.deploy.rendering import chart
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


@AS_TEXT_AND_MAP
def test_the_chart_installs_what_migrate_keeps_of_volcano_s_values(values, tmp_path):
    answer = migrated("-f", "-", "--out", tmp_path, given=values)

    rendered = str(chart(**yaml.safe_load((tmp_path / "values.yaml").read_text())))
    assert "actions: allocate" in rendered
    assert "'key': 'infra'" in rendered
    assert "not carried over: basic.image_tag_version, custom.metrics_enable" in answer["said"]


def test_the_chart_has_every_value_that_is_carried_over():
    values = yaml.safe_load((Path(__file__).parents[3] / "deploy/chart/values.yaml").read_text())

    assert values["custom"].keys() >= CARRIED_OVER


def test_yunikorn_s_values_give_its_queues():
    answer = migrated("-f", "-", given=YUNIKORN)

    assert answer["specs"]["lab"]["capability"] == {"cpu": "8"}
    assert "log.level is not carried over" in answer["said"]
