"""The variables of the tasks of a step."""

from vcsched.runner.session import Session
from vcsched.runner.slurm.allocation import Grant
from vcsched.runner.slurm.layout import Layout, gpus_of_tasks
from vcsched.runner.slurm.notation import compressed, repeated
from vcsched.runner.slurm.options import Options
from vcsched.runner.slurm.tasks import Task

TORCHRUN_PORT = "29500"
_ALWAYS = ("SLURM", "HOME", "USER", "LOCALDOMAIN")


def exported(options: Options, variables: dict[str, str]) -> dict[str, str]:
    """Return those of the variables of `srun` that --export passes on."""
    entries = (options.text("export") or "ALL").split(",")
    stated = dict(each.split("=", 1) for each in entries if "=" in each)
    if "ALL" in map(str.upper, entries):
        return variables | stated
    return {name: value for name, value in variables.items() if name.startswith(_ALWAYS) or name in entries} | stated


def tasks_of(
    session: Session, options: Options, layout: Layout, grant: Grant, variables: dict[str, str]
) -> tuple[dict[str, str], dict[int, list[Task]]]:
    """Return the variables that all tasks of a step share, and the tasks in each pod, by rank.

    `torchrun` reads the default of each option --x from PET_X. Those describe the step, unless the script sets them.
    """
    names, counts = [session.nodes[rank] for rank in grant.ranks], [len(each) for each in layout.tasks]
    values: dict[str, object] = {
        "STEP_ID": grant.step, "STEPID": grant.step, "STEP_NODELIST": compressed(names), "NNODES": len(names),
        "STEP_NUM_NODES": len(names), "NTASKS": sum(counts), "NPROCS": sum(counts), "STEP_NUM_TASKS": sum(counts),
        "TASKS_PER_NODE": repeated(counts), "STEP_TASKS_PER_NODE": repeated(counts),
        **dict.fromkeys(("LAUNCH_NODE_IPADDR", "SRUN_COMM_HOST"), session.addresses[session.rank][0]),
    }  # fmt: skip
    for name in options.given.keys() & {"cpus-per-task", "ntasks-per-node", "gpus-per-task", "job-name"}:
        values[name.upper().replace("-", "_")] = options.text(name)
    shared = variables | {f"SLURM_{name}": str(value) for name, value in values.items()}
    first = names[0] if len(names) > 1 else "localhost"
    torchrun = {"PET_NNODES": str(len(names)), "PET_MASTER_ADDR": first, "PET_MASTER_PORT": TORCHRUN_PORT}
    of_script = {name for name, value in variables.items() if value != session.added.get(name)}
    tasks: dict[int, list[Task]] = {}
    for node, (rank, numbers, gpus) in enumerate(zip(grant.ranks, layout.tasks, grant.gpus, strict=True)):
        of_node = {"SLURMD_NODENAME": names[node], "SLURM_NODEID": str(node), "SLURM_GTIDS": _listed(numbers)}
        cpus = min(layout.request.cpus[node], int(session.slurm.variables.get("CPUS_ON_NODE", session.slurm.cpus)))
        of_node |= {"SLURM_CPUS_ON_NODE": str(cpus), "SLURM_GPUS_ON_NODE": str(len(gpus))}
        of_node |= {"SLURM_STEP_GPUS": _listed(gpus)} if gpus else {}
        of_node |= {"NODE_RANK": str(node)} if variables.get("NODE_RANK") == "0" else {}
        for local, (number, own) in enumerate(zip(numbers, gpus_of_tasks(options, gpus, len(numbers)), strict=True)):
            defaults = torchrun | {"PET_NODE_RANK": str(node), "PET_NPROC_PER_NODE": str(len(own) or 1)}
            of_task = {name: value for name, value in defaults.items() if name not in of_script}
            of_task |= of_node | {"SLURM_PROCID": str(number), "SLURM_LOCALID": str(local)}
            tasks.setdefault(rank, []).append(Task(number, of_task, own if session.slurm.gpus else None))
    return shared, tasks


def _listed(numbers: list[int]) -> str:
    return ",".join(map(str, numbers))
