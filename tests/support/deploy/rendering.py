"""Renders the chart with helm, and the kustomizations with kubectl."""

import functools
import json
import subprocess
import tomllib
from pathlib import Path

import yaml

from tests.support.programs import program

DEPLOY = Path(__file__).parents[3] / "deploy"
CHART = DEPLOY / "chart"
VERSION = tomllib.loads((DEPLOY.parent / "pyproject.toml").read_text())["project"]["version"]
BEFORE_POLICIES = "--kube-version=1.34.0"
"""The flag for a cluster without MutatingAdmissionPolicy."""


class RenderError(Exception):
    """Helm refuses the values."""


@functools.cache
def _run(*command, given=None):
    done = subprocess.run(command, input=given, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RenderError(done.stderr)
    return done.stdout


def _by_name(text):
    objects = [obj for obj in yaml.load_all(text, yaml.CSafeLoader) if obj]
    named = {f"{obj['kind']}/{obj['metadata']['name']}": obj for obj in objects}
    assert len(named) == len(objects)
    return named


def chart(*flags, release="vcsched", namespace="volcano-system", source=CHART, **values):
    """The chart's objects by "Kind/name". Keywords are top-level values."""
    command = program("helm"), "template", release, str(source), "-n", namespace, "--kube-version=1.38.0", "-f", "-"
    return _by_name(_run(*command, *flags, given=json.dumps(values)))


def kustomization(*folders):
    """The objects of these folders of deploy/ by "Kind/name"."""
    return _by_name("\n---\n".join(_run(program("kubectl"), "kustomize", str(DEPLOY / each)) for each in folders))


def rights(role):
    """A role's rules as a set of (group, resource, verb, name); name is "" for all."""
    return {
        (group, resource, verb, name)
        for rule in role["rules"]
        for group in rule["apiGroups"]
        for resource in rule["resources"]
        for verb in rule["verbs"]
        for name in rule.get("resourceNames", [""])
    }
