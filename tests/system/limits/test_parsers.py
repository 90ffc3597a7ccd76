"""Malformed files and manifests get an error that says what is wrong."""

from pathlib import Path

import click
import pytest

from vcsched.answers.trials.manifest import ManifestError, read_manifest
from vcsched.cli import simulate
from vcsched.cli.migrate import files
from vcsched.cli.migrate.model import InputError
from vcsched.cli.replay.sources import SourceError, read
from vcsched.controllers.admission.pods import read_groups
from vcsched.controllers.hypernode import read_conf
from vcsched.model.rules.sharing.cards import SharingError
from vcsched.model.rules.sharing.config import parse_config

POD = "kind: Pod\napiVersion: v1\n"
ALIASES = POD + "a0: &a0 [x, x]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(40))
SPARK = "{kind: SparkApplication, apiVersion: sparkoperator.k8s.io/v1beta2, metadata: {name: s}, spec: {%s}}"


@pytest.mark.parametrize("value", ["!!bool x", '!!int ""', '!!float ""', "!!timestamp x", "2026-13-01"])
def test_a_scalar_that_is_not_of_its_yaml_type_is_named(value: str, tmp_path: Path) -> None:
    text, file, reason = f"{POD}a: {value}\n", tmp_path / "objects.yaml", "' is not a valid "
    file.write_text(text)

    for error, reading in (
        (ManifestError, lambda: read_manifest(text, "default", ("volcano",), {})),
        (SourceError, lambda: read(file, None)),
        (InputError, lambda: files.read([file])),
        (click.ClickException, lambda: simulate.read(file)),
        (ValueError, lambda: read_groups(text)),
        (SharingError, lambda: parse_config(text)),
    ):
        with pytest.raises(error, match=reason):
            reading()
    assert reason in read_conf(text)[1][0]


@pytest.mark.parametrize(
    "spec", ["memoryOverheadFactor: inf, driver: {}", f"driver: {{memory: {'9' * 400}g}}"], ids=len
)
def test_a_manifest_with_a_number_beyond_floats_is_refused(spec: str) -> None:
    with pytest.raises(ManifestError, match="a number is too large"):
        read_manifest(SPARK % spec, "default", ("volcano",), {})


@pytest.mark.parametrize(
    ("name", "text", "reason"),
    [
        ("jobs.yaml", ALIASES, "aliases expand to over"),
        ("jobs.yaml", "&a {kind: List, items: [*a]}", "aliases expand to over"),
        ("snapshot-1.json", f'{{"n": {{"a": {"[" * 100_000}{"]" * 100_000}}}}}\n' * 7, "is no dump that can be read"),
        ("jobs.csv", f"submit,runs,cpu\n{'1.' * 50_000}!,1,1", "jobs.csv:2: column submit .* 1,000 characters"),
        ("jobs.csv", f"submit,runs,cpu\n{'abc' * 40_000},1,1", "jobs.csv:2: column submit .* 1,000 characters"),
    ],
    ids=lambda value: value[:20],
)
def test_a_history_that_would_take_unbounded_work_is_refused(name: str, text: str, reason: str, tmp_path: Path) -> None:
    (tmp_path / "nodes.csv").write_text("name,cpu\nn,1")
    (tmp_path / name).write_text(text)

    with pytest.raises(SourceError, match=reason):
        read(tmp_path / name, None)


def test_a_device_configuration_with_a_huge_amount_is_refused() -> None:
    with pytest.raises(SharingError, match="gpuMemoryFactor"):
        parse_config(f"nvidia: {{gpuMemoryFactor: {2**63}}}")
