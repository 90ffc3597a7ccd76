"""Makes `mpirun` work in a single-node Slurm script. `mpirun` cannot reach the other pods of a job."""

_ON_ITS_OWN = {
    # Open MPI 4 and 5. Other pods share the node's cores, so ranks are not bound to the first of them.
    "OMPI_MCA_ras": "^slurm", "OMPI_MCA_plm": "^slurm", "OMPI_MCA_hwloc_base_binding_policy": "none",
    "PRTE_MCA_ras": "^slurm", "PRTE_MCA_plm": "^slurm", "PRTE_MCA_hwloc_default_binding_policy": "none",
    # MPICH and Intel MPI
    "HYDRA_LAUNCHER": "fork", "I_MPI_HYDRA_BOOTSTRAP": "fork",
}  # fmt: skip
_SLOTS = ("OMPI_MCA_orte_set_default_slots", "PRTE_MCA_prte_set_default_slots")
_AS_ROOT = {"OMPI_ALLOW_RUN_AS_ROOT": "1", "OMPI_ALLOW_RUN_AS_ROOT_CONFIRM": "1"}  # the user of most images


def mpi_variables(pods: int, tasks: int) -> dict[str, str]:
    """Return the environment variables that configure `mpirun` in a pod.

    In a job of one pod, they make `mpirun` ignore Slurm and start one local rank for each Slurm task. In a job of
    several pods, `mpirun` is left to call `srun` for the other nodes, which fails the job. That is intended: if
    `mpirun` ran locally, each pod would silently repeat the whole computation.
    """
    if pods > 1:
        return dict(_AS_ROOT)
    return _AS_ROOT | _ON_ITS_OWN | (dict.fromkeys(_SLOTS, str(tasks)) if tasks > 1 else {})


def mpi_advice(ranks: int | str, pods: int) -> str:
    """Return advice for the user on how to start `ranks` MPI ranks, in a job that has `pods` pods."""
    on_one_node = f" with `#SBATCH --nodes=1 --ntasks={ranks}`, or use an MPIJob (`vcsched examples mpi`)"
    return f"write `mpirun -np {ranks}`{on_one_node * (pods > 1)}"
