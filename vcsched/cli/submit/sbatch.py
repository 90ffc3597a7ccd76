"""Translates `#SBATCH` directives into the options of `submit`.

Each Slurm node becomes a pod, which requests the resources of all Slurm tasks on that node.
"""

import math
import posixpath
import re
import secrets
from collections.abc import Callable
from pathlib import PurePosixPath

import click
from click.core import ParameterSource

from vcsched.cli.client.asking import WrongUseError
from vcsched.cli.logs.progress import say
from vcsched.cli.submit import calls, directives, files, launcher, loops, options, ports, stamps, steps
from vcsched.cli.submit.allocation import Counts
from vcsched.cli.submit.directives import Directive
from vcsched.cli.submit.mpi import mpi_variables
from vcsched.cli.text.gpu_types import type_advice
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj
from vcsched.model.amounts.quantity import exact

_GPU_DIRECTIVES = ("gpus", "gpus-per-node", "gpus-per-task", "gres")
_TASK_DIRECTIVES = ("ntasks", "ntasks-per-node", "ntasks-per-gpu")
_MOST_LISTED_GPUS = 1024
_LONG_LIST = re.compile(r"^(#SBATCH.*?[ =\[])[-0-9,:]{200,}", re.MULTILINE)


def apply_directives(wanted: Obj) -> None:
    """Take options of `submit` from the script's `#SBATCH` lines, unless the command line gives them.

    The options are stored in `wanted`. Raises `WrongUseError`.
    """
    if (script := wanted["script"]) is None:
        return
    found, warnings = directives.read(script)
    if found:  # each pod stores the script, and has an array's list in a variable already
        wanted["script"] = script._replace(word="", text=_LONG_LIST.sub(r"\1...", script.text))
        wanted["retries"] = wanted["retries"] or 0  # Slurm does not repeat a script that fails
    tasks, variables = wanted["pods"], set[str]()
    if found or (script.is_shell and any(calls.names(script, each) for each in ("srun", "scontrol"))):
        _Translation(found, wanted, warnings).run()
        warnings += _check_steps(wanted)
        tasks = wanted["layout"].tasks
        variables |= steps.NODE_VARIABLES | (steps.TASK_VARIABLES if wanted["layout"].calls_srun else set())
    variables.update(wanted["env"], [launcher.TASK_ID] if wanted["array"] else [])
    warnings += directives.missing(script, variables, wanted["pods"], tasks)
    for warning in warnings:
        say(f"Warning: {warning}")


def _check_steps(wanted: Obj) -> list[str]:
    """Adapt a Slurm script to being run by every pod instead of on one node, and return warnings for the user.

    Random ports and timestamps are replaced by fixed ones, so that all pods agree. The calls of `srun` and `scontrol`
    are checked. Raises `WrongUseError` if the script is certain to fail.
    """
    script, layout, warnings = wanted["script"], wanted["layout"], list[str]()
    if wanted["pods"] > 1 and script.is_shell and layout.calls_srun:
        wanted["script"], warnings = ports.with_fixed_ports(script)
    if wanted["pods"] > 1 and script.is_shell:
        wanted["script"], unfixed = stamps.with_fixed_stamps(wanted["script"])
        warnings += [*ports.address_warnings(script, wanted["name"]), *unfixed]
    for flaw, may_be_avoided in calls.unsupported(script, wanted["pods"], layout.tasks):
        if not (may_be_avoided or wanted["force"]):
            raise WrongUseError(printable(f"{flaw} (--force submits it anyway)"))
        warnings.append(f"{flaw} (the job fails if it gets there)")
    wanted["script"] = loops.with_marks(wanted["script"], calls.launches(wanted["script"], wanted["pods"]))
    return warnings


