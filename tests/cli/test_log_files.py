"""`submit --log-dir` under the shells that images have as `sh`."""

import os
import signal

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from tests.cli.shells import SHELLS


@pytest.fixture
def logged(tmp_path):
    return lambda script: Submitted(f"--name t --volume d:{tmp_path} --log-dir {tmp_path}/logs -", script)


@SHELLS
@pytest.mark.parametrize(("end", "code"), [("exit 0", 0), ("exit 7", 7), ("kill -9 $$", 137)])
def test_each_run_is_appended_whole_and_keeps_its_exit_code(logged, tmp_path, shell, end, code):
    job, output = logged(f"seq 30000; echo last >&2; {end}"), "".join(f"{n + 1}\n" for n in range(30000)) + "last\n"

    assert [job.run(1, shell) == (output, code) for _ in range(2)] == [True, True]
    assert (tmp_path / "logs/t-1.log").read_text().count(output) == 2


@SHELLS
@pytest.mark.parametrize("sent", [signal.SIGTERM, signal.SIGINT, signal.SIGUSR1])
def test_the_command_gets_a_signal_and_its_last_words_are_kept(logged, tmp_path, shell, sent):
    job = logged(
        f"trap 'sleep 0.05; echo saved; exit 3' {sent.value}; echo up; for n in $(seq 999); do sleep 0.02 & wait; done"
    )
    before = signal.signal(sent, signal.SIG_DFL)  # pytest may have been started in the background
    with job.start(0, shell) as process:
        signal.signal(sent, before)
        assert process.stdout.readline() == "up\n"
        process.send_signal(sent)

        assert (process.stdout.read(), process.wait()) == ("saved\n", 3)
    assert (tmp_path / "logs/t-0.log").read_text().endswith("up\nsaved\n")


@pytest.mark.slow
def test_a_process_that_is_left_behind_does_not_keep_the_pod_running(logged):
    log, code = logged("sleep 600 & echo $!; exit 4").run()
    os.kill(int(log), signal.SIGKILL)

    assert code == 4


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
