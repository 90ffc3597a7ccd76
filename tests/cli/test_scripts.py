"""Local scripts and files, from the command line to what the container prints."""

import os
import random
import sys
from pathlib import Path

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from vcsched.client.submit.script import take_script

SCRIPT = '#!/bin/sh\necho "$(echo ü) $NODE_RANK" \'$$ %s\' "$@"; exit 7\n'


@pytest.mark.parametrize(
    "line", ["./t.sh", "t.sh", "-- ./t.sh", "--script t.sh", "-", "--file . t.sh", '"a/it\'s $(x)"']
)
def test_a_script_runs_with_its_arguments_and_gives_its_exit_code(line):
    write("t.sh", SCRIPT)
    write("a/it's $(x)", SCRIPT)

    assert Submitted(f"--pods 2 {line} 'a  $b' --gpus", SCRIPT).run(1) == ("ü 1 $$ %s a  $b --gpus\n", 7)


@pytest.mark.parametrize(("line", "text"), [("sh", "echo 1"), ("bash -es", "echo 1"), ("python3 -u -", "print(1)")])
def test_a_bare_interpreter_gets_standard_input(line, text):
    assert Submitted(f"-- {line}", text).run() == ("1\n", 0)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_script_from_windows_runs(encoding):
    write("t.sh", SCRIPT.replace("\n", "\r\n").encode(encoding))

    assert Submitted("t.sh").run() == ("ü 0 $$ %s\n", 7)


@pytest.mark.parametrize(("text", "left"), [(SCRIPT, ""), ("0.1\n0.2\n", "0.1\n0.2\n")])
def test_without_a_command_a_redirected_script_is_read_but_not_the_list_of_a_loop(monkeypatch, text, left):
    write("input", text)
    with Path("input").open() as file:
        monkeypatch.setattr(sys, "stdin", file)
        script, _ = take_script((), "", (), "", may_read_input=True)

        assert (script and script.text, os.read(file.fileno(), 99).decode()) == (None if left else SCRIPT, left)


@pytest.mark.parametrize("line", ["/bin/sh -c true", "./absent.sh", "python t.py", "sh -c sh"])
def test_other_commands_are_not_sent_as_scripts(line):
    write("t.py", "print(1)")
    job = Submitted(line, "echo 1")

    words = job.container["command"]
    assert (words[-len(line.split()) :], "VCSCHED_SCRIPT" in job.env) == (line.split(), False)
    assert ("add --file t.py" in job.done.stderr) == ("t.py" in line)


@pytest.mark.parametrize("line", ["solver --fast", "/app/server", "python t.py", "torchrun t.py"])
@pytest.mark.parametrize("flags", ["", "--pods 2", "--array 3", "--volume d:/d:ro"])
def test_a_plain_command_needs_no_runner_and_is_not_the_first_process(flags, line):
    job = Submitted(f"{flags} {line}")

    assert (job.container["command"], "initContainers" in job.pod) == (line.split(), False)
    assert job.pod["shareProcessNamespace"]


@pytest.mark.parametrize("tool", ["torchrun", "accelerate", "deepspeed"])
@pytest.mark.parametrize("line", [".local/bin/{1}", "--volume d:{0} .local/bin/{1}", "-e PATH={0} {1}"])
def test_a_tool_starts_from_a_folder_that_has_no_python(tmp_path, tool, line):
    folder = tmp_path / "image/.local/bin"
    write(folder / tool, "#!/bin/sh\necho $1", 0o755)

    assert Submitted(f"{line.format(folder, tool)} ran").run() == ("ran\n", 0)


def test_a_script_of_the_image_starts_with_a_path_that_has_no_shell(tmp_path):
    write("../image/a.sh", "#!/bin/sh\necho ran", 0o755)

    assert Submitted(f"-e PATH={tmp_path} ./a.sh").run() == ("ran\n", 0)


def test_a_program_of_the_image_still_runs_and_the_log_names_the_way_to_the_local_one():
    write("t.sh", "#!/bin/sh\necho local")
    write("../image/t.sh", "#!/bin/sh\necho image", 0o755)

    assert Submitted("./t.sh").run()[0].endswith("--script ./t.sh runs your local one\nimage\n")
    assert Submitted("--script ./t.sh").run() == ("local\n", 0)


def test_a_missing_interpreter_is_named():
    assert "the image has no /bin/none to run stdin" in Submitted("-", "#!/bin/none -l\ntrue").run()[0]


