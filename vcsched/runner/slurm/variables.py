"""The variables that Slurm gives a batch script."""

import os
from collections.abc import Mapping

from vcsched.runner.plan import Slurm
from vcsched.runner.pod import Pod
from vcsched.runner.slurm.mpirun import mpi_variables
from vcsched.runner.slurm.notation import compressed, divided, repeated

DEVICES = "CUDA_VISIBLE_DEVICES"


def devices_of(variables: Mapping[str, str], gpus: int) -> list[str]:
    """Return the names of a pod's GPUs. A device plugin may have given the container a list of its own."""
    given = variables.get(DEVICES, "").split(",")
    return given if len(given) >= gpus and all(given) else list(map(str, range(gpus)))


def of_script(pod: Pod, slurm: Slurm, own: Mapping[str, str]) -> dict[str, str]:
    """Return Slurm's variables for the command of a pod that has the variables `own`."""
    nodes, job_id = pod.nodes, slurm.job_id + pod.index * pod.plan.is_array  # each task of an array has its own
    values: dict[str, object] = {
        "JOB_ID": job_id, "JOBID": job_id, "JOB_NAME": slurm.name, "SUBMIT_DIR": os.getcwd(), "SUBMIT_HOST": nodes[0],
        "JOB_USER": own.get("USER") or own.get("LOGNAME") or ("vcsched" if os.getuid() else "root"),
        "JOB_UID": os.getuid(), "JOB_GID": os.getgid(), "CLUSTER_NAME": "vcsched",
        "NNODES": len(nodes), "JOB_NUM_NODES": len(nodes), "NODELIST": compressed(nodes),
        "JOB_NODELIST": compressed(nodes), "TASKS_PER_NODE": repeated(divided(slurm.tasks, len(nodes))),
        "NODEID": pod.rank, "PROCID": pod.rank, "LOCALID": 0, "GTIDS": pod.rank,
        "CPUS_ON_NODE": slurm.cpus, "JOB_CPUS_PER_NODE": repeated([slurm.cpus] * len(nodes)),
        "GPUS_ON_NODE": slurm.gpus, "TMPDIR": "/tmp",
    }  # fmt: skip
    values |= {"RESTART_COUNT": pod.restarts} if pod.restarts else {}
    values |= {"JOB_GPUS": ",".join(map(str, range(slurm.gpus)))} if slurm.gpus else {}
    found = {f"SLURM_{name}": str(value) for name, value in (values | slurm.variables).items()}
    found |= {"PET_NPROC_PER_NODE": str(slurm.gpus)} if slurm.gpus else {}  # for `torchrun` outside a step
    found |= {DEVICES: ",".join(devices_of(own, slurm.gpus))} if slurm.gpus else {}
    return (
        found
        | mpi_variables(len(nodes), slurm.tasks)
        | {
            "SLURMD_NODENAME": nodes[pod.rank],
            "TMPDIR": "/tmp",
            "ENVIRONMENT": "BATCH",
            "USER": found["SLURM_JOB_USER"],
        }
    )
