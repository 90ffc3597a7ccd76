"""The flags of the scheduler daemon: Volcano's (spec 02 §1.2), and those of vcsched.

`FLAGS` lists each flag with its default and its help text. `read_options` returns a frozen `Options`, whose fields are
the flags' names with underscores. The module `gates` evaluates feature gates, because their defaults depend on the API
server's version.
"""

import logging
import platform
import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any, NoReturn

from vcsched.built import built
from vcsched.daemon.options import gates, pflag
from vcsched.daemon.options.pflag import (
    ARRAY,
    BOOL,
    DURATION,
    FLOAT,
    GATES,
    INT,
    INT32,
    SLICE,
    STRING,
    UINT32,
    Flag,
    FlagError,
    HelpWanted,
)
from vcsched.kube.workloads import described

log = logging.getLogger(__name__)
_V2 = logging.INFO - 2


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """The values of the daemon's command-line flags, which `FLAGS` describes. Durations are in seconds."""

    master: str
    kubeconfig: str
    kube_api_qps: float
    kube_api_burst: int
    ca_cert_file: str
    tls_cert_file: str
    tls_private_key_file: str
    lock_object_namespace: str
    scheduler_name: tuple[str, ...]
    scheduler_conf: str
    schedule_period: float
    schedule_at_once: bool
    gangs_from: tuple[str, ...] = ()
    team_namespaces: tuple[str, ...] = ()
    force_delete: str = "annotated"
    node_autoscaling: str = "auto"
    node_wait: float = 900.0
    workload_kinds: str = ""
    resync_period: float
    default_queue: str
    version: bool
    listen_address: str
    healthz_address: str
    enable_healthz: bool
    page_address: str
    history_url: str
    history_token_file: str
    secure_address: str = ""
    secure_cert_dir: str = ""
    secure_secret: str = ""
    caller_namespace: str = ""
    enable_metrics: bool
    enable_pprof: bool
    priority_class: bool
    csi_storage: bool
    minimum_feasible_nodes: int
    minimum_percentage_nodes_to_find: int
    percentage_nodes_to_find: int
    plugins_dir: str
    node_selector: tuple[str, ...]
    cache_dumper: bool
    cache_dump_dir: str
    node_worker_threads: int
    gate_removal_worker_num: int
    ignored_provisioners: tuple[str, ...]
    resource_sync_timeout: float
    disable_default_scheduler_config: bool
    scheduler_sharding_mode: str
    scheduler_sharding_name: str
    feature_gates: tuple[tuple[str, bool], ...]
    leader_elect: bool
    leader_elect_lease_duration: float
    leader_elect_renew_deadline: float
    leader_elect_retry_period: float
    leader_elect_resource_lock: str
    leader_elect_resource_name: str
    leader_elect_resource_namespace: str
    v: int
    logging_format: str = "text"
    seed: int
    session_timeout: float
    silent: tuple[str, ...] = field(compare=False)
    """The flags that were set to other than their defaults, but have no effect in vcsched."""

    @property
    def serves_tls(self) -> bool:
        """Whether the health server uses TLS. It does only if the CA, certificate and key files are all given."""
        return bool(self.ca_cert_file and self.tls_cert_file and self.tls_private_key_file)

    @property
    def is_sharded(self) -> bool:
        """Whether a NodeShard says which nodes to use."""
        return self.scheduler_sharding_mode in ("hard", "soft")

    @property
    def lease_namespace(self) -> str:
        """The namespace of the leader lease. The deprecated `--lock-object-namespace` takes precedence."""
        return self.lock_object_namespace or self.leader_elect_resource_namespace


