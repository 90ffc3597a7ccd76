"""A job's output is kept on its volume, by default or in --log-dir."""

import signal
import subprocess
import sys

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from vcsched.kube import keys


@pytest.fixture
def logged(tmp_path):
    return lambda script: Submitted(f"--name t --volume d:{tmp_path} --log-dir {tmp_path}/logs -", script)


@pytest.mark.parametrize(("end", "code"), [("exit 0", 0), ("exit 7", 7), ("kill -9 $$", 137)])
def test_each_run_is_appended_whole_and_keeps_its_exit_code(logged, tmp_path, end, code):
    job, output = logged(f"seq 30000; echo last >&2; {end}"), "".join(f"{n + 1}\n" for n in range(30000)) + "last\n"

    assert [job.run(1) == (output, code) for _ in range(2)] == [True, True]
    assert (tmp_path / "logs/t-1.log").read_text().count(output) == 2


@pytest.mark.parametrize("sent", [signal.SIGTERM, signal.SIGINT, signal.SIGUSR1])
def test_the_command_gets_a_signal_and_its_last_words_are_kept(logged, tmp_path, sent):
    job = logged(
        f"trap 'sleep 0.05; echo saved; exit 3' {sent.value}; echo up; for n in $(seq 999); do sleep 0.02 & wait; done"
    )
    before = signal.signal(sent, signal.SIG_DFL)  # pytest may have been started in the background
    with job.start(0) as process:
        signal.signal(sent, before)
        assert process.stdout.readline() == "up\n"
        process.send_signal(sent)

        assert (process.stdout.read(), process.wait()) == ("saved\n", 3)
    assert (tmp_path / "logs/t-0.log").read_text().endswith("up\nsaved\n")


@pytest.mark.slow
def test_a_process_that_is_left_behind_does_not_keep_the_pod_running(logged):
    assert logged("sleep 600 & exit 4").run()[1] == 4


def test_a_script_whose_name_looks_like_a_variable_runs(tmp_path):
    write("lr=0.1.sh", "#!/bin/sh\necho ran")

    assert Submitted(f"--volume d:{tmp_path} --log-dir {tmp_path} lr=0.1.sh").run() == ("ran\n", 0)


def test_a_file_that_cannot_be_written_stops_the_job_before_its_work(logged):
    write("../logs", "")

    log, code = logged("echo started").run()

    assert ("vcsched: cannot write" in log, "started" in log, code) == (True, False, 126)


@pytest.mark.parametrize("folder", ["/tmp", "logs", "/data/../x", "/database", "/data/in/logs"])
def test_a_folder_that_would_not_keep_the_output_is_refused(folder):
    assert "writable volume" in Submitted(f"--volume a:/data --volume b:/data/in:ro --log-dir {folder} true").refusal


def kept(job, rank="", tail=""):
    """Return what the pod of `vcsched logs` prints."""
    words = [sys.executable, "-m", "vcsched.runner.read_output", job.plan.as_text(), job.uid, rank, tail]
    return subprocess.run(words, capture_output=True, text=True, check=False).stdout.splitlines()


@pytest.mark.slow
@pytest.mark.parametrize("flags", ["", "--log-dir {0}/logs"])
def test_all_runs_of_all_ranks_are_kept_and_found_again(tmp_path, flags):
    job = Submitted(f"--name t --pods 2 --volume d:{tmp_path} {flags.format(tmp_path)} printenv VCSCHED_POD")
    for rank, pod in (1, "a"), (0, "b"), (1, "c"):
        job.run(rank, pod=pod)

    assert [line for line in kept(job) if "starts at" not in line] == ["0 b", "1 a", "1 c"]
    assert kept(job, "1", "1") == ["1 c"]


@pytest.mark.slow
def test_a_later_job_of_the_same_name_has_output_of_its_own(tmp_path):
    first, second = (Submitted(f"--name t --volume d:{tmp_path} echo {word}") for word in ("first", "second"))
    first.run(), second.run()

    assert (kept(first)[1:], kept(second)[1:]) == (["0 first"], ["0 second"])


@pytest.mark.slow
def test_only_the_end_of_a_long_output_is_read(tmp_path):
    job = Submitted(f"--volume d:{tmp_path} seq 400000")
    job.run()

    lines = kept(job)

    assert ("earlier lines are left out" in lines[0], lines[-1], len(lines) < 200_000) == (True, "0 400000", True)


@pytest.mark.parametrize("line", ["--volume d:{0}:ro", "--volume d:{0} --no-keep-output"])
def test_nothing_is_kept_on_a_read_only_volume_or_against_the_users_wish(tmp_path, line):
    (data := tmp_path / "data").mkdir()
    job = Submitted(f"{line.format(data)} sh -c 'echo ran'")

    assert (job.run(), list(data.iterdir())) == (("ran\n", 0), [])
    assert keys.KEPT_OUTPUT not in job.job["spec"]["template"]["metadata"]["annotations"]


@pytest.mark.slow
def test_an_empty_volume_stays_empty_for_each_job_until_that_writes_to_it(tmp_path):
    (data := tmp_path / "data").mkdir()
    subprocess.run(["git", "init", "-q", tmp_path / "source"], check=True)
    mistyped, corrected = (
        Submitted(f"--volume d:{data} git {verb} -q ../source {data}") for verb in ("clnoe", "clone")
    )

    assert (mistyped.run()[1], corrected.run()[1]) == (1, 0)
    assert "clnoe" in "".join(kept(mistyped))
    assert subprocess.check_output(["git", "status", "--short"], cwd=data, text=True) == ""
