"""Translates `#SBATCH` directives into the description of a job.

Each Slurm node becomes a pod, which requests the resources of all Slurm tasks on that node.
"""

import math
import posixpath
import re
import secrets
from collections.abc import Callable
from dataclasses import replace
from fractions import Fraction
from pathlib import PurePosixPath

from vcsched.client.errors import InvalidError
from vcsched.client.names import name_after
from vcsched.client.notes import say
from vcsched.client.submit.allocation import Counts
from vcsched.client.submit.directives import Directive
from vcsched.client.submit.gpu_types import gpu_types
from vcsched.client.submit.options import OPTIONS, value_of
from vcsched.client.submit.spec import JobSpec
from vcsched.client.text.gpu_types import type_advice
from vcsched.model.amounts.quantity import exact
from vcsched.runner.plan import Slurm
from vcsched.runner.slurm.notation import expanded, repeated
from vcsched.runner.slurm.times import seconds_in

_GPU_DIRECTIVES = ("gpus", "gpus-per-node", "gpus-per-task", "gres")
_TASK_DIRECTIVES = ("ntasks", "ntasks-per-node", "ntasks-per-gpu")
_REPEATED = {
    "account": "JOB_ACCOUNT", "qos": "JOB_QOS", "gpu-bind": "GPU_BIND", "distribution": "DISTRIBUTION",
    "ntasks-per-gpu": "NTASKS_PER_GPU", "cpus-per-gpu": "CPUS_PER_GPU",
}  # fmt: skip
"""The directives whose values Slurm puts into variables as they are."""
_OF_THE_IMAGE = ("PATH", "LD_LIBRARY_PATH", "HOME", "USER")