FLAGS: tuple[Flag, ...] = (
    Flag("master", STRING, "", "address of the API server, instead of the kubeconfig's"),
    Flag("kubeconfig", STRING, "", "path of a kubeconfig; without it and --master, the in-cluster login"),
    Flag("kube-api-qps", FLOAT, 2000.0, "requests per second to the API server"),
    Flag("kube-api-burst", INT, 2000, "largest burst of requests to the API server"),
    Flag("ca-cert-file", STRING, "", "CA for client certificates of the health server"),
    Flag("tls-cert-file", STRING, "", "certificate of the health server; TLS needs this, the key and the CA"),
    Flag("tls-private-key-file", STRING, "", "key of the health server's certificate"),
    Flag(
        "lock-object-namespace",
        STRING,
        "",
        "deprecated, use --leader-elect-resource-namespace",
    ),
    Flag("scheduler-name", ARRAY, ("volcano",), "schedule pods with this spec.schedulerName; repeatable"),
    Flag("scheduler-conf", STRING, "", "path of the configuration file"),
    Flag("schedule-period", DURATION, 1.0, "pause between two sessions"),
    Flag("schedule-at-once", BOOL, False, "start a session early when a job arrives that could start"),
    Flag("gangs-from", SLICE, (), "also form gangs from: groups (of other APIs), owners (Jobs, JobSets and others)"),
    Flag("team-namespaces", SLICE, (), "namespaces that count as teams without the label vcsched.io/team"),
    Flag("workload-kinds", STRING, "", "further kinds of owners and their roles, as a YAML list"),
    Flag(
        "force-delete", STRING, "annotated", "pods to end on a dead node: annotated, batch (those of all jobs), never"
    ),
    Flag("node-autoscaling", STRING, "auto", "whether an autoscaler adds nodes: auto (detect it), true, false"),
    Flag("node-wait", DURATION, 900.0, "how long a job waits for an autoscaler's nodes"),
    Flag("resync-period", DURATION, 0.0, "accepted, watches need no resync"),
    Flag("default-queue", STRING, "default", "queue of PodGroups that name none; created at startup"),
    Flag("version", BOOL, False, "print the version and exit"),
    Flag("listen-address", STRING, ":8080", "address of /metrics and /debug/pprof, without TLS or token"),
    Flag("healthz-address", STRING, ":11251", "address of /healthz"),
    Flag("enable-healthz", BOOL, False, "serve /healthz and /readyz"),
    Flag("page-address", STRING, "", "address of the web page; off by default"),
    Flag("history-url", STRING, "", "URL of `vcsched history`, to which /history is forwarded"),
    Flag("history-token-file", STRING, "", "file with a token for the audience vcsched-history"),
    Flag("secure-address", STRING, "", "address of questions, page and metrics over TLS, for callers with a token"),
    Flag("secure-cert-dir", STRING, "", "folder with its tls.crt and tls.key; an https history must have the same"),
    Flag("secure-secret", STRING, "", "or else NAMESPACE/NAME of a Secret with them, which is filled if it is empty"),
    Flag("caller-namespace", STRING, "", "namespace of the ServiceAccount vcsched-caller, whose tokens name a user"),
    Flag("enable-metrics", BOOL, False, "serve /metrics"),
    Flag("enable-pprof", BOOL, False, "serve /debug/pprof"),
    Flag("priority-class", BOOL, True, "watch PriorityClasses"),
    Flag("csi-storage", BOOL, True, "provision volumes only where CSI drivers report free capacity"),
    Flag("minimum-feasible-nodes", INT32, 100, "examine all nodes of a cluster up to this size"),
    Flag("minimum-percentage-nodes-to-find", INT32, 5, "lower bound of the adaptive percentage"),
    Flag(
        "percentage-nodes-to-find",
        INT32,
        0,
        "percentage of feasible nodes after which the search ends; 0: all",
    ),
    Flag("plugins-dir", STRING, "", "directory of custom plugins (*.py with a callable New)"),
    Flag("node-selector", SLICE, (), "serve only nodes with one of these labels, each key:value"),
    Flag("cache-dumper", BOOL, True, "dump the cache on SIGUSR1 and SIGUSR2"),
    Flag("cache-dump-dir", STRING, "/tmp", "directory of the dumps"),
    Flag("node-worker-threads", UINT32, 20, "accepted, nodes need no workers"),
    Flag("gate-removal-worker-num", INT, 5, "queue allocation gates that are removed at a time"),
    Flag("ignored-provisioners", SLICE, (), "accepted, CSINodes decide the limits of volumes"),
    Flag("resource-sync-timeout", DURATION, 60.0, "how long to wait for the initial lists; 0: do not wait"),
    Flag("disable-default-scheduler-config", BOOL, False, "do not start without a valid --scheduler-conf"),
    Flag("scheduler-sharding-mode", STRING, "none", "hard: use only the nodes of a NodeShard; soft: prefer them"),
    Flag("scheduler-sharding-name", STRING, "volcano", "name of that NodeShard"),
    Flag("feature-gates", GATES, (), "Name=true|false, comma separated"),
    Flag("log-flush-frequency", DURATION, 5.0, "accepted, the log is not buffered"),
    Flag("leader-elect", BOOL, True, "run only while holding the leader lease"),
    Flag("leader-elect-lease-duration", DURATION, 15.0, "how long a lease holds without renewal"),
    Flag("leader-elect-renew-deadline", DURATION, 10.0, "how long the leader tries to renew before it gives up"),
    Flag("leader-elect-retry-period", DURATION, 2.0, "pause between attempts to acquire or renew the lease"),
    Flag("leader-elect-resource-lock", STRING, "leases", "accepted, a Lease is always used"),
    Flag("leader-elect-resource-name", STRING, "volcano", "name of the Lease"),
    Flag("leader-elect-resource-namespace", STRING, "volcano-system", "namespace of the Lease"),
    Flag("v", INT32, 0, "verbosity of the log", "v"),
    Flag("logging-format", STRING, "text", "format of the log: text or json"),
    Flag("seed", INT, 0, "random seed for ties; the same input and seed give the same output"),
    Flag("session-timeout", DURATION, 120.0, "end the process when a session hangs for this long; 0: never"),
    # Of klog's other flags none changes anything: the log goes to stderr.
    Flag("vmodule", STRING, "", "accepted, without effect"),
    Flag("logtostderr", BOOL, True, "accepted, without effect"),
    Flag("alsologtostderr", BOOL, False, "accepted, without effect"),
    Flag("stderrthreshold", STRING, "INFO", "accepted, without effect"),
    Flag("log-file", STRING, "", "accepted, without effect"),
    Flag("log-dir", STRING, "", "accepted, without effect"),
    Flag("log-file-max-size", INT, 1800, "accepted, without effect"),
    Flag("skip-headers", BOOL, False, "accepted, without effect"),
    Flag("skip-log-headers", BOOL, False, "accepted, without effect"),
    Flag("add-dir-header", BOOL, False, "accepted, without effect"),
    Flag("one-output", BOOL, False, "accepted, without effect"),
    Flag("log-backtrace-at", STRING, "", "accepted, without effect"),
    Flag("legacy-stderr-threshold-behavior", BOOL, False, "accepted, without effect"),
)

