"""The settings of the controllers process, and the names by which controllers are switched on and off."""

from dataclasses import dataclass
from difflib import get_close_matches

from vcsched.kube.settings import LeaseSettings

CONTROLLERS = ("queue", "podgroup", "hypernode", "job", "gc", "cronjob", "jobflow", "jobtemplate", "retry", "stop")
JOB_PLUGINS = ("env", "svc", "ssh", "pytorch", "tensorflow", "mpi", "ray", "hcclrank")
"""The job plugins, in the order in which they change a pod."""

Address = tuple[str, int]


@dataclass(frozen=True, slots=True)
class QueueRules:
    """The optional checks of Queues (spec 08 §3.1)."""

    max_depth: int = 5
    protect_root: bool = True
    keep_allocated: bool = False  # refuse to delete a queue that has pods


@dataclass(frozen=True, slots=True)
class WebhookSettings:
    """The address and files of the admission webhook.

    If `has_checks` is False, the webhook validates nothing and sets no defaults. It then only assigns pods to the
    scheduler and marks interrupted pods as failed, and needs no objects from the cluster.
    """

    address: Address
    cert_file: str
    key_file: str
    conf_file: str = ""
    has_checks: bool = True


@dataclass(frozen=True, slots=True)
class Settings:
    """The flags of `vcsched controllers`."""

    kubeconfig: str
    master: str
    controllers: frozenset[str]
    scheduler_names: tuple[str, ...]
    disabled_plugins: frozenset[str]
    namespace: str
    lease: LeaseSettings | None
    configmap: str
    qps: float
    burst: int
    workers: int
    max_requeues: int
    inherit_owner_annotations: bool
    healthz: Address | None
    metrics: Address | None
    queue_rules: QueueRules
    webhook: WebhookSettings | None
    secure_address: Address | None = None
    secure_cert_dir: str = ""
    secure_secret: str = ""


def enabled_controllers(text: str) -> frozenset[str]:
    """Return the controllers that a list such as `*,-podgroup` or `job,queue` enables. Raises `ValueError`.

    Volcano's names (`pg-controller`, `gc-controller`, …) are accepted. A list with only exclusions enables all other
    controllers.
    """
    words = [word.strip() for word in text.split(",") if word.strip()]
    excluded = {_controller(word[1:]) for word in words if word[0] == "-" and word != "-sharding-controller"}
    named = [word.removeprefix("+") for word in words if word[0] != "-"]
    included = {_controller(word) for word in named if word != "*"}
    if "*" in named or (words and not named):
        included = set(CONTROLLERS)
    return frozenset(included - excluded)


def _controller(word: str) -> str:
    name = word.lower().removesuffix("-controller")
    name = "podgroup" if name == "pg" else name
    if name not in CONTROLLERS:
        hint = "".join(f" Did you mean {close}?" for close in get_close_matches(name, CONTROLLERS, 1))
        raise ValueError(f"there is no controller {word!r}; the names are {', '.join(CONTROLLERS)}.{hint}")
    return name