@pytest.mark.slow
def test_files_keep_their_paths_and_contents_and_hidden_ones_stay_at_home():
    write("src/weights", random.Random(1).randbytes(250_000))
    write(
        "src/bin/tool",
        f"#!/bin/sh\ncmp src/weights {Path.cwd()}/src/weights; env | grep FILES; find . -type f ! -path './.run*'",
        0o700,
    )
    for name in ("src/.env", "src/__pycache__/a", ".named", "../outside"):
        write(name, "")

    log, _ = Submitted("--file src --file .named --file ../outside env src/bin/tool").run()

    assert sorted(log.split()) == ["./.named", "./outside", "./src/bin/tool", "./src/weights"]


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("--file large true", "exceed 256 KiB; put large files on a PersistentVolumeClaim"),
        ("--file small --array 1000 true", "exceed 16 KiB for 1,000 pods"),
        ("--script large", "a script may have 100 KiB"),
        ("--script small", "not UTF-8 text"),
        ("--script none", "No such file"),
        ("--file small", "needs a script or a command"),
        ("--file small --file ../small true", "two files would be /vcsched/small"),
        ("-", "the script is empty"),
    ],
)
def test_what_cannot_be_sent_is_refused(line, said):
    for name, size in ("large", 400_000), ("small", 20_000), ("../small", 1):
        write(name, random.Random(1).randbytes(size))

    assert said in Submitted(line).refusal


@pytest.mark.parametrize(("array", "numbers"), [("2", [0, 1]), ("1-3%2", [1, 2, 3]), ("08-13:2,3", [8, 10, 12, 3])])
def test_each_task_of_an_array_has_its_number(array, numbers):
    job = Submitted(f"--array {array} printenv JOB_COMPLETION_INDEX SLURM_ARRAY_TASK_ID")

    assert [job.run(index)[0] for index in range(job.job["spec"]["completions"])] == [f"{n}\n{n}\n" for n in numbers]


@pytest.mark.parametrize(
    "numbers", [range(1, 3000, 2), sorted(random.Random(1).sample(range(100_000), 1500)), [9, 0, 1, 2, 4, 6, 8, 3]]
)
def test_the_tasks_of_a_long_list_start_and_their_pods_stay_small(numbers):
    write("t.sh", f"#!/bin/sh\n#SBATCH --array={','.join(map(str, numbers))}\necho $SLURM_ARRAY_TASK_ID\n" + "#" * 5000)
    job, indexes = Submitted("t.sh"), (0, 3, 5, len(numbers) - 1)

    assert [job.run(index) for index in indexes] == [(f"{numbers[index]}\n", 0) for index in indexes]
    assert (job.job["spec"]["completions"], len(str(job.pod)) < 50_000) == (len(numbers), True)


def test_a_list_that_no_pod_could_start_with_is_refused():
    listed = ",".join(map(str, random.Random(1).sample(range(10**6), 20_000)))

    assert "20,000 tasks" in Submitted(f"--array {listed} true").refusal


@pytest.mark.parametrize(
    ("name", "text", "options", "is_missing"),
    [
        ("t.sh", 'train --token "$HF_TOKEN"', "", True),
        ("t.sh", "export HF_TOKEN=${HF_TOKEN:-none}", "", True),
        ("t.sh", "srun bash -c 'echo $HF_TOKEN'", "--secret keys", True),
        ("t.sh", 'echo "run #1 $((1 << 3))"; echo $HF_TOKEN', "", True),
        ("t.sh", "read -r HF_TOKEN <f; echo $HF_TOKEN", "", False),
        ("t.py", "import os; print(os.environ['HF_TOKEN'])", "", True),
        ("t.sh", "echo $HF_TOKEN", "-e HF_TOKEN=a", False),
        ("t.sh", "HF_TOKEN=a; echo $HF_TOKEN", "", False),
        ("t.sh", "for HF_TOKEN in a b; do echo $HF_TOKEN; done", "", False),
        ("t.sh", "echo $HOME $PATH $MASTER_ADDR $NOT_SET_HERE # $HF_TOKEN", "", False),
        ("t.py", "import os; os.environ['HF_TOKEN'] = 'a'; print(os.getenv('HF_TOKEN'))", "", False),
    ],
)
def test_a_variable_that_stays_at_home_gets_a_warning_without_its_value(monkeypatch, name, text, options, is_missing):
    monkeypatch.setenv("HF_TOKEN", "hf_secret")
    monkeypatch.setenv("MASTER_ADDR", "hf_secret")
    write(name, text)
    done = Submitted(f"{options} {name}").done

    assert (done.exit_code, "hf_secret" in done.stdout + done.stderr) == (0, False)
    assert ("HF_TOKEN" in done.stderr, done.stderr.count("Warning")) == (is_missing, is_missing)


