"""`vcsched controllers`: the controllers process. Flags have Volcano's names where they mean the same."""

import os
import sys
from collections.abc import Callable
from typing import Any

import click

from vcsched.controllers.settings import (
    CONTROLLERS,
    JOB_PLUGINS,
    Address,
    QueueRules,
    Settings,
    WebhookSettings,
    enabled_controllers,
)
from vcsched.kube.settings import LeaseSettings

_FILE = click.Path(exists=True, dir_okay=False)
LOGGING_FORMAT = click.option(
    "--logging-format", type=click.Choice(["text", "json"]), default="text", help="Format of the log."
)


def _controllers(_: click.Context, __: click.Parameter, text: str) -> frozenset[str]:
    try:
        return enabled_controllers(text)
    except ValueError as error:
        raise click.BadParameter(str(error)) from None


def _plugins(_: click.Context, __: click.Parameter, text: str) -> frozenset[str]:
    names = frozenset(name.strip() for name in text.split(",")) - {""}
    if unknown := sorted(names - set(JOB_PLUGINS)):
        raise click.BadParameter(f"there is no job plugin {unknown[0]!r}; the names are {', '.join(JOB_PLUGINS)}")
    return names


def parse_address(_: click.Context, __: click.Parameter, text: str) -> Address | None:
    if not text:
        return None
    host, colon, port = text.rpartition(":")
    if not colon or not port.isdecimal() or int(port) > 65535:
        raise click.BadParameter(f"{text!r} is not an address; write HOST:PORT or :PORT")
    return host.strip("[]"), int(port)


def _switch(name: str, default: bool, text: str) -> Callable[[Callable[..., None]], Callable[..., None]]:
    """Declare a boolean flag that is written as Go writes it: `--flag` or `--flag=false`."""
    return click.option(name, type=bool, default=default, is_flag=False, flag_value=True, help=text)


@click.command("controllers", context_settings={"help_option_names": ["-h", "--help"], "show_default": True})
@click.option("--kubeconfig", default="", help="Default: $KUBECONFIG, the pod's account, or ~/.kube/config.")
@click.option("--master", default="", help="URL of the API server; overrides the kubeconfig's.")
@click.option(
    "--controllers",
    default="*",
    callback=_controllers,
    help=f"Controllers to run, such as '*,-podgroup' or 'job,queue'. Names: {', '.join(CONTROLLERS)}.",
)
@click.option(
    "--scheduler-name",
    multiple=True,
    default=["volcano"],
    help="Pods of these schedulers get PodGroups; the first is the default of jobs. Repeatable.",
)
@click.option(
    "--disable-job-plugins",
    default="",
    callback=_plugins,
    help="Job plugins to refuse, separated by commas. Without ssh no access to Secrets is needed.",
)
@_switch("--leader-elect", True, "Write only while holding the lease.")
@click.option(
    "--leader-elect-resource-namespace", default="volcano-system", help="Namespace of the lease and of --configmap."
)
@click.option("--leader-elect-resource-name", default="vc-controller-manager", help="Name of the lease.")
@click.option("--configmap", default="volcano-controller-configmap", help="ConfigMap of the HyperNode discovery.")
@click.option(
    "--kube-api-qps",
    type=click.FloatRange(0, min_open=True),
    default=2000.0,
    help="Requests per second to the API server.",
)
@click.option("--kube-api-burst", type=click.IntRange(1), default=2000, help="Requests in a burst.")
@click.option(
    "--worker-threads",
    type=click.IntRange(1, 1000),
    default=16,
    help="Objects that each controller works on at a time.",
)
@click.option(
    "--max-requeue-num",
    type=click.IntRange(-1),
    default=15,
    help="A job is terminated after so many refusals of pods that it needs, other than by a quota; -1 for never.",
)
@_switch("--inherit-owner-annotations", True, "PodGroups of plain pods inherit annotations of the pods' owner.")
@click.option("--healthz-address", default=":11251", callback=parse_address, help="/healthz and /readyz; '' for none.")
@click.option("--listen-address", default=":8081", callback=parse_address, help="Plain /metrics; '' for none.")
@click.option("--secure-address", default="", callback=parse_address, help="/metrics over TLS, with a token.")
@click.option("--secure-cert-dir", default="", help="Folder with its tls.crt and tls.key. Default: self-signed.")
@click.option("--secure-secret", default="", help="Or else NAMESPACE/NAME of a Secret; filled if it is empty.")
@click.option(
    "--webhook-address", default="", callback=parse_address, help="Serve the admission webhook, such as :8443."
)
@_switch("--webhook-checks", True, "If false, the webhook only routes pods and fails interrupted ones.")
@click.option("--tls-cert-file", type=_FILE, help="Certificate of the webhook.")
@click.option("--tls-private-key-file", type=_FILE, help="Key of the webhook.")
@click.option("--admission-conf", type=_FILE, help="Resource groups that the webhook applies to pods.")
@click.option("--max-queue-depth", type=click.IntRange(1), default=5, help="Levels of queues below root.")
@_switch("--enable-root-queue-protection", True, "The webhook refuses changes to the resources of queue root.")
@_switch("--enable-queue-allocated-pods-check", False, "The webhook refuses to delete a queue that has pods.")
@click.option("-v", "--v", "verbosity", default="2", metavar="LEVEL", help="Log level; 4 and more for debugging.")
@LOGGING_FORMAT
def controllers(**flags: Any) -> None:  # fmt: skip
    """Run the controllers of vcjobs, queues, PodGroups, HyperNodes, CronJobs and JobFlows."""
    level = flags["verbosity"].removeprefix("=")  # Go's -v=4
    if not level.isdecimal():
        raise click.BadParameter(f"{level!r} is not a number", param_hint="-v")
    settings = _settings(flags)

    from vcsched.controllers import app  # kopf takes a while to import, which --help need not wait for
    from vcsched.daemon import klog

    klog.set_up(int(level), logging_format=flags["logging_format"])
    sys.exit(app.main(settings, debug=int(level) >= 5))


