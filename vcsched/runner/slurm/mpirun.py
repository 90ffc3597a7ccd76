"""The variables that let `mpirun` work in the pods of a job for Slurm."""

_IN_A_POD = {
    # Other pods share the node's cores, so Open MPI 4 and 5 must not bind ranks to the first of them.
    "OMPI_MCA_hwloc_base_binding_policy": "none", "PRTE_MCA_hwloc_default_binding_policy": "none",
    "OMPI_ALLOW_RUN_AS_ROOT": "1", "OMPI_ALLOW_RUN_AS_ROOT_CONFIRM": "1",  # the user of most images
}  # fmt: skip
_ON_ITS_OWN = {
    "OMPI_MCA_ras": "^slurm", "OMPI_MCA_plm": "^slurm", "PRTE_MCA_ras": "^slurm", "PRTE_MCA_plm": "^slurm",
    "HYDRA_LAUNCHER": "fork", "I_MPI_HYDRA_BOOTSTRAP": "fork",  # MPICH and Intel MPI
}  # fmt: skip


def mpi_variables(pods: int, tasks: int) -> dict[str, str]:
    """Return the variables for a job with this many tasks.

    `mpirun` starts a rank for each task, and reaches other pods through `srun`. A job of one task is taken to use all
    of its cores, so `mpirun` ignores Slurm there.
    """
    return _IN_A_POD | (_ON_ITS_OWN if pods == tasks == 1 else {})