class Translation:
    """The translation of one script's directives. `spec` is the job so far.

    A directive is parsed only if the command line does not give the matching option. So an option can also override a
    directive that cannot be parsed.
    """

    def __init__(self, found: dict[str, Directive], spec: JobSpec) -> None:
        self._found, self.spec, self._given = found, spec, spec.stated
        script = posixpath.basename(spec.script.path) if spec.script else "sbatch"
        self._title = spec.name or self._value("job-name") or script
        self._counts = self._read_counts()
        self._only_task: int | None = None  # of an array that runs as a gang

    def fill_in(self) -> JobSpec:
        """Return the job with what its directives say. Later fields are computed from earlier ones."""
        self._set("name", lambda name: name_after(self._value(name)), "job-name")  # Slurm's names may repeat
        self._set("queue", self._queue, "partition")
        self._set("after", self._after, "dependency")
        self._set("time", self._time, "time")
        self._set("signal", self._value, "signal")
        self._set("array", self._array, "array")
        self._set("pods", self._pods, "nodes", "ntasks", "gpus")
        if self.spec.pods > 1 and self.spec.array and len(self.spec.array.numbers) == 1:
            self._only_task, self.spec = self.spec.array.numbers[0], replace(self.spec, array=None)
        self._set("gpus", self._gpus, *_GPU_DIRECTIVES, "ntasks-per-gpu")
        self._warn_of_no_gpus()
        if self.spec.gpus and self._is_open("gpu_type"):
            self._set("gpu-type", self._gpu_type, *(each for each in _GPU_DIRECTIVES if self._gpus_in(each)[0]))
        self._constrain()
        self._set("cpu", self._cpus, "cpus-per-task", "cpus-per-gpu", *_TASK_DIRECTIVES, "gpus-per-task")
        self._set("memory", self._memory, "mem", "mem-per-cpu", "mem-per-gpu")
        if others := [each for each in self._value("gres").split(",") if each.split(":")[0] not in ("", "gpu")]:
            self._warn(f"{self._found['gres'].place}: {','.join(others)} is ignored; only GPUs are requested")
        if self.spec.script and self.spec.script.has_directives and self._is_open("retries"):
            self.spec = self.spec.stating(retries=0)  # Slurm does not repeat a script that fails
        excluded = tuple(expanded(self._value("exclude")))
        return replace(self.spec, env={**self._exported(), **self.spec.env}, excluded_nodes=excluded)

    @property
    def totals(self) -> Counts | None:
        """The script's counts, if it got one pod only because it does not say how many GPUs a node has."""
        is_open = self._is_open("pods") and self._is_open("gpus") and self._counts.most_nodes != 1
        return self._counts if is_open and self.spec.pods == 1 and not self.spec.array else None

    def view(self, spec: JobSpec) -> Slurm:
        """Return what the job looks like to its script. `spec` is the job with its defaults."""
        self.spec, job_id = spec, secrets.choice(range(10**7, 10**8))  # scripts compute ports and seeds from it
        cpus = requested = max(math.ceil(exact(spec.cpu or "1")), self._tasks())
        if self._value("cpus-per-task").isdecimal():  # with a smaller --cpu, its steps must still fit side by side
            cpus = max(cpus, self._tasks() * self._count("cpus-per-task"))
        self._warn_of_paths()
        return Slurm(
            job_id,
            self._title,
            tasks=self._counts.all_tasks(spec.pods),
            cpus=cpus,
            gpus=spec.gpus,
            variables={name: str(value) for name, value in self._variables(job_id, requested).items()},
            chdir=self._chdir(),
            output=self._value("output") * self._is_open("log_dir"),
            error=self._value("error") * self._is_open("log_dir"),
            truncates=self._value("open-mode") == "truncate",
            may_restart="no-requeue" not in self._found,
        )

    def _chdir(self) -> str:
        """Return the folder of --chdir. --workdir replaces an absolute one, and a relative one begins there."""
        return self._value("chdir") * (self._is_open("workdir") or not self._value("chdir").startswith("/"))

    def _warn_of_paths(self) -> None:
        spec, folder = self.spec, self._chdir()
        if folder.startswith("/") and not any(PurePosixPath(folder).is_relative_to(each.path) for each in spec.volumes):
            self._warn(f"{self._found['chdir'].place} is on no --volume; unless the image has it, give --workdir")
        path = posixpath.join(spec.workdir, folder, self._value("output"))
        if self._value("output") and spec.writable_volumes and self._is_open("log_dir") and not spec.is_on_volume(path):
            option = "--log-dir" if self._value("output").startswith("/") else "--workdir"
            self._warn(f"{self._found['output'].place} is on no --volume, so the file is lost; give {option}")

    def _warn(self, warning: str) -> None:
        say(f"Warning: {warning}")

    def _is_open(self, field: str) -> bool:
        return field not in self._given

    def _set(self, option: str, translate: Callable[[str], object], *names: str) -> None:
        """Set an option of `submit` from a directive, unless the command line gives the option.

        `names` lists the directives that can supply the option. `translate` is called with the first name that the
        script uses, and its result is validated like a value on the command line.
        """
        name, field = next((each for each in names if each in self._found), ""), OPTIONS[option].field
        if not name or not self._is_open(field):
            return
        if not self._value(name):
            raise self._found[name].error("it has no value")
        try:
            self.spec = self.spec.stating(**{field: value_of(option, [str(translate(name))])})
        except InvalidError:
            raise
        except ValueError as error:
            raise self._found[name].error(str(error)) from None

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
        return self._counts.tasks_of_pod(self.spec.pods)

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
        seconds = seconds_in(self._value(name))
        return self._value(name) if seconds is None else f"{seconds}s" * bool(seconds)

    def _pods(self, _: str) -> int:
        if (pods := self._counts.pods()) < self._counts.least_nodes:
            self._warn(
                f"{self._found['nodes'].place}: as in Slurm, the job gets only one node for each task; give --pods"
            )
        if pods > 1 and (array := self.spec.array) and len(array.numbers) > 1:
            first = array.numbers[0]
            raise ValueError(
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
        pods, total = self.spec.pods, self._counts.gpus
        count = self._counts.gpus_of_pod(pods)
        if total % pods and count > self._counts._replace(gpus=0, tasks=self._counts.all_tasks(pods)).gpus_of_pod(pods):
            raise ValueError(f"{total} GPUs cannot be divided among {pods} equal pods; give --gpus for one pod")
        return count

    def _warn_of_no_gpus(self) -> None:
        """Warn if the script asks for a GPU partition or constraint without giving a number of GPUs.

        Some Slurm clusters then give the job all GPUs of its nodes, but vcsched gives it none.
        """
        is_stated = "gpu" in self._value("gres") or any(each.startswith("gpus") for each in self._found)
        if is_stated or self.spec.gpus or not self._is_open("gpus"):
            return
        for name in ("constraint", "partition"):
            if "gpu" in re.sub("non?[-_]?gpu", "", self._value(name).lower()):
                advice = "give --gpus with the number for each pod, or --gpus 0"
                self._warn(f"{self._found[name].place}: the pods get no GPU, as the script states no number; {advice}")
                return

    def _gpu_type(self, name: str) -> str:
        """Return the cluster's name for a type, such as NVIDIA-A100-SXM4-80GB for a100."""
        asked = self._gpus_in(name)[0]
        meant, types = gpu_types(asked)
        if types and len(meant) != 1:
            raise ValueError(f"give --gpu-type for {asked}; {type_advice(asked, meant or types)}")
        return meant.pop() if meant else asked

    def _cpus(self, name: str) -> int:
        if name == "cpus-per-gpu":
            return self._count(name) * max(1, int(self.spec.gpus))
        return (self._count("cpus-per-task") or 1) * self._tasks()

    def _memory(self, name: str) -> str:
        """Translate a memory directive into a Kubernetes quantity for one pod.

        Slurm's units are binary, and a bare number is in MiB.
        """
        if not (found := re.fullmatch("([0-9]{1,12})(?:([KMGT])I?B?)?", self._value(name).upper())):
            raise ValueError(f"{self._value(name)!r} is no size; write 500M or 16G")
        if not int(found[1]):
            self._warn(f"{self._found[name].place}: a node's whole memory cannot be requested; give --memory")
            return ""
        times: dict[str, Fraction | int] = {
            "mem": 1,
            "mem-per-cpu": exact(self.spec.cpu or "1"),
            "mem-per-gpu": self.spec.gpus or 1,
        }
        return f"{math.ceil(int(found[1]) * times[name])}{found[2] or 'M'}i"

    def _constrain(self) -> None:
        """Carry out --constraint, whose features can name a GPU type. Nodes that the user chooses replace it."""
        features = [each for each in re.split("[&,]", self._value("constraint")) if each not in ("", "gpu", "cpu")]
        if not features or not (self._is_open("gpu_type") and self._is_open("selector")):
            return
        for asked in features[0].strip("[]()").split("|") if self.spec.gpus and not features[1:] else ():
            meant, types = gpu_types(asked)
            if len(meant & types) == 1 and self.spec.gpu_type in ("", *meant):
                self.spec = self.spec.stating(gpu_type=meant.pop())
                return
        known = f" (the types are {', '.join(sorted(types))})" if (types := gpu_types("")[1]) else ""
        advice = f"choose the nodes for {self._value('constraint')} with --gpu-type or --selector{known}"
        raise self._found["constraint"].unsupported("constraint", advice)

    def _exported(self) -> dict[str, str]:
        """Return the variables that --export gives values. Those of the user's shell are never sent."""
        entries = [each for each in self._value("export").split(",") if each.upper() not in ("", "ALL", "NONE", "NIL")]
        for name in (each for each in entries if "=" not in each and each not in (*self.spec.env, *_OF_THE_IMAGE)):
            raise self._found["export"].unsupported("export", f'give -e {name}="${name}"')
        return dict(each.split("=", 1) for each in entries if "=" in each)

    def _variables(self, job_id: int, cpus: int) -> dict[str, object]:
        """Return the variables that Slurm sets only for some directives, without their prefix."""
        spec, counts = self.spec, self._counts
        of_tasks = counts.gpus_per_task if counts.gpus_per_task * self._tasks() <= spec.gpus else 0  # or they share
        stated = {
            "ntasks-per-node": self._tasks(), "gpus": spec.gpus * spec.pods, "gpus-per-node": spec.gpus,
            "gpus-per-task": of_tasks, "cpus-per-task": cpus // self._tasks(),
        }  # fmt: skip
        values: dict[str, object] = {_REPEATED[name]: self._value(name) for name in _REPEATED if name in self._found}
        values |= {name.upper().replace("-", "_"): n for name, n in stated.items() if n and name in self._found}
        if self._found.keys() & set(_TASK_DIRECTIVES) or counts.all_tasks(spec.pods) > spec.pods:
            values |= dict.fromkeys(("NTASKS", "NPROCS"), counts.all_tasks(spec.pods))
        if self._value("cpus-per-task") and not self._is_open("cpu"):
            values |= {"CPUS_ON_NODE": cpus, "JOB_CPUS_PER_NODE": repeated([cpus] * spec.pods)}
        values |= {"JOB_PARTITION": spec.queue} if spec.queue else {}
        values |= {"MEM_PER_NODE": math.ceil(exact(spec.memory) / 2**20)} if spec.memory else {}
        numbers = spec.array.numbers if spec.array else []
        if self._only_task is not None:
            numbers, values["ARRAY_TASK_ID"] = [self._only_task], self._only_task
        if numbers:
            values |= {"ARRAY_JOB_ID": job_id, "ARRAY_TASK_COUNT": len(numbers)}
            values |= {"ARRAY_TASK_MIN": min(numbers), "ARRAY_TASK_MAX": max(numbers)}
        return values
