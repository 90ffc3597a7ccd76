"""The termination message, and the pod that the daemon's own events are about."""

import logging

from vcsched.daemon.own_pod import TerminationMessage, own_pod
from vcsched.kube.link import Reference


def logger(path):
    made = logging.Logger("test")
    made.addHandler(TerminationMessage(path))
    return made


def test_the_first_critical_message_is_the_termination_message(tmp_path):
    (path := tmp_path / "termination-log").touch()
    log = logger(path)

    log.error("not fatal")
    log.critical("cannot start: %s", "x" * 5000)
    log.critical("a consequence")

    assert path.read_text() == ("cannot start: " + "x" * 5000)[:4096]


def test_outside_a_pod_no_file_is_made(tmp_path):
    logger(tmp_path / "termination-log").critical("cannot start")

    assert list(tmp_path.iterdir()) == []


def test_the_downward_api_names_the_pod():
    environment = {"POD_NAME": "s-1", "POD_NAMESPACE": "batch", "POD_UID": "u"}

    assert own_pod(environment, "volcano-system") == Reference("Pod", "batch", "s-1", "u")
