"""A run time in YAML is read as it was meant, or refused."""

import pytest
import yaml

from vcsched.cli.replay.sources import objects
from vcsched.cli.replay.sources.errors import SourceError
from vcsched.simulator.fragments import RUN_SECONDS


def run_time(folder, text):
    meta = {"name": "x", "namespace": "a", "annotations": {RUN_SECONDS: text}}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": {"schedulerName": "volcano"}}
    (folder / "jobs.yaml").write_text(yaml.safe_dump(pod))
    (arrival,) = objects.read(folder / "jobs.yaml").arrivals
    return arrival.runs_s


@pytest.mark.parametrize(("text", "seconds"), [("600", 600), ("10m", 600), ("00:10:00", 600), ("0", 0), ("1.5", 1.5)])
def test_a_number_or_a_duration_is_the_run_time(tmp_path, text, seconds):
    assert run_time(tmp_path, text) == seconds


@pytest.mark.parametrize("text", ["", "ten", "1:30", "-5", "-5m", "nan", "inf", "1e99"])
def test_any_other_run_time_is_refused_with_its_pod(tmp_path, text):
    with pytest.raises(SourceError, match=f"a/x: {RUN_SECONDS}"):
        run_time(tmp_path, text)