@pytest.mark.parametrize("array", ["0", "3-1", "1,1", "1-9:0", "1-999999999", "1000000", "1-", "1-3%0"])
def test_an_array_without_distinct_tasks_is_refused(array):
    assert "different tasks" in Submitted(f"--array {array} true").refusal


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("./trian.sh", "there is no local file ./trian.sh"),
        ("trian.py", "there is no local file trian.py"),
        ("--file t.sh ./trian", "there is no local file ./trian"),
        ("--file ../image ./image/run", ""),
        ("--workdir /data ./train.sh", ""),
        ("/opt/train.sh", ""),
        ("nvidia-smi", ""),
        ("--force-delete true -- nvidia-smi", "the command is `true`"),
        ("true", ""),
        ("t.sh --gpus 1", "--gpus goes to the script"),
        ("t.sh --time=1h", "--time goes to the script"),
        ("--gpus 1 t.sh --gpus 1 --epochs 2", ""),
    ],
)
def test_a_likely_slip_gets_a_warning(line, said):
    write("t.sh", SCRIPT)
    write("../image/run", SCRIPT)
    warnings = Submitted(line).done.stderr

    assert said in warnings if said else not warnings


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("python3 src/a.py", "your local src/a.py is not sent; if the image lacks it, add --file src/a.py"),
        ("--file conf python3 src/a.py", "your local src/a.py is not sent; add --file src/a.py"),
        ("--file . python3 src/.b.py", "your local src/.b.py is not sent"),
        ("python3 ../out/c.py", "add --file ../out/c.py, and write /vcsched/c.py"),
        ("--file src --workdir /data python3 ./src/a.py", "write /vcsched/src/a.py"),
        ("--file conf --workdir /data python3 a --with=conf", "write /vcsched/conf"),
        ("--file ../out --workdir /data python3 out/c.py", "write /vcsched/out/c.py"),
        ("--file ../out python3 ../out/c.py", "write /vcsched/out/c.py"),
        ("--file src python3 src/a.py conf", ""),
        ("--file src --workdir /vcsched/ python3 src/a.py", ""),
        ("--file src --workdir /data python3 /vcsched/src/a.py src .", ""),
        ("--workdir /data python3 src/a.py", ""),
    ],
)
def test_a_command_and_a_script_get_the_same_warning_of_a_file_that_they_would_not_find(line, said):
    for name in ("src/a.py", "src/.b.py", "conf", "../out/c.py"):
        write(name, "print(1)")
    options, _, words = line.partition("python3")
    write("t.sh", f"#!/bin/sh\n# src/a.py\ncd $SLURM_SUBMIT_DIR\npython3{words}\ncd /vcsched; python3 src/a.py")

    for each in (line, f"{options} -e SLURM_SUBMIT_DIR=. t.sh", f"{options} sh -c 'python3{words}'"):
        warnings = Submitted(each).done.stderr
        assert (said in warnings, warnings.count("Warning")) == (True, bool(said)), each


@pytest.mark.parametrize(
    ("options", "said"),
    [
        ("--file {here}/src/a.py", "is a path on this computer; for the one that is sent, write /vcsched/src/a.py"),
        ("--file src", "write /vcsched/src/a.py"),
        ("", "add --file {here}/src/a.py, and write /vcsched/src/a.py"),
        ("--volume home:{here}", ""),
    ],
)
def test_the_absolute_path_of_a_local_script_gets_a_warning_unless_a_volume_has_that_path(options, said):
    write("src/a.py", "print(1)")

    warnings = Submitted(f"{options} python3 {{here}}/src/a.py".format(here=os.getcwd())).done.stderr

    assert (said.format(here=os.getcwd()) in warnings, warnings.count("Warning")) == (True, bool(said))


def test_the_path_that_the_warning_gives_finds_the_file_from_another_directory(tmp_path):
    write("src/a.py", "print(1)")
    line = f"--file src --workdir {tmp_path} python3"

    path = Submitted(f"{line} src/a.py").done.stderr.split()[-1]

    assert Submitted(f"{line} {path}").run() == ("1\n", 0)


def test_a_dry_run_of_a_script_fits_two_screens_and_shows_the_script_as_it_is():
    write("t.sh", "#!/bin/bash\n#SBATCH -N2 --gres=gpu:8 -t 60 --signal=B:USR1\nsrun python train.py --out $OUT\n")

    printed = Submitted("--volume d:/data --workdir /data t.sh").done.stdout

    assert (len(printed.splitlines()) <= 100, "  srun python train.py --out $OUT\n" in printed) == (True, True)


@pytest.mark.parametrize(("value", "warns"), [("/x:$PATH", True), ("/x:${PATH}", True), ("/x:$PATHS", False)])
def test_a_variable_that_seems_to_extend_the_image_s_gets_a_warning(value, warns):
    assert ("Warning: $PATH" in Submitted(f"-e 'PATH={value}' true").done.stderr) == warns
