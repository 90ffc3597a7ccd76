"""A script with `#SBATCH` lines gives the job that the equivalent options give."""

import re
from pathlib import Path

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from vcsched.client.submit import gpu_types
from vcsched.kube import keys
from vcsched.kube.workloads.outline import at


@pytest.fixture(autouse=True)
def _gpu_types(monkeypatch):
    types = "", "NVIDIA-A10", "NVIDIA-A100-SXM4-80GB", "NVIDIA-H100-PCIe", "NVIDIA-H100-NVL", "Quadro-RTX-8000"
    monkeypatch.setattr(gpu_types, "ask", lambda *_: {"groups": [{"gpuType": each} for each in types]})


def submitted(directives, options="", body="true"):
    write("t.sh", "#!/bin/sh\n\n" + "".join(f"#SBATCH {each}\n" for each in directives.split("; ")) + body)
    return Submitted(f"{options} t.sh")


@pytest.mark.parametrize(
    ("directives", "options", "same"),
    [
        ("-N2 -c 4 # that's all; --ntasks-per-node=2; --mem-per-cpu=600mb", "", "--pods 2 --cpu 8 --memory 4800Mi"),
        ("-n 8; --tasks-per-node 4; --gpus-per-task=1; --mem-per-gpu=2G", "", "--pods 2 --cpu 4 --gpus 4 --memory 8Gi"),
        ("--nodes=2-4; -G a10:4; --cpus-per-gpu=3", "", "--pods 2 --gpus 2 --cpu 6 --gpu-type NVIDIA-A10"),
        ("--gres=tmp:1G,gpu:a100_80gb", "", "--gpus 1 --gpu-type NVIDIA-A100-SXM4-80GB"),
        ("--gres=gpu:rtx8000:1", "", "--gpus 1 --gpu-type Quadro-RTX-8000"),
        ("--gres gpu; --mem=1000; -t 90; --part=GPU_long,b", "", "--gpus 1 --memory 1000Mi --time 90m -q gpu-long"),
        ("-t 5; -t 1:30; -a 5\n##SBATCH -N 9", "", "--time 90s --array 5-5"),
        ("--time=2-12; --array=1-9:2%3", "", "--time 60h --array 1-9:2%3"),
        ("--array=[1-1000]%20", "", "--array 1-1000%20"),
        ("-a [1,4-6%2]", "", "--array 1,4-6%2"),
        ("-a [5]", "", "--array 5-5"),
        ("--time=0; --mem=0\ndate; -N 2", "", ""),
        ("-N 4; --gres=gpu:k80:2; -t soon; -p a", "--pods 1 --gpus 0 --time 1h -q b", "--time 1h -q b"),
        ("-d afterok:a:job/b,afterany:c", "", "--after a --after job.batch/b,any:c"),
        ("-d singleton", "--after a", "--after a"),
        ("-c 8; --mem-per-cpu=1G", "--cpu 2", "--cpu 2 --memory 2Gi"),
        ("-C a100; -G 1", "", "--gpus 1 --gpu-type a100"),
        ("-C 'gpu&v100|a10'; -G 1", "", "--gpus 1 --gpu-type NVIDIA-A10"),
        ("-C ib; -G 1", "--selector fabric=ib", "--gpus 1 --selector fabric=ib"),
        ("-C ib; --hold; -w n1", "--skip-directive constraint,hold --skip-directive=-w", ""),
        ("--export=ALL,A=b", "", "-e A=b"),
        ("--exclusive -q high -A lab; --hint nomultithread --mail-type=END --requeue --begin=now", "", ""),
        ("--chdir=/data", "--volume d:/data --workdir /a", "--volume d:/data --workdir /a"),
        ("--gres=gpu:a100:1", "", "--gpus 1 --gpu-type a100"),
        ("--gpus=8 --gpus-per-task=1", "", "--gpus 8 --cpu 8"),
        ("--gpus=16 --gpus-per-node=a10:8", "", "--pods 2 --gpus 8 --gpu-type NVIDIA-A10"),
        ("-n 16 --gpus-per-task=1 --gpus-per-node=8", "", "--pods 2 --gpus 8 --cpu 8"),
        ("-N 2 --gpus=16 --gpus-per-node=4", "", "--pods 2 --gpus 8"),
        ("--gpus=16 --gpus-per-task=1", "--pods 2", "--pods 2 --gpus 8 --cpu 8"),
        ("--gres=gpu:a:1,gpu:b:1", "--gpus 2", "--gpus 2"),
        ("-t 5; --signal=B:SIGUSR1@90", "", "--time 5m --signal 10@90"),
    ],
)
def test_directives_set_what_the_options_leave_open(directives, options, same):
    jobs = submitted(directives, f"--name t {options}"), Submitted(f"--name t --retries 0 {same} -", "true")
    for job in jobs:
        own = {name: value for name, value in job.env.items() if not re.match("VCSCHED|PET|MASTER|NODE_RANK", name)}
        job.container.update(
            env=own, volumeMounts=[each for each in job.container["volumeMounts"] if "subPath" not in each]
        )
        job.job["spec"]["template"]["metadata"]["annotations"].pop(keys.MAX_RUNS, None)
        del job.job["spec"]["podFailurePolicy"]["rules"][0]
    assert bool(jobs[0].pod.pop("dnsConfig", None)) == ("--pods 2" in same)

    assert jobs[0].job == jobs[1].job


