"""The pods answer the calls of `ssh` and `pdsh` that DeepSpeed's launcher makes, here those of its version 0.20."""

import pytest

from tests.cli.container import _at_home, write  # noqa: F401
from tests.cli.slurm.steps import (
    job_of,
    lines,
    pod_names,  # noqa: F401
)

pytestmark = pytest.mark.slow
CHECK = "ssh -o PasswordAuthentication=no"


@pytest.fixture(autouse=True)
def _programs(tmp_path):
    write(tmp_path / "bin/py", '#!/bin/sh\necho "$A $PWD $4 ${SLURM_PROCID-none}"; eval "$5"', 0o755)
    write(tmp_path / "bin/pdsh", "#!/bin/sh\necho real", 0o755)


def launch(hosts, then=":"):
    return f"pdsh -S -f 1024 -w {hosts} 'export A=1; ' 'cd /;' py -u -m deepspeed.launcher.launch --node_rank=%n {then}"


def test_each_pod_starts_the_launcher_with_the_position_of_its_node():
    job = job_of("-N2", f"set -e; srun true; {CHECK} -p 22 t-1 hostname >/dev/null\n{launch('t-1.t,t-0')}")

    assert [lines(job, 0), lines(job, 1)] == [["1 / --node_rank=1 none"], ["1 / --node_rank=0 none"]]


def test_another_pod_learns_the_address_of_the_first_host():
    assert lines(job_of("-N2", "ssh t-0 hostname -I"), 1) == ["10.1.0.7"]


def test_a_failed_launcher_gives_its_exit_code():
    assert job_of("-N2", launch("t-0,t-1", "\"'exit 7'\"")).run()[1] == 7


def test_the_call_that_stops_the_launcher_waits_until_it_has_saved():
    write("../image/saves", "trap 'sleep 1; echo saved; exit' TERM; : >up; while sleep 0.1; do :; done")
    start = launch("t-0,t-1", "\"'. ./saves'\"").replace("'cd /;'", "")
    stop = "pdsh -S -w t-0,t-1 'pkill -f ' 'py\\ -u\\ -m\\ deepspeed.launcher.launc'"
    body = f"{start} &\nuntil [ -e up ]; do sleep 0.1; done; kill $!; {stop}; echo stopped"

    assert job_of("-N2", body).run()[0].splitlines()[1:] == ["saved", "stopped"]


@pytest.mark.parametrize(
    ("call", "named"),
    [
        (launch("t-0"), "each of the job's 2 nodes"),
        (launch("t-0,t-0.t"), "each of the job's 2 nodes"),
        (launch("t-0,t-1,gpu17"), "each of the job's 2 nodes"),
        ('pdsh -w "$SLURM_NODELIST" ./train', "`pdsh -w t-[0-1]` is supported only"),
        (f"{CHECK} gpu17 hostname", "`ssh gpu17` has failed"),
    ],
)
def test_any_other_call_fails_the_job(call, named):
    log, code = job_of("-N2", f"{call}; echo ends").run()

    assert (code, named in log) == (1, True), log


@pytest.mark.parametrize("call", [launch("gpu17,gpu18"), "pdsh -w 'gpu[1-2]' date", "pdsh -V"])
def test_other_hosts_are_left_to_the_image(call):
    assert lines(job_of("-N2", call)) == ["real"]


def test_a_server_that_the_script_has_started_is_used(tmp_path):
    for name in ("sshd", "ssh"):
        write(tmp_path / "bin" / name, "#!/bin/sh", 0o755)

    assert lines(job_of("-N2", launch("t-0,t-1"))) == ["real"]


def test_submit_takes_a_hostfile_and_warns_of_sharing_it():
    done = job_of("-N2", "deepspeed --hostfile=hosts a.py").done

    assert (done.exit_code, "t.sh:3: each pod reads the hostfile" in done.stderr) == (0, True)