_FIELDS = frozenset(Options.__slots__)

SILENT_VARIABLES = frozenset({"BATCH_BIND_NUM", "PANIC_ON_ERROR"})
"""Environment variables that Volcano reads and vcsched ignores: binds are not batched, and accounting never panics."""


def parse_options(arguments: Sequence[str]) -> tuple[Options, tuple[str, ...]]:
    """Parse a command line. Return the options and a log line for each flag. Raises `FlagError` or `HelpWanted`."""
    values = pflag.parse(FLAGS, arguments)
    chosen: dict[str, Any] = {name.replace("-", "_"): value for name, value in values.items()}
    shown = tuple(f'FLAG: --{f.name}="{f.kind.show(values[f.name])}"' for f in sorted(FLAGS, key=_by_name))
    silent = tuple(f"--{flag.name}" for flag in FLAGS if flag.is_silent and values[flag.name] != flag.default)
    return Options(**{name: value for name, value in chosen.items() if name in _FIELDS}, silent=silent), shown


def read_options(command: str, arguments: Sequence[str]) -> tuple[Options, tuple[str, ...]]:
    """Parse and validate a command line, and return the options and a log line for each flag.

    For `--help`, `--version` or an invalid flag, print a message and exit.
    """
    try:
        options, shown = parse_options(arguments)
    except HelpWanted:
        sys.stdout.write(pflag.usage(command, FLAGS))
        raise SystemExit(0) from None
    except FlagError as error:
        sys.stderr.write(f"{pflag.usage(command, FLAGS)}{error}\n")
        raise SystemExit(2) from None
    if options.version:
        sys.stdout.write(version_text())
        raise SystemExit(0)
    if options.lock_object_namespace:
        sys.stderr.write("Flag --lock-object-namespace has been deprecated, use --leader-elect-resource-namespace\n")
    if options.force_delete not in ("annotated", "batch", "never"):
        sys.stderr.write(f'--force-delete is "{options.force_delete}"; write annotated, batch or never\n')
        raise SystemExit(2)
    if options.logging_format not in ("text", "json"):
        sys.stderr.write(f'--logging-format is "{options.logging_format}"; write text or json\n')
        raise SystemExit(2)
    if options.node_autoscaling not in ("auto", "true", "false"):
        sys.stderr.write(f'--node-autoscaling is "{options.node_autoscaling}"; write auto, true or false\n')
        raise SystemExit(2)
    if not 0 < options.node_wait <= 86400:
        sys.stderr.write("--node-wait must be above 0s and at most 24h\n")
        raise SystemExit(2)
    if unknown := [name for name in options.gangs_from if name not in ("groups", "owners")]:
        sys.stderr.write(f'--gangs-from has "{unknown[0]}"; write groups, owners, or groups,owners\n')
        raise SystemExit(2)
    try:
        if described.sources_in(options.workload_kinds) and "owners" not in options.gangs_from:
            raise ValueError("it needs --gangs-from=owners")
    except ValueError as error:
        sys.stderr.write(f"--workload-kinds: {error}\n")
        raise SystemExit(2) from None
    problem = election_problem(options)
    if problem:
        _fail(problem)
    return options, shown