def test_the_tasks_of_an_array_have_their_variables_and_their_own_files(tmp_path):
    body = "echo $SLURM_JOB_NAME $SLURM_CPUS_PER_TASK $SLURM_ARRAY_TASK_ID $((SLURM_JOB_ID - SLURM_ARRAY_JOB_ID))"
    job = submitted("-J 'My $run' -c2 -a 4,7 -o out/%x-%a.txt", f"--volume d:{tmp_path} --workdir {tmp_path}", body)

    assert [job.run(0), job.run(1)] == [("My $run 2 4 0\n", 0), ("My $run 2 7 1\n", 0)]
    assert (tmp_path / "out/My $run-7.txt").read_text() == "My $run 2 7 1\n"
    assert (job.job["metadata"]["name"][:7], "Warning" in job.done.stderr) == ("my-run-", False)


def test_numbers_in_the_name_of_the_output_are_padded(tmp_path):
    job = submitted(
        "-J a -a 8-9 -o out/%3x-%12A-%3a-%02a-%a-%%3a",
        f"--volume d:{tmp_path} --workdir {tmp_path}",
        "echo $SLURM_ARRAY_JOB_ID",
    )

    number = job.run(1)[0].strip()

    assert [each.name for each in (tmp_path / "out").iterdir()] == [f"a-00{number}-009-09-9-%3a"]


@pytest.mark.parametrize("tasks", ["0-3", "5-10", "1,4-8:2"])
def test_a_session_in_a_task_has_the_numbers_of_its_script(tasks):
    body = "echo $SLURM_ARRAY_TASK_ID $JOB_COMPLETION_INDEX $SLURM_JOB_ID $SLURM_JOBID"
    job = submitted(f"-a {tasks}", body=body)
    of_script = job.run(2)

    job.container["command"] = ["/vcsched/.runner/enter", "sh", "-c", body]

    assert job.run(2, in_last_pod=True) == of_script


@pytest.mark.parametrize(
    ("directive", "said"),
    [
        ("--dependency=afterok:1", "have no numbers"),
        ("--depend singleton", "only afterok:JOB"),
        ("-dafterany:1", "have no numbers"),
        ("-d afterok:a?afterok:b", "only afterok:JOB"),
        ("-d afterok:$JOB", "names no job"),
        ("--constraint=infiniband", "--skip-directive constraint"),
        ("-G 1 -C h100", "--gpu-type or --selector"),
        ("--hold", "--skip-directive hold"),
        ("--begin=tomorrow", "when it is due"),
        ("-w gpu17", "--selector"),
        ("--container-image=a", "give --image"),
        ("--export=HF_TOKEN", "give -e HF_TOKEN="),
        ("--frobnicate", "cannot be carried out"),
        ("hetjob", "write a vcjob"),
        ("--mem=XXgb", "is no size"),
        ("--time", "has no value"),
        ("-c $N", "no number"),
        ("--signal=USR3@9", "is no signal"),
        ("-N 2 -G 3", "cannot be divided"),
        ("--gpus=h100:1", "did you mean NVIDIA-H100-NVL or NVIDIA-H100-PCIe?"),
        ("-J 'a", "a quote is not closed"),
        ("\N{EN DASH}ntasks=1", "is no option"),
    ],
)
def test_a_directive_that_cannot_be_followed_is_refused(directive, said):
    refusal = submitted(directive, "--force").refusal

    assert (refusal.startswith("Error: t.sh:3: #SBATCH"), said in refusal) == (True, True), refusal


def test_the_advice_for_an_array_of_several_nodes_can_be_followed():
    assert "t.sh:3: #SBATCH -N: each task of an array is one pod" in submitted("--array=1-3 -N 2").refusal
    assert submitted("--array=1-3 -N 2", "--pods 1").job["spec"]["completions"] == 3


@pytest.mark.parametrize("line", ["bash t.sh", "/bin/sh -eu ./t.sh", "--workdir / bash /vcsched/t.sh"])
def test_a_sent_script_that_a_shell_runs_has_its_directives_read(line):
    write("t.sh", '#!/bin/none\n#SBATCH -J kit -c 3\necho "$SLURM_JOB_NAME" "$@"')
    job = Submitted(f"--file t.sh {line} 'a  $b'")

    assert (job.run(), job.container["resources"]["requests"], job.done.stderr) == (
        ("kit a  $b\n", 0),
        {"cpu": "3"},
        "",
    )


