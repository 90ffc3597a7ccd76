"""`vcsched history`: the process that records job history."""

import os
import re
import sys
from typing import Any

import click

from vcsched.cli.controllers import LOGGING_FORMAT, parse_address
from vcsched.history.settings import Settings
from vcsched.kube.workloads import described
from vcsched.kube.workloads.kinds import GROUPS, OWNERS


def _names(_: click.Context, __: click.Parameter, texts: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(name for text in texts for name in text.split(",") if name)


def _url(_: click.Context, __: click.Parameter, text: str) -> str:
    if text and not re.fullmatch(r"https?://[^\s/?#]+(/[^\s?#]*)?", text):
        raise click.BadParameter("write http://HOST:PORT or https://HOST/PATH")
    return text


@click.command(context_settings={"show_default": True})
@click.option(
    "--database",
    envvar="VCSCHED_HISTORY_DATABASE",
    show_envvar=True,
    default="",
    metavar="URL",
    help="sqlite:///PATH or postgresql://USER:PASSWORD@HOST/DATABASE.",
)
@click.option(
    "--database-file",
    default="",
    metavar="PATH",
    help="A file with that URL, in its place. It is read again for each connection, so the password may be rotated.",
)
@click.option("--temporary-storage", is_flag=True, help="Warn users that the database is lost with this pod.")
@click.option(
    "--retention-days",
    type=click.IntRange(1, 36500),
    default=Settings.retention_days,
    help="How long a job is kept after its end.",
)
@click.option(
    "--delete-finished-after-days",
    type=click.IntRange(0, 36500),
    default=0,
    help="Delete recorded jobs from the cluster, with their pods and logs, so long after their end; 0 for never.",
)
@click.option(
    "--prometheus-url",
    default="",
    metavar="URL",
    callback=_url,
    help="A Prometheus with NVIDIA's DCGM exporter, to record the load of GPUs and apply the idle times of Queues.",
)
@click.option("--kubeconfig", default="", help="Default: $KUBECONFIG, the pod's account, or ~/.kube/config.")
@click.option("--address", default="127.0.0.1:11252", callback=parse_address, help="Probes, and local answers.")
@click.option("--listen-address", default="", callback=parse_address, help="Plain /metrics, such as :8081.")
@click.option("--secure-address", default="", callback=parse_address, help="Answers and /metrics over TLS.")
@click.option("--secure-cert-dir", default="", help="Folder with its tls.crt and tls.key. Default: self-signed.")
@click.option("--secure-secret", default="", help="Or else NAMESPACE/NAME of a Secret; filled if it is empty.")
@click.option("--reader", default="", help="The scheduler's user name. Without it, only this machine is answered.")
@click.option(
    "--scheduler-name",
    "scheduler_names",
    multiple=True,
    default=["volcano"],
    callback=_names,
    help="Scheduler names whose jobs are recorded, as for the scheduler.",
)
@click.option("--default-queue", default="default", help="Queue of jobs that name none, as for the scheduler.")
@click.option("--gangs-from", multiple=True, callback=_names, help="Sources of gangs, as for the scheduler.")
@click.option("--workload-kinds", default="", help="Further kinds of workloads, as for the scheduler.")
@click.option("--team-namespaces", multiple=True, callback=_names, help="Teams without a label, as for the scheduler.")
@click.option(
    "--allow-rollback",
    is_flag=True,
    help="Only mark the database so that an earlier release opens it, and exit. The next start undoes that.",
)
@LOGGING_FORMAT
def history(kubeconfig: str, logging_format: str, allow_rollback: bool, **flags: Any) -> None:
    """Run the process that records job history. `vcsched jobs --all` and `vcsched usage` read it."""
    if not (flags["database"] or flags["database_file"]):
        raise click.UsageError("give --database or --database-file")
    if not {GROUPS, OWNERS}.issuperset(flags["gangs_from"]):
        raise click.BadParameter(f"write {GROUPS}, {OWNERS} or both", param_hint="--gangs-from")
    if (days := flags["delete_finished_after_days"]) and (
        flags["temporary_storage"] or days >= flags["retention_days"]
    ):
        raise click.BadParameter(
            "the record must outlast the job: write fewer days than --retention-days, and use no --temporary-storage",
            param_hint="--delete-finished-after-days",
        )
    try:
        described.register(flags["workload_kinds"])
    except ValueError as error:
        raise click.BadParameter(str(error), param_hint="--workload-kinds") from None
    default = "" if "KUBERNETES_SERVICE_HOST" in os.environ else "~/.kube/config"
    settings = Settings(kubeconfig=kubeconfig or os.environ.get("KUBECONFIG") or default, **flags)

    from vcsched.daemon import klog
    from vcsched.history import app  # --help need not wait for the database libraries

    klog.set_up(2, logging_format=logging_format)
    sys.exit(app.prepare_rollback(settings) if allow_rollback else app.main(settings))