def log_flags(shown: Sequence[str]) -> None:
    """Log every flag at verbosity 2. Call this once logging is set up."""
    for line in shown:
        log.log(_V2, "%s", line)


def election_problem(options: Options) -> str:
    """Return why the leader election flags are invalid, or "" if they are valid."""
    if not options.leader_elect:
        return ""
    lease, renew, retry = (
        options.leader_elect_lease_duration,
        options.leader_elect_renew_deadline,
        options.leader_elect_retry_period,
    )
    texts = (
        (lease > 0, "--leader-elect-lease-duration must be greater than 0"),
        (renew > 0, "--leader-elect-renew-deadline must be greater than 0"),
        (retry > 0, "--leader-elect-retry-period must be greater than 0"),
        (lease > renew, "--leader-elect-lease-duration must be greater than --leader-elect-renew-deadline"),
        (
            renew > 1.2 * retry,
            "--leader-elect-renew-deadline must be greater than 1.2 times --leader-elect-retry-period",
        ),
        (bool(options.leader_elect_resource_lock), "--leader-elect-resource-lock must not be empty"),
        (bool(options.leader_elect_resource_name), "--leader-elect-resource-name must not be empty"),
        (bool(options.lease_namespace), "--leader-elect-resource-namespace must not be empty"),
    )
    return next((text for good, text in texts if not good), "")


def doubts(options: Options, environment: Iterable[str] = ()) -> list[str]:
    """Return warnings about options that are valid but probably not intended, or that have no effect.

    `environment` has the names of the environment variables that are set.
    """
    found = gates.unknown(name for name, _ in options.feature_gates)
    silent = [*options.silent, *sorted(SILENT_VARIABLES.intersection(environment))]
    silent += [f"feature gate {name}" for name in gates.silent(options.feature_gates)]
    if silent:
        found.append(f"without effect here: {', '.join(silent)}")
    if (mode := options.scheduler_sharding_mode) != "none" and not options.is_sharded:
        found.append(f'--scheduler-sharding-mode is "{mode}", which acts as none; write none, hard or soft')
    for item in options.node_selector:
        key, _, value = item.partition(":")
        if not key.strip() or not value.strip():
            found.append(f'--node-selector has "{item}", which selects nothing; write key:value')
    default = {flag.name: flag.default for flag in FLAGS}
    if options.scheduler_name != default["scheduler-name"]:
        name = f"--scheduler-name is {', '.join(options.scheduler_name)}"
        if options.leader_elect and options.leader_elect_resource_name == default["leader-elect-resource-name"]:
            found.append(
                f"{name} but the lease is the one of every scheduler; give --leader-elect-resource-name if another "
                "one is to be active beside this one"
            )
        elif not options.node_selector and not options.is_sharded:
            found.append(
                f"{name}, and a scheduler of another name would use the same nodes: two may fill one node at the "
                "same moment; give each its own with --node-selector"
            )
    return found


def version_text() -> str:
    """The six lines of `--version`."""
    this, unknown = built(), "Not provided."
    return (
        "API Version: v1alpha1\n"
        f"Version: {this.version}\n"
        f"Git SHA: {this.revision or unknown}\n"
        f"Built At: {this.date or unknown}\n"
        f"Go Version: none, {platform.python_implementation()} {platform.python_version()}\n"
        f"Go OS/Arch: {sys.platform}/{platform.machine()}\n"
    )


def _by_name(flag: Flag) -> str:
    return flag.name


def _fail(message: str) -> NoReturn:
    sys.stderr.write(f"{message}\n")
    raise SystemExit(1)
