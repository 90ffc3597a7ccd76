"""`plan` and `replay` read a configuration from the same files as `check-conf`."""

import yaml

from vcsched.cli.text.user_files import read_configuration


def test_a_configuration_is_found_in_the_sub_chart_of_a_helm_release(tmp_path):
    values = {"volcano": {"custom": {"scheduler_config_override": "actions: allocate\n"}}}
    (path := tmp_path / "release.yaml").write_text(yaml.safe_dump({"kind": "HelmRelease", "spec": {"values": values}}))

    assert yaml.safe_load(read_configuration(path)) == {"actions": "allocate"}
