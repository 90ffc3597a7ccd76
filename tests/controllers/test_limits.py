"""What a small vcjob can expand to: the limits of docs/reference/limits.md, under a cap on memory and CPU time."""

import base64

import pytest

from tests.controllers.job_steps import NOW, pod, read, step
from tests.support.caps import capped  # noqa: F401
from tests.support.controller_objects import job, on, pod_spec, task
from vcsched.controllers import quota
from vcsched.controllers.cluster import decode, encode
from vcsched.controllers.job import limits, manifests, policies, validation
from vcsched.controllers.job.plugins import plugins_of
from vcsched.controllers.objects import at
from vcsched.kube.nesting import KEPT_LEVELS

pytestmark = pytest.mark.slow


def containers(count, **fields):
    return [{"name": f"c{number}", "image": "i", **fields} for number in range(count)]


def wide(name, replicas=1, count=5_000):
    return task(name, replicas, pod_spec(containers=containers(count)))


def tasks(count):
    return [task(f"t{number}") for number in range(count)]


def volumes(count):
    return [{"mountPath": f"/{number}", "volumeClaimName": f"c{number}"} for number in range(count)]


def codes(count):
    return [on(code + 1, "AbortJob") for code in range(count)]


NO_ENV = {"svc": ["--inject-hosts-env=false"]}
JOBS = {
    # name: (a function that returns the job, a part of its refusal or "")
    "long subdomain": (
        lambda: job(task("w", 100_000, pod_spec(subdomain="x" * 4000)), plugins={"svc": []}),
        "host list",
    ),
    "svc": (lambda: job(task("w", 150_000), plugins={"svc": []}), "svc: with these replicas"),
    "svc within": (lambda: job(task("w", 40_000), plugins={"svc": []}), ""),
    "ssh": (lambda: job(task("w", 40_000), plugins={"ssh": []}), "ssh: with these replicas"),
    "ssh within": (lambda: job(task("master"), task("worker", 10_000), plugins={"mpi": []}), ""),
    "replicas within": (lambda: job(task("w", 150_000), plugins={"env": []}), ""),
    "tasks": (lambda: job(*tasks(1025)), "1025 tasks"),
    "tasks within": (lambda: job(*tasks(1024), plugins={"svc": []}), ""),
    "variables": (lambda: job(wide("w"), *tasks(1000), plugins={"svc": []}), "plugins and volumes add"),
    "no variables": (lambda: job(wide("w"), *tasks(1000), plugins=NO_ENV), ""),
    "TF_CONFIG": (lambda: job(wide("worker", 20_000), plugins={"tensorflow": [], **NO_ENV}), "add"),
    "MPI_HOST": (lambda: job(wide("master"), task("worker", 10_000), plugins={"mpi": [], **NO_ENV}), "add"),
    "key path": (lambda: job(wide("w"), plugins={"ssh": ["--ssh-key-file-path=" + "x" * 500_000]}), "add"),
    "mounts": (lambda: job(wide("w"), volumes=volumes(512)), "add"),
    "messages": (
        lambda: job(task(pod=pod_spec({f"r{n}": -1 for n in range(5_000)}, container="c" * 10**5))),
        "negative",
    ),
    "volumes": (lambda: job(volumes=volumes(513)), "513 entries"),
    "policies": (lambda: job(policies=codes(513)), "spec.policies has 513"),
    "policies of a task": (lambda: job(task(policies=codes(513))), "tasks[0].policies has 513"),
}


@pytest.mark.parametrize("name", JOBS)
def test_a_job_is_built_within_the_limits_and_refused_and_cleaned_up_beyond_them(name, capped):  # noqa: F811
    make, expected = JOBS[name]

    def reconcile():
        one = read(make(), "Pending")
        plugins, flaws = plugins_of(one), validation.flaws(one)
        assert all(plugin.companions() is not None for plugin in plugins)  # also the clean-up asks for them
        if not flaws:
            manifests.pod_group(one, len)
            first = manifests.pod(one, *step(one).create[0], "g", {}, plugins)
            assert len(encode(first)) < 2 * limits.ADDED_BYTES
        return "; ".join(flaws)

    found = capped(reconcile)
    assert expected in found if expected else not found


@pytest.mark.parametrize("replicas", [1, 10, 11, 1234])
def test_the_computed_size_of_the_host_lists_is_the_real_one(replicas):
    named = task("named", 3, pod_spec(hostname="h", subdomain="domain"))
    svc, ssh = plugins_of(read(job(task("w", replicas), named, plugins={"svc": [], "ssh": ["--ssh-port=2200"]})))
    lists = [text for key, text in svc.companions()[1].data.items() if not key.endswith("_NUM")]
    config = base64.b64decode(ssh.companions()[0].data["config"])

    assert svc.data_bytes() == sum(len(text) + 1 for text in lists)
    assert ssh.data_bytes() == len(config[config.index(b"\nHost ") + 1 :])


def test_the_work_for_a_job_does_not_grow_with_the_product_of_its_lists(capped):  # noqa: F811
    def work():
        one = read(job(task(replicas=20_000), policies=codes(512)))
        assert not policies.triggers(one, [pod(index, "Pending") for index in range(20_000)], "", NOW, {})
        sidecars = containers(5_000, restartPolicy="Always")
        for sidecar in sidecars:
            sidecar["resources"] = {"limits": {f"example.com/{sidecar['name']}": "1e2000"}}
        return quota.quantities(quota.pod_usage(pod_spec(initContainers=sidecars)))["example.com/c0"]

    assert capped(work) == str(2**63 - 1)


def test_json_of_any_depth_is_read_down_to_where_a_job_is_refused_anyway():
    deep = '{"x":' * 100_000 + '"]\\"}"' + "}" * 100_000
    text = encode(job(task(pod=pod_spec(a="deep", b="[{", c="deep")))).replace(b'"deep"', deep.encode())
    made = decode(text)
    spec = made["spec"]["tasks"][0]["template"]["spec"]

    assert (spec["b"], at(spec["c"], *["x"] * KEPT_LEVELS)) == ("[{", None)
    with pytest.raises(ValueError, match="nested too deeply"):
        read(made)
