"""Commands import only the large packages that they use, since imports are most of their CPU time."""

import subprocess
import sys

import pytest


def imported_by(modules: str) -> set[str]:
    script = f"import sys, {modules}; print(*sys.modules)"
    return set(subprocess.check_output([sys.executable, "-c", script], text=True).split())


@pytest.mark.slow
def test_a_question_to_the_leader_needs_no_large_package() -> None:
    imported = imported_by("vcsched.cli.main, vcsched.cli.jobs, vcsched.client.access.leader")
    assert not imported & {"aiohttp", "kubernetes", "numpy", "rich", "sqlalchemy", "tenacity"}


@pytest.mark.slow
def test_the_controllers_load_kopf_only_for_the_webhook() -> None:
    assert "kopf" not in imported_by("vcsched.cli.controllers, vcsched.controllers.app")


@pytest.mark.slow
def test_the_io_process_is_forked_with_what_watches_need_and_without_the_threads_of_numpy() -> None:
    imported = imported_by("vcsched.cli.run, vcsched.daemon.io_process")
    assert "vcsched.kube.http.streams" in imported
    assert not imported & {"kubernetes", "numpy"}