class _Translation:
    """The translation of one script's `#SBATCH` directives into options of `submit`.

    A directive is parsed only if the command line does not give the matching option. So an option can also override a
    directive that cannot be parsed.
    """

    def __init__(self, found: dict[str, Directive], wanted: Obj, warnings: list[str]) -> None:
        self._found, self._wanted, self._warn = found, wanted, warnings.append
        self._ctx = click.get_current_context()
        self._id = str(secrets.choice(range(10**7, 10**8)))  # scripts compute ports and seeds from it
        self._title = wanted["name"] or self._value("job-name") or posixpath.basename(wanted["script"].path)
        self._counts = self._read_counts()
        self._only_task: int | None = None  # of an array that runs as a gang

    def run(self) -> None:
        """Set the options from the directives.

        The order matters, because later options are computed from earlier ones.
        """
        wanted = self._wanted
        self._set("name", lambda name: options.name_after(self._value(name)), "job-name")  # Slurm's names may repeat
        self._set("queue", self._queue, "partition")
        self._set("after", self._after, "dependency")
        self._set("time_s", self._time, "time")
        self._set("signal", self._value, "signal")
        self._set("array", self._array, "array")
        self._set("pods", self._pods, "nodes", "ntasks", "gpus")
        if wanted["pods"] > 1 and wanted["array"] and len(wanted["array"].numbers) == 1:
            self._only_task, wanted["array"] = wanted["array"].numbers[0], None
        self._set("gpus", self._gpus, *_GPU_DIRECTIVES, "ntasks-per-gpu")
        self._warn_of_no_gpus()
        if wanted["pods"] == 1 and not wanted["array"] and self._is_open("pods") and self._is_open("gpus"):
            wanted["totals"] = self._counts if self._counts.most_nodes != 1 else None  # for `checks.with_remedy`
        if wanted["gpus"] and self._is_open("gpu_type"):
            self._set("gpu_type", self._gpu_type, *(each for each in _GPU_DIRECTIVES if self._gpus_in(each)[0]))
        self._set("cpu", self._cpus, "cpus-per-task", "cpus-per-gpu", *_TASK_DIRECTIVES, "gpus-per-task")
        self._set("memory", self._memory, "mem", "mem-per-cpu", "mem-per-gpu")
        self._set("workdir", self._workdir, "chdir")
        if "output" in self._found and not wanted["log_dir"]:
            wanted["log_file"] = self._log_file()
        wanted["layout"] = self._layout()
        wanted["env"] = self._variables() | mpi_variables(wanted["pods"], self._tasks()) | wanted["env"]
        if others := [each for each in self._value("gres").split(",") if each.split(":")[0] not in ("", "gpu")]:
            self._warn(f"{self._found['gres'].place}: {','.join(others)} is ignored; only GPUs are requested")
        if wanted["pods"] > 1:
            what = "commands outside `srun` run" if wanted["layout"].calls_srun else "the script runs"
            self._warn(f"{what} in each of {wanted['pods']} pods; test $NODE_RANK for what must run once")

    def _is_open(self, option: str) -> bool:
        return self._ctx.get_parameter_source(option) is ParameterSource.DEFAULT

    def _set(self, option: str, translate: Callable[[str], object], *names: str) -> None:
        """Set an option of `submit` from an `#SBATCH` directive, unless the command line gives the option.

        `names` lists the directives that can supply the option. `translate` is called with the first name that the
        script uses, and its result is validated like a value on the command line.
        """
        name = next((each for each in names if each in self._found), "")
        if not name or not self._is_open(option):
            return
        if not self._value(name):
            raise self._found[name].error("it has no value")
        parameter = next(each for each in self._ctx.command.params if each.name == option)
        try:
            value = str(translate(name))
            self._wanted[option] = parameter.process_value(self._ctx, [value] if parameter.multiple else value)
        except click.BadParameter as error:
            raise self._found[name].error(error.message) from None

    def _value(self, name: str) -> str:
        return self._found[name].value if name in self._found else ""

    def _count(self, name: str) -> int:
        """Return the number that a directive gives.

        For a range, return the lower end. Return 0 if the script lacks the directive.
        """
        if name not in self._found:
            return 0
        if not (found := re.fullmatch(r"0*([1-9][0-9]{0,8})(-[0-9]+)?", self._value(name))):
            raise self._found[name].error(f"{self._value(name)!r} is no number above 0")
        return int(found[1])

    def _read_counts(self) -> Counts:
        least = self._count("nodes") if self._is_open("pods") else 0
        return Counts(
            least_nodes=least,
            most_nodes=least and max(least, int(self._value("nodes").rpartition("-")[2])),
            tasks=self._count("ntasks"),
            tasks_per_node=self._count("ntasks-per-node"),
            tasks_per_gpu=self._count("ntasks-per-gpu"),
            gpus=self._gpus_in("gpus")[1],
            gpus_per_node=self._gpus_in("gpus-per-node")[1] or self._gpus_in("gres")[1],
            gpus_per_task=self._gpus_in("gpus-per-task")[1],
        )

    def _tasks(self) -> int:
        """Return the number of Slurm's tasks in one pod."""
        return self._counts.tasks_of_pod(self._wanted["pods"])

    def _layout(self) -> steps.Layout:
        """Return how Slurm's tasks are laid out in the pods.

        If a pod has too few GPUs to give each task separate ones, the tasks share all GPUs of the pod.
        """
        counts, wanted = self._counts, self._wanted
        own, sharing = counts.gpus_per_task or min(1, counts.tasks_per_gpu), counts.tasks_per_gpu or 1
        binding = self._value("gpu-bind").removeprefix("verbose,")
        if binding in ("single:1", "per_task:1"):
            own = 1
        elif binding not in ("", "none"):
            self._warn(f"{self._found['gpu-bind'].place} is ignored; write none or per_task:1")
        if binding == "none" or math.ceil(self._tasks() / sharing) * own > wanted["gpus"]:
            own = 0
        return steps.Layout(counts.all_tasks(wanted["pods"]), own, sharing, calls.names(wanted["script"], "srun"))

    def _array(self, name: str) -> str:
        """Translate Slurm's --array into the syntax of `submit`.

        In Slurm, the list may be in brackets, and a single number is a task's ID rather than a count.
        """
        listed = re.sub(r"^\[(.*)\](%|$)", r"\1\2", self._value(name))
        return re.sub(r"^(\d+)(%|$)", r"\1-\1\2", listed)

    def _after(self, name: str) -> str:
        entries = []
        for part in self._value(name).split(","):
            kind, *jobs = part.split(":")
            if kind not in ("afterok", "afterany") or not jobs or "?" in part:
                raise self._found[name].error("only afterok:JOB and afterany:JOB are read, joined by commas")
            if not all(jobs) or any(job[0].isdigit() for job in jobs):
                raise self._found[name].error("jobs have no numbers; write the name that `submit` printed")
            entries += [f"any:{job}" if kind == "afterany" else job for job in jobs]
        return ",".join(entries)

    def _queue(self, name: str) -> str:
        first, *others = self._value(name).split(",")
        queue = first.lower().replace("_", "-")
        if others:
            self._warn(f"{self._found[name].place}: a job has one queue, here {queue}; -q chooses another")
        return queue

    def _time(self, name: str) -> str:
        value = self._value(name)
        if re.fullmatch("[-0:]+|-1|infinite|unlimited", value.lower()):
            return ""
        short = re.fullmatch(r"(\d+)(?::(\d+))?", value)
        return f"{short[1]}m{short[2] or 0}s" if short else value

    def _pods(self, _: str) -> int:
        if (pods := self._counts.pods()) < self._counts.least_nodes:
            self._warn(
                f"{self._found['nodes'].place}: as in Slurm, the job gets only one node for each task; give --pods"
            )
        if pods > 1 and (array := self._wanted["array"]) and len(array.numbers) > 1:
            first = array.numbers[0]
            raise click.BadParameter(
                "each task of an array is one pod, unless it is the only task; give --pods 1, or submit a job for each "
                f"task, as with --array {first}-{first}"
            )
        return pods

    def _gpus_in(self, name: str) -> tuple[str, int]:
        """Return the GPU type and count in the directive `name`, or ("", 0) if the script lacks it.

        The value has the form `[TYPE:]COUNT`, or for --gres `gpu[:TYPE][:COUNT]`.
        """
        parts = self._value(name).split(",") if name in self._found else ["0"]
        if name == "gres":
            parts = [each[4:] or "1" for each in parts if each.split(":")[0] == "gpu"] or ["0"]
        if found := re.fullmatch(r"(?:([\w.-]+):)?([0-9]{1,6})|([\w.-]+)", ",".join(parts)):
            return found[1] or found[3] or "", int(found[2] or 1)
        if self._is_open("gpus"):
            raise self._found[name].error(f"{self._value(name)!r} is not one count of GPUs; give --gpus and --gpu-type")
        return "", 0

    def _gpus(self, _: str) -> int:
        pods, total = self._wanted["pods"], self._counts.gpus
        count = self._counts.gpus_of_pod(pods)
        if total % pods and count > self._counts._replace(gpus=0, tasks=self._counts.all_tasks(pods)).gpus_of_pod(pods):
            raise click.BadParameter(f"{total} GPUs cannot be divided among {pods} equal pods; give --gpus for one pod")
        return count

    def _warn_of_no_gpus(self) -> None:
        """Warn if the script asks for a GPU partition or constraint without giving a number of GPUs.

        Some Slurm clusters then give the job all GPUs of its nodes, but vcsched gives it none.
        """
        is_stated = "gpu" in self._value("gres") or any(each.startswith("gpus") for each in self._found)
        if is_stated or self._wanted["gpus"] or not self._is_open("gpus"):
            return
        for name in ("constraint", "partition"):
            if "gpu" in re.sub("non?[-_]?gpu", "", self._value(name).lower()):
                advice = "give --gpus with the number for each pod, or --gpus 0"
                self._warn(f"{self._found[name].place}: the pods get no GPU, as the script states no number; {advice}")
                return

    def _gpu_type(self, name: str) -> str:
        """Return the cluster's name for a type, such as NVIDIA-A100-SXM4-80GB for a100."""
        asked = self._gpus_in(name)[0]
        meant, types = options.gpu_types(asked, self._wanted)
        if types and len(meant) != 1:
            raise click.BadParameter(f"give --gpu-type for {asked}; {type_advice(asked, meant or types)}")
        return meant.pop() if meant else asked

    def _cpus(self, name: str) -> int:
        if name == "cpus-per-gpu":
            return self._count(name) * max(1, int(self._wanted["gpus"]))
        return (self._count("cpus-per-task") or 1) * self._tasks()

    def _memory(self, name: str) -> str:
        """Translate a memory directive into a Kubernetes quantity for one pod.

        Slurm's units are binary, and a bare number is in MiB.
        """
        if not (found := re.fullmatch("([0-9]{1,12})(?:([KMGT])I?B?)?", self._value(name).upper())):
            raise click.BadParameter(f"{self._value(name)!r} is no size; write 500M or 16G")
        if not int(found[1]):
            self._warn(f"{self._found[name].place}: a node's whole memory cannot be requested; give --memory")
            return ""
        times = {"mem": 1, "mem-per-cpu": exact(self._wanted["cpu"] or "1"), "mem-per-gpu": self._wanted["gpus"] or 1}
        return f"{math.ceil(int(found[1]) * times[name])}{found[2] or 'M'}i"

    def _workdir(self, name: str) -> str:
        """Return the path of --chdir if it is on a volume; otherwise warn and return "".

        A folder that is on no volume would be created empty in the container.
        """
        path = PurePosixPath(posixpath.normpath(self._value(name)))
        if any(path.is_relative_to(each.path) for each in self._wanted["volumes"]):
            return str(path)
        self._warn(f"{self._found[name].place} is ignored, since it is on no --volume; give --workdir")
        return ""

    def _log_file(self) -> str:
        """Return the log file's path for the pattern of Slurm's --output, or warn and return "" if it cannot be used.

        The rank is added to a path that several pods would otherwise share.
        """
        wanted, name = self._wanted, re.sub("%([0-9]{0,9})(.)", self._symbol, self._value("output"))
        path, place = posixpath.join(wanted["workdir"], name), self._found["output"].place
        if "%u" in name or not options.is_on_volume(path, wanted):
            flaw = "%u has no value" if "%u" in name else "it is on no writable --volume"
            self._warn(f"{place} is ignored, since {flaw}; give --log-dir, or read the output with `vcsched logs`")
            return ""
        is_shared = not launcher.RANKS.search(path) and (wanted["pods"] > 1 or wanted["array"])
        return f"-{launcher.RANK}".join(posixpath.splitext(path)) if is_shared else path

    def _symbol(self, found: re.Match[str]) -> str:
        """Return the replacement for a placeholder in Slurm's --output pattern, such as `%j` or `%3a`.

        As in Slurm, a width pads the number with zeros, to at most 10 digits.
        """
        width = min(int(found[1] or 0), 10)
        symbols = {"%": "%", "x": self._title.replace("/", "-"), "N": launcher.RANK}
        symbols |= dict.fromkeys("jJA", self._id.zfill(width))
        symbols |= dict.fromkeys("ant", f"{{rank:0{width}}}" if width else launcher.RANK)
        if self._only_task is not None:
            symbols["a"] = str(self._only_task).zfill(width)
        return symbols.get(found[2], found[0])

    def _variables(self) -> dict[str, str]:
        """Return the SLURM_* environment variables of the job's pods.

        SLURM_PROCID and SLURM_NTASKS are set only if the script calls `srun` or mentions them, because frameworks take
        them to mean that `srun` starts the processes.
        """
        wanted = self._wanted
        cpus = math.ceil(exact(wanted["cpu"] or "1"))
        values = {
            "JOB_ID": self._id, "JOBID": self._id, "JOB_NAME": self._title, "NNODES": wanted["pods"],
            "JOB_NUM_NODES": wanted["pods"], "CPUS_ON_NODE": cpus, "CPUS_PER_TASK": max(1, cpus // self._tasks()),
            "GPUS_ON_NODE": wanted["gpus"], "SUBMIT_DIR": wanted["workdir"] or files.FOLDER,
        }  # fmt: skip
        pods, layout, used = wanted["pods"], wanted["layout"], directives.used(wanted["script"])
        fewer, extra = divmod(layout.tasks, pods)
        values["TASKS_PER_NODE"] = _repeated((fewer + 1, extra), (fewer, pods - extra))
        values["JOB_CPUS_PER_NODE"] = _repeated((cpus, pods))
        devices = ",".join(map(str, range(min(wanted["gpus"], _MOST_LISTED_GPUS))))
        stated = {
            "ntasks-per-node": self._tasks(), "gpus": wanted["gpus"] * pods, "gpus-per-node": wanted["gpus"],
            "gpus-per-task": self._counts.gpus_per_task,
        }  # fmt: skip
        values |= {name.upper().replace("-", "_"): value for name, value in stated.items() if name in self._found}
        values |= {name: value for name, value in (("JOB_GPUS", devices), ("JOB_PARTITION", wanted["queue"])) if value}
        if wanted["memory"]:
            values["MEM_PER_NODE"] = math.ceil(exact(wanted["memory"]) / 2**20)
        for_srun = {"NTASKS": layout.tasks, "NPROCS": layout.tasks, "PROCID": 0, "LOCALID": 0}
        values |= {name: value for name, value in for_srun.items() if layout.calls_srun or f"SLURM_{name}" in used}
        if "SLURM_TMPDIR" in used:  # many clusters name a node's scratch folder so
            values["TMPDIR"] = "/tmp"
        numbers = wanted["array"].numbers if wanted["array"] else []
        if self._only_task is not None:
            numbers, values["ARRAY_TASK_ID"] = [self._only_task], self._only_task
        if numbers:
            values |= {"ARRAY_JOB_ID": self._id, "ARRAY_TASK_COUNT": len(numbers)}
            values |= {"ARRAY_TASK_MIN": min(numbers), "ARRAY_TASK_MAX": max(numbers)}
        return {f"SLURM_{name}": str(value) for name, value in values.items()}


def _repeated(*runs: tuple[int, int]) -> str:
    """Return Slurm's notation for a list with one number per node.

    Each of `runs` is a pair: a number, and how many consecutive nodes have that number. For example, (3, 1) and (2, 4)
    give `3,2(x4)`.
    """
    return ",".join(f"{number}" + f"(x{nodes})" * (nodes > 1) for number, nodes in runs if nodes)
