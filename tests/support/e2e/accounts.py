"""The scheduler's service accounts, and the types of the end-to-end fixtures."""

import subprocess
from collections.abc import Callable

from tests.support.e2e.daemon import Daemon

OUR_ACCOUNT = "vcsched-scheduler"
REFERENCE_ACCOUNT = "volcano-scheduler"

Kubectl = Callable[..., subprocess.CompletedProcess[str]]
StartDaemon = Callable[..., Daemon]
