"""The jobs of a trace run on their GPU types, queues have amounts of them, and the report shows each."""

import json
from pathlib import Path

import pytest

from tests.cli.replay.replaying import (
    figures,
    history,  # noqa: F401
    queue,
    run,
)
from vcsched.kube.keys import NVIDIA_GPU

H100 = f"{NVIDIA_GPU}:H100"


def replayed(jobs, *queues):
    Path("nodes.csv").write_text("cpu,gpu,model\n8,8,H100\n8,8,Tesla T4\n8,0,\n")
    Path("jobs.csv").write_text(jobs)
    return run(queue("a"), *queues)


def hours():
    found = json.loads(Path("replay.json").read_text())["runs"][0]["figures"]["byGpuType"]
    return {name: each["hoursByQueue"] for name, each in found.items()}


@pytest.mark.parametrize(("types", "on_h100"), [("h100", 16), ("tesla_t4", 0), ("H100 | Tesla T4", 8), ("", 8)])
def test_a_job_waits_for_its_type(types, on_h100):
    done = replayed("submit,runs,gpu,queue,GPU type\n" + f"0,1h,8,a,{types}\n" * 2)

    assert [each.get("a", 0) for each in hours().values()] == [on_h100, 16 - on_h100]
    assert f"type H100: {bool(on_h100):.1%} in use" in done.output
    assert "<td>Tesla-T4</td>" in Path("replay.html").read_text()


@pytest.mark.parametrize(
    ("titles", "cells", "on_h100"),
    [
        ("AllocTRES", "gres/gpu:h100=8,gres/gpu=8", 16),
        ("ReqTRES", "gres/gpu:h100=8", 16),
        ("AllocTRES|ReqTRES", "gres/gpu:h100=8,gres/gpu=8|gres/gpu=8", 8),
        ("NNodes|NCPUS|ReqGRES", "1|1|gpu:h100:8", 16),
    ],
)
def test_a_job_of_slurm_needs_the_type_that_it_requested_or_else_got(titles, cells, on_h100):
    rows = [f"{number}|a|2026-03-02T08:00:00|01:00:00|{cells}" for number in (1, 2)]

    replayed("\n".join([f"JobID|Partition|Submit|Elapsed|{titles}", *rows]))

    assert hours()["H100"] == {"a": on_h100}


def test_a_queue_reclaims_its_type_beside_an_idle_one():
    replayed("submit,runs,gpu,queue,gpu_spec\n0,4h,8,a,H100\n3600,1h,8,b,H100\n", queue("b", deserved={H100: 8}))

    assert figures()["b"]["meanDelayMinutes"] < 1
    assert hours() == {"H100": {"a": 40, "b": 8}, "Tesla-T4": {}}


def test_types_that_no_node_has_are_named():
    done = replayed("submit,runs,gpu,queue,gpu_type\n0,1h,8,b,A100\n", queue("b", capability={H100.lower(): 0}))

    assert "A100 ignored, as no node has it (the types are H100, Tesla-T4): line 2" in done.output
    assert "nvidia.com/gpu:h100, which no node offers; did you mean H100?" in done.output
    assert figures()["b"]["neverEnded"] == 0


def test_a_type_without_a_number_is_refused():
    assert "no column gpu for the number" in replayed("submit,runs,cpu,gpu_type\n0,1h,8,H100\n").output
