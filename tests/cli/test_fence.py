"""Two pods of one rank run at once, as after a force deletion, and the older one overwrites nothing."""

# ruff: noqa: F811

import os
import re
import signal
import sys
import time
from contextlib import contextmanager

import psutil
import pytest

from tests.cli.container import SETTINGS, Submitted, _at_home, skip_time, write  # noqa: F401
from tests.cli.writers import (
    KILLED,
    data,  # noqa: F401
    records,
    running,
    stopped,
)
from vcsched.kube import keys


def job_of(data, line="./saves.py"):
    return Submitted(f"--name t --volume d:{data} {line} {data}")


def until(condition):
    give_up = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < give_up
        time.sleep(0.01)


@pytest.mark.slow
@pytest.mark.parametrize("line", ["./saves.py", "python3 saves.py", "sh -c 'python3 saves.py $0; echo next'"])
def test_a_replaced_pod_is_killed_and_saves_nothing(data, line):
    job = job_of(data, line)

    with running(job, "old") as (old, _), running(job, "new") as (new, _):
        assert old.wait() == KILLED
        assert not (data / "checkpoint").exists()
        assert stopped(new) == 143

    assert (data / "checkpoint").read_text() == "new"


@pytest.mark.slow
def test_sigterm_does_not_reach_a_replaced_pod_that_has_not_noticed_yet(data, monkeypatch):
    monkeypatch.setitem(SETTINGS, "fence.POLL_S", 50)
    job = job_of(data)

    with running(job, "old") as (old, _):
        with running(job, "new") as (new, _):
            stopped(new)
        assert stopped(old) == KILLED

    assert (data / "checkpoint").read_text() == "new"


@contextmanager
def cut_off(record, then):
    """Reads of the record hang, as on a hard NFS mount, and afterwards give the text `then`."""
    fifo, text = record.with_name("fifo"), record.with_name("text")
    os.mkfifo(fifo)
    end = os.open(fifo, os.O_RDWR)
    fifo.replace(record)
    yield
    text.write_text(then)
    text.replace(record)
    os.close(end)  # the read that has hung fails


@pytest.mark.slow
def test_a_program_is_paused_while_its_volume_hangs_and_goes_on_afterwards(data, monkeypatch):
    monkeypatch.setitem(SETTINGS, "fence.HANG_S", 0.1)

    with running(job_of(data), "only") as (container, program):
        with cut_off(*records(data), then="only\n"):
            until(lambda: program.status() == psutil.STATUS_STOPPED)
        (data / "done").touch()

        assert container.wait() == 0


@pytest.mark.slow
def test_a_paused_program_that_was_replaced_meanwhile_never_runs_again(data, monkeypatch):
    monkeypatch.setitem(SETTINGS, "fence.HANG_S", 0.1)

    with running(job_of(data), "old") as (old, program):
        with cut_off(*records(data), then="new\n"):
            until(lambda: program.status() == psutil.STATUS_STOPPED)
            program.terminate()  # it would save as soon as it ran

        assert old.wait() == KILLED
    assert not (data / "checkpoint").exists()


@pytest.mark.slow
def test_a_job_that_is_submitted_again_stops_the_pod_of_the_cancelled_one(data):
    with running(job_of(data), "old") as (old, _), running(job_of(data), "new") as (new, _):
        assert stopped(new) == 143
        assert stopped(old) == KILLED  # its node has returned

    assert (data / "checkpoint").read_text() == "new"


@pytest.mark.slow
@pytest.mark.parametrize("again", ["{d} {e} --log-dir {other}", "{d} {e} --workdir {other}", "{e} {d}"])
def test_it_does_so_too_if_its_own_record_is_on_another_of_the_volumes(data, tmp_path, again):
    (other := tmp_path / "other").mkdir()

    def job(flags):
        flags = flags.format(d=f"--volume d:{data}", e=f"--volume e:{other}", other=other)
        return Submitted(f"--name t {flags} python3 {os.path.abspath('saves.py')} {data}")

    with running(job("{d} {e}"), "old") as (old, _), running(job(again), "new") as (new, _):
        assert (old.wait(), stopped(new)) == (KILLED, 143)

    assert (data / "checkpoint").read_text() == "new"
    assert [record.read_text() for record in records(data)] == ["new ended\n"]


@pytest.mark.slow
def test_a_volume_that_is_mounted_twice_has_one_record(data, tmp_path):
    (tmp_path / "link").symlink_to(data)
    job = job_of(data, f"--volume d:{tmp_path}/link ./saves.py")

    with running(job, "old"), running(job, "new"):
        assert [record.read_text() for record in records(data)] == ["new\n"]


