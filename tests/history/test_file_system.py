"""The history starts no SQLite database on a network file system, and tells its users why."""

import asyncio
import os
from contextlib import suppress

import pytest
from click.testing import CliRunner

from tests.support.controlplane.launch import ports_of, reserve_ports
from tests.support.e2e.installation import as_installed
from tests.system.e2e.credentials import fetch
from vcsched.cli.main import main
from vcsched.history import app
from vcsched.history.settings import Settings
from vcsched.history.store import file_system
from vcsched.history.store.database import engine_of
from vcsched.simulator.cluster import ApiServer


@pytest.fixture
def mount(tmp_path, monkeypatch):
    """A function that lists `tmp_path` as a file system of some type."""

    def as_type(kind):
        device = f"{os.major(tmp_path.stat().st_dev)}:{os.minor(tmp_path.stat().st_dev)}"
        lines = [
            "21 1 9999:1 / /other rw - nfs4 server:/other rw",
            f"36 21 {device} / /data rw shared:1 - {kind} source rw",
        ]
        (tmp_path / "mountinfo").write_text("\n".join(lines))
        monkeypatch.setattr(file_system, "MOUNTS", tmp_path / "mountinfo")

    return as_type


@pytest.mark.parametrize(("kind", "is_refused"), [("nfs4", True), ("cifs", True), ("ext4", False), ("overlay", False)])
def test_only_a_new_database_on_a_network_file_system_is_refused(mount, tmp_path, kind, is_refused):
    engine = engine_of(f"sqlite:///{tmp_path}/history.db")
    assert file_system.refusal(engine) == ""
    mount(kind)

    assert bool(file_system.refusal(engine)) == is_refused
    (tmp_path / "history.db").touch()
    assert file_system.refusal(engine) == ""


@pytest.mark.slow
@pytest.mark.parametrize("has_process", [True, False])
def test_usage_says_what_to_set_and_the_installation_is_ready(mount, tmp_path, has_process):
    def ask():
        with as_installed(kubeconfig, *[f"--history-url={url}"] * has_process) as daemon:
            return fetch(f"{url}/readyz")[0], CliRunner().invoke(main, ["usage", f"--daemon={daemon.healthz}"])

    async def while_it_runs():
        settings = Settings(f"sqlite:///{tmp_path}/history.db", kubeconfig=str(kubeconfig), address=("127.0.0.1", port))
        running = asyncio.create_task(app._run(settings))
        try:
            return await asyncio.to_thread(ask)
        finally:
            running.cancel()
            with suppress(asyncio.CancelledError):
                await running

    mount("nfs4")
    with ApiServer() as server:
        kubeconfig = server.write_kubeconfig(tmp_path / "kubeconfig")
        (reserved,) = reserve_ports(1)
        (port,) = ports_of([reserved])
        url = f"http://127.0.0.1:{port}"
        with reserved:
            status, done = asyncio.run(while_it_runs())

    assert (status, done.exit_code != 0, "nfs4" in done.output) == (200, True, has_process)
    assert "custom.history_storage_class" in done.output
    assert not (tmp_path / "history.db").exists()
