"""The memory of the scheduler and of the controllers by cluster size, for the table in docs/tasks/install.md.

    python -m benchmarks.sizes [small|medium|large]...

Both run as processes against the embedded API server, which holds a full campus of that size. It does not serve
the controllers' CRDs, so only the `podgroup` controller runs: that one holds the pods and the PodGroups, but no vcjobs.
"""

import re
import subprocess
import sys
import time
from collections import Counter
from functools import partial
from pathlib import Path

from benchmarks import machine
from benchmarks.campus.measure import configuration, evicting
from benchmarks.campus.memory import full
from benchmarks.measures.start import MeasuredDaemon, served, wait
from vcsched.simulator.fragments import Obj

SCALES = {"small": 0.02, "medium": 0.2, "large": 1.0}
RUNNING_S = 10.0


def measure(size: str) -> None:
    """Print the peak resident memory of both programs, from their start until they have been quiet for a while."""
    with served(partial(_counted, size)) as (_, config):
        daemon = MeasuredDaemon(config, "--schedule-period=1s", configuration=evicting(configuration()))
        try:
            wait(lambda: daemon.answers("/readyz"), daemon)
            time.sleep(RUNNING_S)
            print(f"  scheduler    {_peak_mb(daemon.pid):,.0f} MB", flush=True)
        finally:
            daemon.close()
        flags = f"--kubeconfig={config}", "--controllers=podgroup", "--healthz-address=", "--listen-address="
        with subprocess.Popen([sys.executable, "-m", "vcsched", "controllers", *flags]) as controllers:
            try:
                used_s = -RUNNING_S
                while machine.cpu_s(controllers.pid) - used_s > RUNNING_S / 20:
                    used_s = machine.cpu_s(controllers.pid)
                    time.sleep(RUNNING_S)
                print(f"  controllers  {_peak_mb(controllers.pid):,.0f} MB", flush=True)
            finally:
                controllers.kill()


def _counted(size: str) -> list[Obj]:
    objects = full(SCALES[size])
    kinds = Counter(obj["kind"] for obj in objects)
    print(f"{size}: {kinds['Node']:,} nodes, {kinds['Pod']:,} pods, {kinds['PodGroup']:,} PodGroups", flush=True)
    return objects


def _peak_mb(pid: int) -> float:
    statuses = "".join(Path(f"/proc/{each.pid}/status").read_text() for each in machine.family(pid))
    return sum(map(int, re.findall(r"VmHWM:\s+(\d+)", statuses))) * 1024 / 1e6


if __name__ == "__main__":
    for name in sys.argv[1:] or SCALES:
        measure(name)
