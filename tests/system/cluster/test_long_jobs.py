"""A long job goes on without a person, and its output outlives its pods."""

# ruff: noqa: F811

import re
import time
from pathlib import Path

import pytest

from tests.system.cluster.company import is_undisturbed, make_tree, restart_schedulers, run_controllers, serving
from tests.system.cluster.kubectl import apply, get, kubectl, name_of, running, wait
from tests.system.cluster.own_nodes import shared
from tests.system.cluster.users import (
    POD,
    user,  # noqa: F401
)

ASKS = """#!/bin/bash
#SBATCH --job-name=long -N2 --time=0:30 --signal=B:USR1@15
trap '%s' USR1
echo "run ${SLURM_RESTART_COUNT:-0}" >>runs
srun sleep $((${SLURM_RESTART_COUNT:-0} < 2 ? 600 : 0)) &
wait $!
"""
COUNTS = "echo run >>runs; [ $(wc -l <runs) -ge 2 ] || sleep 600"


@pytest.fixture(autouse=True)
def _at_home(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def folder(tmp_path):
    with shared(f"v{tmp_path.stat().st_ino}", tmp_path) as options:
        yield options


@pytest.mark.parametrize("trap", ['sbatch "$0"; exit 0', "scontrol requeue $SLURM_JOB_ID"])
def test_a_script_that_asks_for_further_runs_finishes_its_work(user, folder, trap):
    done = user.run(f"submit {POD} {folder} --name long -f -", given=ASKS % trap)

    assert (done.returncode, Path("runs").read_text()) == (0, "run 0\nrun 1\nrun 2\n"), done
    assert not get("jobs.batch", "long")["status"].get("failed")
    wait(lambda: user.run("explain long --history").stdout.count("requeued") == 2)


def test_a_job_that_needs_more_runs_than_it_may_have_fails(user, folder):
    done = user.run(f"submit {POD} {folder} --max-runs 2 -f -", given=ASKS % 'sbatch "$0"; exit 0')

    assert (done.returncode, Path("runs").read_text()) == (1, "run 0\nrun 1\n"), done


def test_at_its_queue_s_limit_a_job_goes_behind_one_that_waits(user, folder):
    meta = {"name": "short", "annotations": {"vcsched.io/default-time-limit": "60s"}}
    apply({"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": "Queue", "metadata": meta, "spec": {"weight": 1}})
    submit = f"submit {POD} {folder} -q short --pods 2 --gpus 1"
    assert user.run(f"{submit} --name long --in-first-pod --requeue -", given=COUNTS).returncode == 0
    wait(Path("runs").exists)
    assert user.run(f"{submit} --name other --in-first-pod -", given="cp runs seen").returncode == 0
    restart_schedulers()

    done = user.run("wait long other --timeout 10m")

    assert (done.returncode, Path("seen").read_text(), Path("runs").read_text()) == (0, "run\n", "run\n" * 2), done


@pytest.mark.parametrize("mode", ["#SBATCH -N2\nsrun ", ""])
def test_all_ranks_restart_when_one_is_replaced(user, folder, mode):
    script = f"#!/bin/bash\n{mode}bash -c 'hostname >>starts; until [ -e go ]; do sleep 1; done'\n"
    assert user.run(f"submit {POD} {folder} --name gang --pods 2 --retries 0 -", given=script).returncode == 0
    wait(lambda: Path("starts").exists() and len(Path("starts").read_text().split()) == 2)
    evicted = max(map(name_of, running("gang")))
    Path("eviction.json").write_text(
        f'{{"apiVersion":"policy/v1","kind":"Eviction","metadata":{{"name":"{evicted}"}}}}'
    )

    path = f"/api/v1/namespaces/{get('pod', evicted)['metadata']['namespace']}/pods/{evicted}/eviction"
    kubectl("create", "--raw", path, "-f", "eviction.json")

    wait(lambda: sorted(Path("starts").read_text().split()) == ["gang-0"] * 2 + ["gang-1"] * 2, 60)
    Path("go").touch()
    assert user.run("wait gang").returncode == 0


def test_an_empty_volume_stays_empty_for_the_program_and_has_the_output_after_a_cancel(user, folder):
    script = 'echo "found [$(ls -A)]"; touch cloned; sleep 600'
    assert user.run(f"submit {POD} {folder} --name kept --pods 1 -", given=script).returncode == 0
    wait(lambda: "found" in user.run("logs kept").stdout)

    user.run("cancel kept")
    wait(lambda: not get("pods"))

    read = user.run("logs kept")
    assert re.findall("found.*", read.stdout) == ["found []"], read
    wait(lambda: not get("jobs.batch"))


def test_without_a_volume_the_history_has_the_last_lines(user):
    script = "trap 'echo stopped; sleep 2; exit 143' TERM; echo up; sleep 600 & wait"
    assert user.run(f"submit {POD} --name gone -", given=script).returncode == 0
    wait(lambda: "up" in user.run("logs gone").stdout)

    user.run("cancel gone")
    wait(lambda: not get("pods"))

    wait(lambda: user.run("logs gone").stdout.startswith("[0] up\n"), 60)


def test_a_further_run_starts_once_in_a_tree_beside_a_service_after_the_controllers_were_down(user, folder):
    make_tree()
    script = (
        '#!/bin/bash\n#SBATCH -N2\necho "run ${SLURM_RESTART_COUNT:-0}" >>runs\n'
        'until [ -e go ]; do sleep 1; done; srun hostname\n[ "$SLURM_RESTART_COUNT" = 1 ] || sbatch "$0"\n'
    )
    with serving() as service:
        assert user.run(f"submit {POD} {folder} -q training --name long -", given=script).returncode == 0
        wait(Path("runs").exists)
        run_controllers(0)
        Path("go").touch()
        wait(lambda: len(running("long")) < 2)
        restart_schedulers()
        time.sleep(10)
        assert user.run("wait long --timeout 5s").returncode != 0
        run_controllers(1)

        done = user.run("wait long --timeout 5m")

        assert (done.returncode, Path("runs").read_text()) == (0, "run 0\nrun 1\n"), done
        assert is_undisturbed(service)
