"""`vcsched sandbox`: opens a shell on a simulated GPU cluster, as used by docs/tasks/tutorial.md."""

import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path

import click

from vcsched.cli import shipped
from vcsched.cli.common.command import Command
from vcsched.cli.demo.stage import Program, check_running, controllers_arguments, scheduler_arguments
from vcsched.client.polling import poll
from vcsched.kube.keys import NVIDIA_GPU
from vcsched.simulator.process import ApiServerProcess
from vcsched.simulator.world import World, with_runner

_GPUS = 8
_START_S = 120.0
_NOT_INHERITED = ("ENV", "BASH_ENV", "PROMPT_COMMAND", "VCSCHED_TOKEN", "VCSCHED_NAMESPACE")


@click.command(cls=Command, epilog="Example: vcsched sandbox --nodes 20")
@click.option("--nodes", type=click.IntRange(min=1), default=4, show_default=True, help="Number of nodes with 8 GPUs.")
def sandbox(nodes: int) -> None:
    """Open a shell on a simulated GPU cluster.

    The scheduler and the controllers run as the chart installs them, with reclaim and the job history turned on. In
    the shell, vcsched and kubectl use this cluster. No container runs, and everything is discarded when you exit.
    """
    for number in (signal.SIGTERM, signal.SIGHUP):  # so that the processes and their files are cleaned up
        signal.signal(number, signal.default_int_handler)
    world = World(start=datetime.now(UTC))
    world.nodes(nodes, cpu=64, memory="512Gi", resources={NVIDIA_GPU: _GPUS})
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="vcsched-sandbox-")))
        kubeconfig = stack.enter_context(ApiServerProcess([*world.objects(), *with_runner()])).write_kubeconfig(
            folder / "kubeconfig"
        )
        (folder / "scheduler.conf").write_text(shipped.sharing_configuration())
        address, of_history = _free_addresses()
        history = stack.enter_context(Program("history", _history_arguments(kubeconfig, of_history), folder))
        controllers = stack.enter_context(Program("controllers", controllers_arguments(kubeconfig), folder))
        flags = [*arguments(kubeconfig, address), f"--history-url=http://{of_history}"]
        scheduler = stack.enter_context(Program("scheduler", flags, folder))
        _await_start(
            scheduler, {scheduler: "all initial lists", controllers: "controllers started", history: "caught up"}
        )
        click.echo(f"A simulated cluster with {nodes * _GPUS:,} GPUs is ready. Try `vcsched nodes`; `exit` removes it.")
        click.echo(f"Web page: {scheduler.page()}")
        status = _run_shell(kubeconfig, address)
        check_running(scheduler, controllers, history)
    raise SystemExit(status)


def arguments(kubeconfig: Path, address: str) -> list[str]:
    """Return the command line of a scheduler that answers on `address`. Its configuration is beside the kubeconfig."""
    conf = kubeconfig.with_name("scheduler.conf")
    return [*scheduler_arguments(kubeconfig, fast=False), f"--scheduler-conf={conf}", f"--healthz-address={address}"]


def _history_arguments(kubeconfig: Path, address: str) -> list[str]:
    database = f"sqlite:///{kubeconfig.with_name('history.db')}"
    as_scheduler = [flag for flag in shipped.scheduler_flags() if flag.startswith("--gangs-from=")]
    return ["history", *as_scheduler, f"--kubeconfig={kubeconfig}", f"--database={database}", f"--address={address}"]


def _free_addresses() -> list[str]:
    """Return two different addresses on the loopback interface."""
    with socket.create_server(("127.0.0.1", 0)) as first, socket.create_server(("127.0.0.1", 0)) as second:
        return [f"127.0.0.1:{probe.getsockname()[1]}" for probe in (first, second)]


def _await_start(scheduler: Program, awaited: dict[Program, str]) -> None:
    """Wait until each program has logged the text that `awaited` gives for it.

    Raises `ClickException` if a program exits or takes too long.
    """

    def have_started() -> bool:
        check_running(*awaited)
        return bool(scheduler.page()) and all(text in program.log for program, text in awaited.items())

    if not poll(have_started, _START_S):
        logs = "\n".join(program.log[-1000:] for program in awaited)
        raise click.ClickException(f"the sandbox did not start within {_START_S:.0f} s:\n{logs}")


def _run_shell(kubeconfig: Path, address: str) -> int:
    """Run a shell whose commands go to the simulated cluster, and return its exit status.

    The shell reads no startup file. A startup file that exports KUBECONFIG would send the user's experiments to a real
    cluster.
    """
    environment = {name: value for name, value in os.environ.items() if name not in _NOT_INHERITED}
    environment |= {
        "KUBECONFIG": str(kubeconfig),
        "KUBECACHEDIR": str(kubeconfig.with_name("cache")),
        "HISTFILE": str(kubeconfig.with_name("history")),  # with its default size, bash would truncate the user's
        "VCSCHED_DAEMON": f"http://{address}",
        "PATH": os.pathsep.join([str(Path(sys.executable).parent), *os.get_exec_path()]),
        "PS1": "(sandbox) $ ",
    }
    bash = shutil.which("bash")
    return subprocess.run([bash, "--norc"] if bash else ["/bin/sh"], env=environment, check=False).returncode