@pytest.mark.slow
@pytest.mark.parametrize("difference", ["--name u", "--namespace other"])
def test_other_ranks_other_jobs_and_a_deleted_record_stop_nothing(data, difference):
    job, other = job_of(data, "--pods 2 ./saves.py"), job_of(data, f"{difference} ./saves.py")

    with running(job, "a") as (first, _), running(job, "b", index=1) as (second, _), running(other, "c") as (third, _):
        records(data)[0].unlink()
        assert [stopped(each) for each in (first, second, third)] == [143] * 3

    assert records(data) == []


@pytest.mark.slow
@pytest.mark.parametrize("code", [0, 7])
def test_a_pod_that_ends_leaves_nothing_on_the_volume_and_its_successor_starts_at_once(data, monkeypatch, code):
    monkeypatch.setitem(SETTINGS, "fence.WAIT_S", 3600)
    job = job_of(data, f"sh -c 'echo ran; exit {code}'")

    assert [job.run(pod=pod) for pod in "ab"] == [("ran\n", code)] * 2
    assert records(data) == []


@pytest.mark.slow
def test_a_successor_waits_for_a_pod_that_has_not_ended_and_can_be_stopped_meanwhile(data, monkeypatch):
    monkeypatch.setitem(SETTINGS, "fence.WAIT_S", 3600)
    job = job_of(data)

    with running(job, "old") as (old, _), job.start(pod="new") as new:
        assert old.wait() == KILLED
        assert "waits" in new.stdout.readline()
        assert stopped(new) == 143
        assert "up " not in new.stdout.read()


@pytest.mark.slow
def test_only_the_first_successor_of_a_lost_pod_waits(data):
    job = job_of(data)
    with running(job, "lost"):
        pass
    (data / "done").touch()

    assert ["lost" in job.run(pod="second")[0], "second" in job.run(pod="third")[0]] == [True, False]


@pytest.mark.slow
def test_each_part_of_the_kept_output_follows_the_name_of_its_pod(data):
    job = job_of(data, f"--log-dir {data}/logs ./saves.py")

    with running(job, "old") as (old, first), running(job, "new") as (new, second):
        assert (old.wait(), stopped(new)) == (KILLED, 143)

    words = [
        line.split()[1]
        for line in (data / "logs/t-0.log").read_text().splitlines()
        if not line.startswith("vcsched: pod ")
    ]
    assert words == ["old", str(first.pid), "new", str(second.pid)]


def test_the_record_may_lie_in_any_writable_folder_on_the_way_to_a_path_that_the_job_names():
    volumes = "--volume sets:/sets --volume home:/home --volume ro:/home/ro:ro --workdir /home/users/ann"
    job = Submitted(f"{volumes} -e OUT=/sets/out python train.py --from=/home/ro/a --to /homework/b")

    folders = "/home /home/users /home/users/ann /sets /sets/out"
    assert job.plan.folders == folders.split()


@pytest.mark.slow
@pytest.mark.parametrize("own", ["ada", "users/ada"])
def test_the_fence_finds_the_user_s_folder_on_a_volume_that_belongs_to_root(data, tmp_path, own):
    job = job_of(data)
    write(data / own / "input", "")
    (data / "a-link").symlink_to(tmp_path)
    for folder in data, data / "a-colleague", data / "users":
        (folder / ".vcsched-fence-default.t-0").mkdir(parents=True)  # not even root can write the record there

    with running(job, "old") as (old, _), running(job, "new"):
        assert old.wait() == KILLED

    assert (data / own / ".vcsched-fence-default.t-0").read_text() == "new\n"


@pytest.mark.slow
def test_a_job_that_can_write_no_record_runs_and_says_so(data):
    log, code = job_of(data / "missing", "sh -c 'echo ran'").run()

    assert (code, log.splitlines()[1:]) == (0, ["ran"])
    assert "no fence" in log


@pytest.mark.slow
@pytest.mark.parametrize("line", ["python3 -c", "bash -c 'python3 -c \"$0\" $1'", "torchrun -c"])
def test_a_fenced_command_keeps_variables_whose_names_sh_would_drop(data, tmp_path, line):
    (tmp_path / "torchrun").symlink_to(sys.executable)
    program = "import os, sys; print(os.environ['api-key'], sum('fence' in name for name in os.listdir(sys.argv[1])))"

    job = job_of(data, f'-e PATH={tmp_path}:{os.environ["PATH"]} -e api-key=k {line} "{program}"')

    assert job.run() == ("k 1\n", 0)


