"""`ssh` and `pdsh` reach the job's pods without a server. The calls are those of DeepSpeed 0.20's launcher."""

import pytest

from tests.cli.container import _at_home, write  # noqa: F401
from tests.cli.slurm.steps import job_of, lines, pod_names  # noqa: F401

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def _launcher(tmp_path):
    write(tmp_path / "bin/py", '#!/bin/sh\necho "$A $PWD $4 ${SLURM_PROCID-none}"; eval "$5"', 0o755)


def launch(hosts, then=":"):
    return f"pdsh -S -f 1024 -w {hosts} 'export A=1; ' 'cd /;' py -u -m deepspeed.launcher.launch --node_rank=%n {then}"


def test_each_pod_starts_the_launcher_with_the_position_of_its_node():
    job = job_of("-N2", f"set -e; ssh -o PasswordAuthentication=no -p 22 t-1 hostname\n{launch('t-1.t,t-0')}")

    assert lines(job) == ["t-0: 1 / --node_rank=1 none", "t-1", "t-1.t: 1 / --node_rank=0 none"]


def test_a_failed_launcher_gives_its_exit_code():
    assert job_of("-N2", launch("t-0,t-1", "\"'exit 7'\"")).run()[1] == 7


@pytest.mark.parametrize(
    ("call", "output", "code"),
    [
        ("ssh ada@t-1 -q 'echo $HOSTNAME;' exit 3", ["t-1"], 3),
        ("echo hostname | ssh t-1", ["t-1"], 0),
        ("echo a | ssh -n t-1 cat", [], 0),
        ("ssh $(srun -N1 -n1 -w t-1 printenv VCSCHED_IP) hostname", ["t-1"], 0),
        ("for node in $(scontrol show hostnames); do ssh $node hostname & done; wait", ["t-0", "t-1"], 0),
        ('pdsh -N -w "$SLURM_NODELIST" -x t-0 echo %h', ["t-1"], 0),
        ("ssh t-1 'nohup sleep 600 >/dev/null 2>&1 & echo $! >pid'; kill $(cat pid)", [], 0),
    ],
)
def test_a_login_runs_its_command_in_that_pod(call, output, code):
    log, status = job_of("-N2", call).run()

    assert (sorted(log.splitlines()), status) == (output, code)


@pytest.mark.parametrize(
    ("call", "named"),
    [(launch("t-0,t-0.t"), "each once"), (launch("t-0,gpu17"), "only the job's nodes"), (launch("a,b"), "no node")],
)
def test_a_list_that_is_not_the_jobs_fails_it(call, named):
    log, code = job_of("-N2", f"{call}; echo ends").run()

    assert (code, named in log, "ends\n" in log) == (1, True, False), log


@pytest.mark.parametrize(
    "call", ["ssh -l t-1 archive ls t-0", "ssh 10.9.9.9", "ssh -V", "ssh -N -L 1:a:1 t-1", "pdsh -w gpu1 date"]
)
def test_other_hosts_and_tunnels_are_left_to_the_image(call, tmp_path):
    for name in ("ssh", "pdsh"):
        write(tmp_path / "bin" / name, f'#!/bin/sh\necho {name} "$@"', 0o755)

    assert lines(job_of("-N2", call, "--in-first-pod")) == [call]
