"""Notices when a task of `srun` starts MPI. Without a process manager, each task would run as the only rank."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager

REFUSAL = (
    "a task of `srun` has started MPI, which `srun` does not support; start the program with `mpirun`, which uses all "
    "of the job's pods, or give `srun --mpi=none` if each task is meant to be the only rank"
)
_PMIX_VERSIONS = ("", "2", "21", "3", "4", "41")


@asynccontextmanager
async def posing_as_manager(on_call: Callable[[], None]) -> AsyncIterator[dict[str, str]]:
    """Yield variables that make MPICH, Intel MPI and Open MPI call this process when they start. It never answers."""
    callers = []

    def called(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        callers.append(writer)
        on_call()

    server = await asyncio.start_server(called, "127.0.0.1", 0)
    address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
    pmix = {f"PMIX_SERVER_URI{version}": f"vcsched.0;tcp4://{address}" for version in _PMIX_VERSIONS}
    try:
        # Below its own `mpiexec`, MPICH would find the variables of two managers, and refuse to choose.
        yield pmix | {"PMIX_NAMESPACE": "vcsched-step", "PMI_PORT": address, "MPIR_CVAR_PMI_VERSION": "1"}
    finally:
        server.close()
        for each in callers:
            each.close()