@pytest.mark.parametrize("line", ["bash t.sh", "--file t.sh env A=1 bash t.sh", "--file . --workdir /data bash t.sh"])
def test_directives_that_are_not_read_get_a_warning_with_the_way_that_reads_them(line):
    write("t.sh", "#SBATCH -c 3\ntrue")

    said = Submitted(line).done.stderr

    assert said == "Warning: the #SBATCH lines of t.sh are not read; to send and run it, write ./t.sh as the command\n"
    assert Submitted("./t.sh").container["resources"]["requests"] == {"cpu": "3"}


@pytest.mark.parametrize("flags", ["h100", "v100", "NVIDIA-A100 --force"])
def test_a_gpu_type_stays_as_written_if_no_single_one_matches_or_its_nodes_may_come_later(flags):
    assert Submitted(f"--gpus 1 --gpu-type {flags}").pod["nodeSelector"] == {keys.GPU_PRODUCT: flags.split()[0]}


@pytest.mark.parametrize(
    ("theirs", "ours"),
    [
        ("-p gpu", "--queue"),
        ("--partition=gpu", "--queue"),
        ("--dependency=afterok:a", "--after"),
        ("-N2", "--pods"),
        ("--nodes 2", "--pods"),
        ("--gres=gpu:1", "--gpus"),
        ("--mem 1G", "--memory"),
        ("-J a", "--name"),
        ("--ntasks-per-node=2", "--directive ntasks-per-node="),
        ("--job-name a", "--name"),
    ],
)
def test_an_option_of_sbatch_is_refused_with_the_name_of_ours(theirs, ours):
    assert f"is an option of Slurm; give {ours}" in Submitted(f"{theirs} true").refusal


def test_a_directive_on_the_command_line_overrides_the_script_s():
    job = submitted("-N2 --ntasks-per-node=8", "--directive ntasks-per-node=2", "srun printenv SLURM_NTASKS")

    assert job.run() == ("4\n" * 4, 0)
    assert "--directive --nodelist" in submitted("-N2", "--directive nodelist=a").refusal


def test_a_script_is_told_the_cpus_that_override_its_own():
    show = "printenv SLURM_CPUS_PER_TASK SLURM_CPUS_ON_NODE"

    assert submitted("-n2 -c32", "--cpu 4", f"{show}; srun -n1 {show}").run() == ("2\n4\n2\n4\n", 0)


def test_only_what_the_user_can_act_on_gets_a_warning_with_its_line():
    directives = "--exclusive -q high; --mail-type=ALL; -o %j.out; --gres=tmp:1; -D /home/me"

    said = submitted(directives, "--volume d:/data", "module load x\n#SBATCH -c 2\n#SBATCH -c 3").done.stderr

    assert sorted(re.findall(r"Warning: t.sh:(\d+)", said)) == ["5", "6", "7", "9"]
    assert len(said.splitlines()) == 4


@pytest.mark.parametrize(("folder", "flags"), [("{0}/run", ""), ("run", "--workdir {0}")])
def test_the_script_starts_in_the_folder_of_chdir_where_its_output_goes(tmp_path, folder, flags):
    (tmp_path / "run").mkdir()
    job = submitted(f"-D {folder.format(tmp_path)} -o o -e e", flags.format(tmp_path), "pwd; echo oops >&2")

    assert job.run()[1] == 0
    assert [(tmp_path / "run" / name).read_text() for name in "oe"] == [f"{tmp_path}/run\n", "oops\n"]


def test_a_folder_of_chdir_that_is_missing_fails_the_job_before_its_script():
    log, code = submitted("-D /nonexistent", body="echo started").run()

    assert (code, "--chdir" in log, "started" in log) == (126, True, False)


@pytest.mark.parametrize(
    ("mode", "restarts", "lines"), [("append", "0", 2), ("truncate", "0", 1), ("truncate", "1", 2)]
)
def test_an_output_file_is_emptied_only_on_request_and_never_by_a_restart(mode, restarts, lines):
    write("../image/o", "earlier\n")

    submitted(f"-o o --open-mode={mode}", body="echo now").run(annotations={keys.RESTARTS: restarts})

    assert len(Path("../image/o").read_text().splitlines()) == lines


def test_excluded_nodes_are_avoided():
    (term,) = at(submitted("-x gpu[01-02]").pod, "affinity.nodeAffinity").popitem()[1]["nodeSelectorTerms"]

    assert [(each["operator"], each["values"]) for each in term["matchExpressions"]] == [("NotIn", ["gpu01", "gpu02"])]
