"""Starts a real Slurm of four nodes on this machine. Its processes have a network of their own, with only loopback."""

import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

NODES, CPUS, GPUS = 4, 64, 16
_CONF = """
ClusterName=reference
SlurmctldHost=localhost
SlurmUser=root
AuthType=auth/none
CredType=cred/none
StateSaveLocation={home}
SlurmctldPidFile={home}/controller.pid
SlurmctldLogFile={home}/controller.log
SlurmdSpoolDir={home}/%n
SlurmdPidFile={home}/%n.pid
SlurmdLogFile={home}/%n.log
SlurmdParameters=config_overrides
SchedulerParameters=batch_sched_delay=0,sched_min_interval=0,sched_interval=1
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
GresTypes=gpu
MailProg=/bin/true
NodeName=t-[0-{last}] NodeHostname=localhost NodeAddr=127.0.0.1 Port=[7000-700{last}] CPUs={cpus} Gres=gpu:{gpus}
PartitionName=all Nodes=ALL Default=YES
"""


@contextmanager
def slurm() -> Iterator[Path]:
    """Yield a folder for jobs while Slurm runs. The calling program is first started again in the new network."""
    if not os.environ.get("HAS_OWN_NETWORK"):
        os.execvp("unshare", ["unshare", "--net", "env", "HAS_OWN_NETWORK=1", sys.executable, *sys.orig_argv[1:]])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["ip", "address", "add", "127.0.0.2/8", "dev", "lo"], check=True)  # for AI_ADDRCONFIG
    with tempfile.TemporaryDirectory() as name, ExitStack() as daemons:
        home = Path(name)
        for number in range(GPUS):  # Slurm wants a device file for each GPU; these are copies of /dev/null
            os.mknod(home / f"gpu{number}", 0o20600, os.makedev(1, 3))
        (home / "gres.conf").write_text(f"Name=gpu File={home}/gpu[0-{GPUS - 1}]\n")
        (home / "slurm.conf").write_text(_CONF.format(home=home, last=NODES - 1, cpus=CPUS, gpus=GPUS))
        os.environ["SLURM_CONF"] = str(home / "slurm.conf")
        for words in ["slurmctld", "-D"], *(["slurmd", "-D", "-N", f"t-{node}"] for node in range(NODES)):
            daemon = daemons.enter_context(subprocess.Popen(words, stderr=subprocess.DEVNULL))
            daemons.callback(daemon.terminate)
        give_up = time.monotonic() + 60
        while subprocess.getoutput("sinfo --noheader --states=idle --format=%D") != str(NODES):
            if time.monotonic() > give_up:
                sys.exit("Slurm has not started:\n" + "".join(each.read_text() for each in home.glob("*.log")))
            time.sleep(0.5)
        yield home
