"""The flags of `vcsched history`, as plain values."""

from dataclasses import dataclass, field

Address = tuple[str, int]


@dataclass(frozen=True)
class Settings:
    """The flags of `vcsched history`.

    `scheduler_names`, `default_queue`, `gangs_from`, `workload_kinds` and `team_namespaces` define what a job is and
    which queue it counts against. They must match the scheduler's flags.
    """

    database: str = field(default="", repr=False)
    temporary_storage: bool = False
    retention_days: int = 400
    kubeconfig: str = ""
    address: Address | None = None
    listen_address: Address | None = None
    secure_address: Address | None = None
    secure_cert_dir: str = ""
    secure_secret: str = ""
    reader: str = ""
    scheduler_names: tuple[str, ...] = ("volcano",)
    default_queue: str = "default"
    gangs_from: tuple[str, ...] = ()
    workload_kinds: str = ""
    team_namespaces: tuple[str, ...] = ()
    delete_finished_after_days: int = 0
    database_file: str = ""
    prometheus_url: str = field(default="", repr=False)
    prometheus_login_dir: str = ""
