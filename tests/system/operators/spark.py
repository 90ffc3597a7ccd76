"""Real Spark, from the package pyspark. Its operator is not run, so only `sparkConf` and templates have an effect.

`spark-submit` creates the driver pod. No container runs, so the driver is then started here, on loopback, with the
properties that Spark has written for that pod.

    python -m tests.system.operators.spark     # installs it
"""

import json
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

from tests.support.e2e.api import Obj
from tests.system.operators.user import User

VERSION = "4.3.0"
FOLDER = Path(__file__).parents[3] / "build" / "tools" / f"pyspark-{VERSION}"
_SUBMIT = FOLDER / "pyspark" / "bin" / "spark-submit"
_START_S = 180
_PROGRAM = "import pyspark, time; context = pyspark.SparkContext(); time.sleep(600)"
_ON_LOOPBACK = {
    "spark.driver.host": "127.0.0.1",
    "spark.driver.bindAddress": "127.0.0.1",
    "spark.driver.port": "0",
    "spark.driver.blockManager.port": "0",
    "spark.ui.enabled": "false",
    "spark.kubernetes.submitInDriver": "false",  # or it would look for the API server of a pod
}


def install() -> None:
    """Install pyspark unless it is there."""
    if not shutil.which("java"):
        sys.exit("Spark needs Java 25 or newer on the PATH")
    if not _SUBMIT.exists():
        flags = ["--quiet", "--no-deps", "--no-compile", "--target", str(FOLDER)]
        subprocess.run([sys.executable, "-m", "pip", "install", *flags, f"pyspark=={VERSION}"], check=True)


class Spark:
    """One application of a user. Spark's output is in `folder`."""

    def __init__(self, user: User, folder: Path) -> None:
        self._user, self._folder = user, folder
        self._conf: dict[str, str] = {}
        self._process: subprocess.Popen[bytes] | None = None

    def submit(self, obj: Obj) -> None:
        """Create a SparkApplication, and its driver pod as the operator would."""
        name, spec = obj["metadata"]["name"], obj["spec"]
        self._user.apply(obj | {"metadata": {"name": name}})
        self._conf = spec["sparkConf"] | {
            "spark.kubernetes.namespace": self._user.namespace,
            "spark.kubernetes.container.image": "none",
            "spark.kubernetes.driver.pod.name": f"{name}-driver",
            "spark.kubernetes.executor.podNamePrefix": name,
            "spark.kubernetes.submission.waitAppCompletion": "false",
        }
        for role in ("driver", "executor"):
            prefix = f"spark.kubernetes.{role}"
            self._conf[f"{prefix}.label.sparkoperator.k8s.io/app-name"] = name
            if template := spec[role].get("template"):
                (file := self._folder / f"{role}.json").write_text(
                    json.dumps({"apiVersion": "v1", "kind": "Pod"} | template)
                )
                self._conf[f"{prefix}.podTemplateFile"] = str(file)
                self._conf[f"{prefix}.podTemplateContainerName"] = f"spark-kubernetes-{role}"
        status = self._start("cluster", self._conf, "--class", "Main", spec["mainApplicationFile"]).wait(_START_S)
        assert status == 0, (self._folder / "cluster.log").read_text()
        self._user.applied += self._user.list("v1", "Pod")

    def run_driver(self) -> None:
        """Start the driver, and wait until it has created an executor."""
        files = {name: text for each in self._user.list("v1", "ConfigMap") for name, text in each["data"].items()}
        (properties := self._folder / "spark.properties").write_text(files["spark.properties"])
        (program := self._folder / "program.py").write_text(_PROGRAM)
        process = self._start(
            "client", self._conf | _ON_LOOPBACK | {"spark.jars": ""}, f"--properties-file={properties}", str(program)
        )
        deadline = time.monotonic() + _START_S
        while not self._user.pods(self._conf["spark.kubernetes.executor.podNamePrefix"] + "-exec"):
            assert process.poll() is None, (self._folder / "client.log").read_text()
            assert time.monotonic() < deadline, f"no executor within {_START_S} s"
            time.sleep(0.1)

    def close(self) -> None:
        if self._process is not None and self._process.poll() is None:
            os.killpg(self._process.pid, signal.SIGKILL)
            self._process.wait()

    def _start(self, mode: str, conf: dict[str, str], *arguments: str) -> subprocess.Popen[bytes]:
        plane = self._user.environment.plane
        env = {
            "PATH": os.environ["PATH"],
            "KUBECONFIG": str(plane.admin),
            "KUBERNETES_AUTH_TRYSERVICEACCOUNT": "false",
            "PYSPARK_PYTHON": sys.executable,
            "SPARK_HOME": str(FOLDER / "pyspark"),
            "SPARK_LOCAL_IP": "127.0.0.1",
            "SPARK_SUBMIT_OPTS": f"-XX:TieredStopAtLevel=1 -Djava.io.tmpdir={self._folder}",
        }
        command = [str(_SUBMIT), f"--master=k8s://{plane.url}", f"--deploy-mode={mode}"]
        command += [f"--conf={name}={value}" for name, value in conf.items()]
        with (self._folder / f"{mode}.log").open("wb") as log:
            self._process = subprocess.Popen(
                [*command, *arguments], env=env, cwd=self._folder, stdout=log, stderr=log, start_new_session=True
            )
        return self._process


if __name__ == "__main__":
    install()
