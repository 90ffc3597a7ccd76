"""The benchmark `teams`, on a tiny trace."""

import lzma

import pytest

from benchmarks.replay import teams


@pytest.fixture(autouse=True)
def trace(tmp_path, monkeypatch):
    """Team a borrows the nodes of team b for four hours. After one hour, b needs them for two."""
    jobs = b"submit,runs,pods,gpu,queue\n0,4h,4,8,a\n0,4h,4,8,a\n3600,2h,4,8,b\n"
    (tmp_path / "jobs.csv.xz").write_bytes(lzma.compress(jobs))
    (tmp_path / "nodes.csv").write_text("count,gpu\n8,8\n")
    (tmp_path / "teams.csv").write_text("queue,nodes\na,4\nb,4\n")
    monkeypatch.setattr(teams, "FOLDER", tmp_path)
    monkeypatch.delenv("TEAMS_CONF", raising=False)


@pytest.mark.slow
def test_the_owner_waits_unless_a_whole_gang_is_evicted():
    found = {figure.name: (round(figure.best, 1), figure.verdict) for figure in teams.teams()}

    assert found["alone: … of team a"] == (2, "")
    assert found["shipped: mean delay"] == (1, "met")
    assert found["shipped: jobs over 1 h later than alone"] == (33.3, "")
    for name in ("reclaim", "gangreclaim"):
        assert found[f"{name}: interruptions"] == (1, "")
        assert found[f"{name}: work lost"] == (10, "missed")


@pytest.mark.slow
@pytest.mark.parametrize(("chosen", "name"), [("reclaim", "reclaim"), (teams.SHIPPED, "volcano-scheduler.conf")])
def test_one_configuration_or_file_can_be_chosen(monkeypatch, chosen, name):
    monkeypatch.setenv("TEAMS_CONF", str(chosen))

    assert {figure.name.partition(":")[0] for figure in teams.teams()} == {"alone", name}
