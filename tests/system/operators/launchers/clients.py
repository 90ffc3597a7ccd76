"""Each launcher in a virtual environment of its own, since their dependencies conflict.

python -m tests.system.operators.launchers.clients     # installs them
"""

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


def programs(name: str) -> Path:
    """Return the folder with a launcher's programs, and install it unless it is there."""
    home, wanted = FOLDER / name, " ".join(PACKAGES[name])
    if not (stamp := home / "installed").exists() or stamp.read_text() != wanted:
        subprocess.run([sys.executable, "-m", "venv", "--clear", str(home)], check=True)
        subprocess.run([home / "bin/pip", "install", "-q", "--disable-pip-version-check", *PACKAGES[name]], check=True)
        stamp.write_text(wanted)
    return home / "bin"


if __name__ == "__main__":
    for each in PACKAGES:
        programs(each)
