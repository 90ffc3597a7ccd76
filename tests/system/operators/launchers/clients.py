"""Each launcher in a virtual environment of its own, since their dependencies conflict.

python -m tests.system.operators.launchers.clients     # installs them
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

PACKAGES = {
    "torchx": ["torchx[kubernetes]==0.7.0"],
    "torchx-nightly": ["torchx-nightly[kubernetes]==2026.10.26"],
    "kubespawner": ["jupyterhub-kubespawner==7.1.0"],
    "airflow": ["apache-airflow==3.4.1", "apache-airflow-providers-cncf-kubernetes==12.1.0"],
}
FOLDER = Path(__file__).parents[4] / "build" / "tools" / "launchers"


def python_of(name: str) -> str:
    """Return the interpreter for a launcher. TorchX 0.7.0 uses `ast.Str`, which Python 3.14 has removed."""
    if name != "torchx":
        return sys.executable
    found = next(filter(None, (shutil.which(f"python3.{minor}", path=os.defpath) for minor in (13, 12, 11))), None)
    assert found, "TorchX 0.7.0 needs the system's python3.11, 3.12 or 3.13"
    return found


def programs(name: str) -> Path:
    """Return the folder with a launcher's programs, and install it unless it is there."""
    home, wanted = FOLDER / name, " ".join([python_of(name), *PACKAGES[name]])
    if not (stamp := home / "installed").exists() or stamp.read_text() != wanted:
        subprocess.run([python_of(name), "-m", "venv", "--clear", str(home)], check=True)
        subprocess.run([home / "bin/pip", "install", "-q", "--disable-pip-version-check", *PACKAGES[name]], check=True)
        stamp.write_text(wanted)
    return home / "bin"


if __name__ == "__main__":
    for each in PACKAGES:
        programs(each)
