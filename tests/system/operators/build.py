"""The operators' programs and manifests, built once from the modules that `go.mod` and `karpenter/go.mod` pin.

They are cached outside the tree, beside the control plane's programs. `launch.py` starts them.

    python -m tests.system.operators.build      # prints the folders
"""

import fcntl
import hashlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from tests.support.controlplane import build as controlplane

HERE = Path(__file__).parent


class Source(NamedTuple):
    """An operator's Go module, and in it the main package and the patterns of its CRDs and webhook configurations."""

    module: str
    main: str
    manifests: tuple[str, ...]


_COMPONENTS = ("config/components/crd/bases/*.yaml", "config/components/webhook/manifests.yaml")
SOURCES = {
    "jobset": Source("sigs.k8s.io/jobset", "", _COMPONENTS),
    "lws": Source("sigs.k8s.io/lws", "/cmd", ("config/crd/bases/*.yaml", "config/webhook/manifests.yaml")),
    "kuberay": Source("github.com/ray-project/kuberay/ray-operator", "", ("config/crd/bases/*.yaml",)),
    "training-operator": Source(
        "github.com/kubeflow/training-operator",
        "/cmd/training-operator.v1",
        # Its CRD of MPIJobs has the same name as mpi-operator's.
        ("manifests/base/crds/kubeflow.org_[!m]*.yaml", "manifests/base/webhook/manifests.yaml"),
    ),
    "trainer": Source(
        "github.com/kubeflow/trainer/v2",
        "/cmd/trainer-controller-manager",
        ("manifests/base/crds/trainer.*.yaml", "manifests/base/webhook/manifests.yaml"),
    ),
    "mpi-operator": Source("github.com/kubeflow/mpi-operator", "/cmd/mpi-operator", ("manifests/base/*_mpijobs.yaml",)),
    "kueue": Source("sigs.k8s.io/kueue", "/cmd/kueue", _COMPONENTS),
}

EDITS = (
    ("mpi-operator", "app/server.go", 'fmt.Sprintf(":%d", healthCheckPort)', '"127.0.0.1:0"'),
    ("training-operator", "main.go", "Port: webhookServerPort,", 'Host: "127.0.0.1", Port: webhookServerPort,'),
    ("training-operator", "main.go", "defer close(certsReady)", "close(certsReady)"),
    (
        "training-operator",
        "main.go",
        "err = cert.ManageCerts(mgr, certGenerationConfig, certsReady)",
        "_ = certGenerationConfig",
    ),
    ("kueue", "main.go", '"/etc/kueue/metrics/certs"', "cfg.Webhook.CertDir"),
)
"""Operator, file below its main package, old and new text.

These addresses and certificate folders have no flag. With the edits, every operator listens on loopback only, needs no
file outside its own folder, and can run several times on one machine. No controller or webhook is changed.
"""


class Module(NamedTuple):
    """A folder with a `go.mod`, and the operators that are built and cached together from it."""

    folder: Path
    sources: dict[str, Source]
    edits: tuple[tuple[str, str, str, str], ...]


MODULES = (
    Module(HERE, SOURCES, EDITS),
    Module(
        HERE / "karpenter",
        {"karpenter": Source("sigs.k8s.io/karpenter", "/kwok", ("pkg/apis/crds/*.yaml", "kwok/apis/crds/*.yaml"))},
        # The flags for its metrics and its probes take a port but no address.
        (("karpenter", "../pkg/operator/operator.go", 'fmt.Sprintf(":%d",', 'fmt.Sprintf("127.0.0.1:%d",'),),
    ),
)

UNOPTIMIZED = ("-trimpath", "-buildvcs=false", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w")


def program(name: str) -> Path:
    """Return the program of an operator. The first call builds all of its module, which takes some minutes."""
    return built(_module_of(name)) / name


def manifests(name: str) -> list[dict[str, Any]]:
    """Return the CRDs and webhook configurations of an operator."""
    return json.loads((built(_module_of(name)) / f"{name}.json").read_text())


def _module_of(name: str) -> Module:
    return next(module for module in MODULES if name in module.sources)


def built(module: Module) -> Path:
    """Return the cache folder, complete. Its name is a digest of the versions and edits, so a change builds again."""
    inputs = (module.folder / "go.sum").read_bytes() + repr((module.sources, module.edits)).encode()
    digest = hashlib.sha256(inputs).hexdigest()[:12]
    folder = controlplane.cache_folder().parents[1] / "operators" / digest
    if not folder.is_dir():
        folder.parent.mkdir(parents=True, exist_ok=True)
        with (folder.parent / ".lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not folder.is_dir():
                with tempfile.TemporaryDirectory(dir=folder.parent) as scratch:
                    _build(module, Path(scratch)).rename(folder)
    return folder


def _build(module: Module, scratch: Path) -> Path:
    """Build everything from a vendored copy, because Go's module cache is read-only; return the folder of results."""
    results = scratch / "results"
    results.mkdir()
    for file in ("go.mod", "go.sum"):
        shutil.copy(module.folder / file, scratch)
    _go(scratch, "mod", "vendor")
    for name, file, old, new in module.edits:
        path = scratch / "vendor" / (module.sources[name].module + module.sources[name].main) / file
        if old not in (text := path.read_text()):
            raise RuntimeError(f"{file} of {name} no longer contains {old}; update the edit in {__file__}")
        path.write_text(text.replace(old, new))
    for name, source in module.sources.items():
        print(f"building {name} (once)", file=sys.stderr, flush=True)
        _go(scratch, "build", "-mod=vendor", *UNOPTIMIZED, "-o", str(results / name), source.module + source.main)
        root = Path(_go(module.folder, "list", "-m", "-f", "{{.Dir}}", source.module))
        files = [file for pattern in source.manifests for file in sorted(root.glob(pattern))]
        objects = [obj for file in files for obj in yaml.load_all(file.read_text(), yaml.CSafeLoader) if obj]
        (results / f"{name}.json").write_text(json.dumps(_without_descriptions(objects)))
    return results


def _without_descriptions(value: Any) -> Any:
    """Drop the descriptions of schemas. They are most of a CRD, and slow the API server down."""
    if isinstance(value, list):
        return [_without_descriptions(each) for each in value]
    if isinstance(value, dict):
        return {k: _without_descriptions(v) for k, v in value.items() if k != "description" or not isinstance(v, str)}
    return value


def _go(folder: Path, *arguments: str) -> str:
    if shutil.which("go") is None:
        raise RuntimeError("building the operators needs Go 1.27 or newer on PATH")
    environment = {**os.environ, "CGO_ENABLED": "0"}
    done = subprocess.run(["go", *arguments], cwd=folder, env=environment, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RuntimeError(f"go {' '.join(arguments)} failed:\n{done.stderr.strip()[-4000:]}")
    return done.stdout.strip()


if __name__ == "__main__":
    print(*map(built, MODULES), sep="\n")
