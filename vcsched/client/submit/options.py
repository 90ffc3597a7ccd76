"""The options that describe a job, by the names that they have on the command line and in defaults."""

from collections.abc import Callable, Mapping, Sequence
from functools import reduce
from typing import Any, NamedTuple

from vcsched.client.errors import UsageError
from vcsched.client.submit import values
from vcsched.client.submit.script import take_script
from vcsched.client.submit.spec import JobSpec
from vcsched.runner.plan import MOST_RUNS

MOST_PODS = 100_000


class Option(NamedTuple):
    """The field of `JobSpec` that an option sets, and the function that reads one value. A switch has none."""

    field: str
    read: Callable[[str], Any] | None = str


OPTIONS = {
    "name": Option("name", values.job_name),
    "namespace": Option("namespace"),
    "label": Option("labels", values.pair),
    "image": Option("image"),
    "file": Option("files", values.local_file),
    "workdir": Option("workdir", values.directory),
    "env": Option("env", values.pair),
    "volume": Option("volumes", values.volume),
    "secret": Option("secrets", values.secret),
    "run-as": Option("run_as", values.user),
    "fs-group": Option("fs_group", values.number(0)),
    "pull-secret": Option("pull_secrets", values.pull_secret),
    "runner-image": Option("runner_image"),
    "pods": Option("pods", values.number(1, MOST_PODS)),
    "array": Option("array", values.array),
    "in-first-pod": Option("in_first_pod", None),
    "in-every-pod": Option("in_every_pod", None),
    "gpus": Option("gpus", values.number(0, 10**6)),
    "gpu-resource": Option("gpu_resource"),
    "gpu-type": Option("gpu_type"),
    "cpu": Option("cpu", values.quantity),
    "memory": Option("memory", values.memory),
    "cpu-limit": Option("cpu_limit", values.quantity),
    "memory-limit": Option("memory_limit", values.memory),
    "shm-size": Option("shm_size", values.memory),
    "scheduler-name": Option("scheduler_name"),
    "queue": Option("queue"),
    "priority-class": Option("priority_class"),
    "selector": Option("selector", values.node_labels),
    "rack": Option("rack", values.label_key),
    "after": Option("after", values.dependencies),
    "time": Option("time_s", values.seconds),
    "signal": Option("signal", values.time_signal),
    "grace-period": Option("grace_period_s", values.grace_period),
    "retries": Option("retries", values.number(0, 1000)),
    "requeue": Option("requeue", None),
    "max-runs": Option("max_runs", values.number(1, MOST_RUNS)),
    "force-delete": Option("force_delete", None),
    "no-force-delete": Option("no_force_delete", None),
    "log-dir": Option("log_dir"),
    "no-keep-output": Option("no_keep_output", None),
    "force": Option("force", None),
    "no-defaults": Option("no_defaults", None),
    "directive": Option("directives", values.directive),
    "skip-directive": Option("skipped_directives", values.directive_names),
}
_UNSTATED = JobSpec()


def value_of(name: str, texts: Sequence[str]) -> Any:
    """Return the value of an option that is given with these texts. Raises `ValueError`.

    The values of a repeatable option add up, and for any other the last one counts.
    """
    field, read = OPTIONS[name]
    if read is None:
        return True
    found, default = list(map(read, texts)), getattr(_UNSTATED, field)
    if isinstance(default, Mapping):
        return reduce(dict.__or__, found, {})
    return sum(found, ()) if isinstance(default, tuple) else found[-1]


def spec_from(given: Mapping[str, Sequence[str]]) -> JobSpec:
    """Return the job that some options describe. Raises `UsageError`."""
    fields = {}
    for name, texts in given.items():
        try:
            fields[OPTIONS[name].field] = value_of(name, texts)
        except ValueError as error:
            raise UsageError(f"Invalid value for '--{name}': {error}") from None
    return _UNSTATED.stating(**fields)


def described(given: Mapping[str, Sequence[str]], words: Sequence[str], *, may_read_input: bool) -> JobSpec:
    """Return the job that some options and a command describe, with its local script. Raises `InvalidError`."""
    spec = spec_from({name: texts for name, texts in given.items() if name != "script"})
    named = given["script"][-1] if "script" in given else ""
    script, command = take_script(tuple(words), named, spec.files, spec.workdir, may_read_input=may_read_input)
    return spec.stating(script=script, command=command)
