"""The company's part of the record: a tree of queues, preemption, servers and quotas."""

import pytest

play = pytest.importorskip("tests.system.week.company.play", reason="this commit is older than the company")


@pytest.mark.parametrize("conf", ["plain", "gang"])
def test_company(conf):
    findings = play.play_company(seed=3, hours=18, conf=conf, judged=False)

    assert not findings.sums["errors"]