def _settings(flags: dict[str, Any]) -> Settings:
    webhook = None
    if flags["webhook_address"]:
        if not (flags["tls_cert_file"] and flags["tls_private_key_file"]):
            raise click.UsageError("--webhook-address needs --tls-cert-file and --tls-private-key-file")
        files = flags["tls_cert_file"], flags["tls_private_key_file"], flags["admission_conf"] or ""
        webhook = WebhookSettings(flags["webhook_address"], *files, has_checks=flags["webhook_checks"])
    elif not flags["controllers"]:
        raise click.UsageError("--controllers enables no controller, and there is no --webhook-address")
    kubeconfig = flags["kubeconfig"] or os.environ.get("KUBECONFIG", "")
    if not (kubeconfig or flags["master"] or "KUBERNETES_SERVICE_HOST" in os.environ):
        kubeconfig = "~/.kube/config"
    namespace = flags["leader_elect_resource_namespace"]
    return Settings(
        kubeconfig=kubeconfig,
        master=flags["master"],
        controllers=flags["controllers"],
        scheduler_names=tuple(name for names in flags["scheduler_name"] for name in names.split(",")),
        disabled_plugins=flags["disable_job_plugins"],
        namespace=namespace,
        lease=LeaseSettings(namespace, flags["leader_elect_resource_name"]) if flags["leader_elect"] else None,
        configmap=flags["configmap"],
        qps=flags["kube_api_qps"],
        burst=flags["kube_api_burst"],
        workers=flags["worker_threads"],
        max_requeues=flags["max_requeue_num"],
        inherit_owner_annotations=flags["inherit_owner_annotations"],
        healthz=flags["healthz_address"],
        metrics=flags["listen_address"],
        queue_rules=QueueRules(
            flags["max_queue_depth"], flags["enable_root_queue_protection"], flags["enable_queue_allocated_pods_check"]
        ),
        webhook=webhook,
        secure_address=flags["secure_address"],
        secure_cert_dir=flags["secure_cert_dir"],
        secure_secret=flags["secure_secret"],
    )
