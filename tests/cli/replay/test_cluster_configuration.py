"""`replay --history` uses the configuration that the scheduler has, and learns none of its secrets."""

import json
import time
from types import SimpleNamespace

import pytest
import yaml
from click.testing import CliRunner

from tests.support.e2e.installation import as_installed
from tests.support.history.served import sample, served
from vcsched.answers.questions.configuration import configuration
from vcsched.cli.main import main
from vcsched.cli.shipped import CONFIGURATION
from vcsched.conf.reader import parse
from vcsched.daemon.http.sight import AllBut
from vcsched.framework.registry import Registry
from vcsched.simulator.cluster import ApiServer

SAFE = """
actions: enqueue, allocate, reclaim
configurations:
- {name: allocate, arguments: {predicateErrorCacheEnable: false}}
compatibility: {profile: reference, victimRestart: false}
tiers:
- plugins:
  - {name: gang, enablePreemptable: false}
  - {name: binpack, arguments: {binpack.weight: 3, binpack.resources: "on"}}
  - {name: fairshare, arguments: {fairshare.resourceWeights: {cpu: 0.5}}}
"""
WITH_SECRETS = f"""{SAFE}  - {{name: extender, arguments: {{extender.urlPrefix: "http://ada:secret-1@extender"}}}}
  - {{name: own, arguments: {{token: secret-2}}}}
metrics: {{elasticsearch.password: secret-3}}  # secret-4
"""


def answered(text, hidden=()):
    return configuration(None, SimpleNamespace(configuration=parse(text), registry=Registry()), {"hidden": hidden})


@pytest.mark.parametrize("text", [SAFE, CONFIGURATION.read_text()], ids=["own", "shipped"])
def test_the_answer_means_what_the_file_means(text):
    assert parse(answered(text)["text"]) == parse(text)


def test_a_member_gets_only_the_built_in_plugins_and_nobody_an_address_or_a_comment():
    member, administrator = answered(WITH_SECRETS, AllBut(frozenset("a"))), answered(WITH_SECRETS)

    assert (parse(member["text"]), member["leftOut"]) == (parse(SAFE), ["extender", "own"])
    assert [number for number in range(1, 5) if f"secret-{number}" in str(administrator)] == [2]
    assert "secret" not in str(member)


@pytest.mark.slow
def test_the_replay_has_the_figures_of_the_cluster_s_configuration(tmp_path):
    def figures(*flags):
        done = CliRunner().invoke(main, ["replay", "--history", f"-o{tmp_path}/r.html", f"--daemon={address}", *flags])
        assert done.exit_code == 0, done.output
        return json.loads((tmp_path / "r.json").read_text())["runs"][0]["figures"]

    text = yaml.safe_dump(yaml.safe_load(CONFIGURATION.read_text()) | {"actions": "enqueue, allocate, reclaim"})
    (tmp_path / "own.conf").write_text(text)
    batch = sample(time.time())
    batch.jobs = {uid: job for uid, job in batch.jobs.items() if job.name != "serve"}  # its run time still grows
    for job in batch.jobs.values():
        job.min_member = 1
    with (
        served(tmp_path, batch) as url,
        ApiServer() as server,
        as_installed(
            server.write_kubeconfig(tmp_path / "kubeconfig"), f"--history-url={url}", configuration=text
        ) as daemon,
    ):
        address = daemon.healthz

        assert figures() == figures(f"--conf={tmp_path}/own.conf")
        assert figures() != figures("--conf=shipped")