@pytest.mark.parametrize(
    ("line", "is_replaced", "is_fenced", "is_warned"),
    [
        ("solver", False, False, False),
        ("--secret s3 python train.py --out s3://bucket/last.pt", False, False, False),
        ("--volume d:/d:ro python train.py", False, False, False),
        ("--force-delete solver", True, False, False),
        ("--volume d:/d torchrun train.py", True, True, False),
        ("--volume d:/d /opt/venv/bin/python3.12 train.py", True, True, False),
        ("--volume d:/d /opt/conda/bin/torchrun train.py", True, True, False),
        ("--volume d:/d /usr/local/bin/torchrun train.py", True, True, False),
        ("--volume d:/d /app/train.sh", True, True, False),
        ("--volume d:/d --log-dir /d/logs solver", True, True, False),
        ("--volume d:/d --force-delete python train.py", True, True, False),
        ("--volume d:/d solver", True, True, False),
        ("--volume d:/d", False, False, True),
        ("--volume d:/d --force-delete", True, False, True),
        ("--volume d:/d --no-force-delete python train.py", False, False, False),
    ],
)
def test_a_pod_is_replaced_only_if_it_is_fenced_or_the_user_asks_for_it(line, is_replaced, is_fenced, is_warned):
    job = Submitted(line)
    said = job.job["spec"]["template"]["metadata"]["annotations"][keys.SAFE_TO_FORCE_DELETE]
    tolerated = [each.get("tolerationSeconds") for each in job.pod.get("tolerations", ())]
    words = job.container.get("command", [])

    assert (said, tolerated) == (("true", [60]) if is_replaced else ("false", []))
    assert bool(job.plan and job.plan.has_fence) == is_fenced
    own = words[bool(job.plan) :]
    assert own == re.sub(r"--(volume|secret|log-dir) \S+|--(no-)?force-delete", "", line).split()
    assert ("Warning" in job.done.stderr, "fence" in job.done.stderr) == (is_warned, is_warned)


def test_both_options_together_are_refused():
    assert "--force-delete" in Submitted("--force-delete --no-force-delete solver").refusal


@pytest.mark.slow
def test_a_pod_that_is_replaced_while_it_waits_never_starts_its_program(data, monkeypatch):
    (record := data / ".vcsched-fence-default.t-0").write_text("lost\n")
    job = job_of(data)
    monkeypatch.setitem(SETTINGS, "fence.WAIT_S", 3600)

    with job.start(pod="second") as second:
        assert "waits" in second.stdout.readline()
        record.write_text("third\n")
        skip_time(second, 3600)

        assert ("up " in second.stdout.read(), second.wait()) == (False, KILLED)
    assert record.read_text() == "third\n"


@pytest.mark.slow
def test_a_program_has_its_fence_in_an_image_without_a_shell(data, tmp_path):
    job = job_of(data, f"-e PATH={tmp_path} {sys.executable} saves.py")

    with running(job, "old") as (old, _), running(job, "new"):
        assert old.wait() == KILLED


@pytest.mark.slow
@pytest.mark.parametrize("first_to_notice", ["old", "new"])
def test_on_a_volume_that_was_empty_the_older_pod_is_killed_once_something_is_written(data, first_to_notice):
    (data / "input").unlink()
    job = job_of(data)

    with running(job, "old") as (old, _), running(job, "new") as (new, _):
        assert list(data.iterdir()) == []
        (late := new if first_to_notice == "old" else old).send_signal(signal.SIGSTOP)
        (data / "result").touch()
        until(lambda: any(each.read_text() for each in records(data)))
        late.send_signal(signal.SIGCONT)

        assert (old.wait(), stopped(new)) == (KILLED, 143)
    assert (data / "checkpoint").read_text() == "new"


@pytest.mark.slow
@pytest.mark.parametrize("creates", [True, False])
def test_on_a_volume_that_overwrites_no_file_the_fence_works_or_says_that_it_does_not(data, creates):
    """Read-only records stand in for a mounted bucket. Root must drop a capability, or it could still write them."""
    wrapper = "setpriv --bounding-set=-dac_override --inh-caps=-dac_override" * (os.getuid() == 0)
    (data / "dataset").mkdir()
    job = job_of(data)

    with running(job, "old", wrapper) as (old, _):
        (record,) = records(data)
        record.chmod(0o444)
        data.chmod(0o755 if creates else 0o555)
        with job.start(wrapper=wrapper, pod="new") as new:
            first_line = new.stdout.readline()
            end_of_old = stopped(old)
            stopped(new)

    assert (end_of_old == KILLED, "cannot stop pod old" in first_line) == (creates, not creates)


def test_a_successor_s_part_of_the_log_begins_after_the_old_pod_s_last_line(data, monkeypatch):
    monkeypatch.setitem(SETTINGS, "fence.WAIT_S", 10**6)
    job = Submitted(f"--name t --volume d:{data} --log-dir {data} ./saves.py {data}")

    with running(job, "old") as (old, _), job.start(pod="new") as new:
        assert (old.wait(), "has not recorded its end" in new.stdout.readline()) == (KILLED, True)
        stopped(new)

    assert re.findall(r"(\w+) starts at", (data / "t-0.log").read_text()) == ["old"]
