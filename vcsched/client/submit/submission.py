"""The steps from the description of a job to its objects in the cluster."""

from dataclasses import replace
from typing import NamedTuple

from vcsched.client.access.cluster import Cluster
from vcsched.client.access.connection import current, default_namespace
from vcsched.client.errors import RefusedError
from vcsched.client.names import checked_name
from vcsched.client.notes import say
from vcsched.client.submit import checks, defaults, files, manifest, policies, resubmission, runner, site
from vcsched.client.submit.allocation import Counts
from vcsched.client.submit.completion import completed
from vcsched.client.submit.creation import name_user, post, user_of
from vcsched.client.submit.environment import variable_warnings
from vcsched.client.submit.fence import fence_warnings
from vcsched.client.submit.paths import path_warnings
from vcsched.client.submit.slurm_scripts import for_slurm, translation_of
from vcsched.client.submit.spec import JobSpec
from vcsched.client.workloads import deferral
from vcsched.client.workloads.finding import Found
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj, items


class Prepared(NamedTuple):
    """A complete job and its objects, the Job first.

    - `inputs`: what its fingerprint is made of, if the user has not named it.
    - `totals`: the counts of a script for Slurm, if more pods could also hold them.
    """

    spec: JobSpec
    objects: list[Obj]
    inputs: str = ""
    totals: Counts | None = None

    @property
    def job(self) -> Obj:
        return self.objects[0]


class Submitted(NamedTuple):
    """A job that has been created, with the scheduler's plan for it."""

    spec: JobSpec
    found: Found
    planned: Obj

    @property
    def has_warning(self) -> bool:
        planned = self.planned
        return bool(planned.get("never") or "unchecked" in planned or (planned.get("note") and not planned["starts"]))

    def say_start(self) -> None:
        """Say when the job is expected to start, or why that is not known."""
        planned = self.planned
        if planned.get("never"):
            say(f"Warning: the job cannot run yet: {planned['never']}")
        elif "unchecked" in planned:
            say(f"Warning: the scheduler has not checked the job: {planned['unchecked']}")
        else:
            if self.has_warning:
                say(f"Warning: {planned['note']}")
            if planned.get("timeLimit"):
                say(f"time limit: {planned['timeLimit']}")
            say(checks.expected_start(self.spec, planned))


def prepare(given: JobSpec, cluster: Cluster | None) -> Prepared:
    """Complete a job with its script's directives and its defaults, check it, and build its objects. Raises `Error`."""
    spec, layers = _placed(given, cluster)
    translation = translation_of(spec, defaults.skipped_directives(layers))
    spec = completed(defaults.applied(translation.fill_in() if translation else spec, layers))
    spec = for_slurm(spec, translation) if translation else spec
    plan = runner.plan_of(spec)
    copies = len(spec.array.numbers) if spec.array else spec.pods
    archive = files.pack(spec.files, spec.script.text if spec.script else "", copies)
    spec = site.with_images(spec, cluster, needs_runner=plan is not None)
    objects = manifest.objects(spec, plan, archive)
    of_variables = variable_warnings(spec.script, objects[0]["spec"]["template"]["spec"]["containers"][0])
    for warning in (*path_warnings(spec), *runner.signal_warnings(spec), *fence_warnings(spec), *of_variables):
        say(f"Warning: {warning}")
    inputs = "" if given.name else resubmission.inputs_of(spec, archive)
    return Prepared(spec, objects, inputs, translation.totals if translation else None)


def prepare_session(given: JobSpec, cluster: Cluster) -> Prepared:
    """Do what `prepare` does for the job of `vcsched shell`. No fence could stop what `kubectl exec` has started."""
    spec, layers = _placed(given, cluster)
    spec = site.with_images(completed(defaults.applied(spec, layers)), cluster, needs_runner=False)
    return Prepared(spec, [manifest.interactive_job(spec)])


def _placed(spec: JobSpec, cluster: Cluster | None) -> tuple[JobSpec, list[defaults.Defaults]]:
    """Return a job with its namespace, and the defaults that apply to it."""
    spec = replace(spec, namespace=checked_name(spec.namespace or default_namespace(), "namespace"))
    if spec.no_defaults:
        return spec, []
    return spec, defaults.found(site.readable(cluster, f"/api/v1/namespaces/{spec.namespace}"))


def refusals(prepared: Prepared, cluster: Cluster) -> list[str]:
    """Adapt a job to the rules of its namespace, and return why its pods would still not be created or start."""
    found = policies.fit(cluster, prepared.job)
    if items(prepared.job, "spec.template.spec.initContainers") and not prepared.spec.runner_image:
        found.append(
            f"its pods need the runner, and no PodTemplate {site.RUNNER_TEMPLATE} in namespace {current().home} names "
            "its image; upgrade the installation, or give --scheduler-namespace or --runner-image"
        )
    return found


def create(prepared: Prepared, cluster: Cluster) -> Submitted:
    """Check and create a job. Raises `Error` or `ApiError`."""
    spec, job = prepared.spec, prepared.job
    name_user(job, user_of(cluster))
    refused = refusals(prepared, cluster)
    planned = checks.try_out(job, "submit", is_array=bool(spec.array))
    if never := "; ".join([*refused, *checks.obstacles(cluster, spec, planned, prepared.totals)]):
        if not spec.force:
            raise RefusedError(printable(f"the job cannot run: {never} (--force submits it anyway)"))
        planned = {"never": never}
    deferral.defer(cluster, job)
    resubmission.succeed_predecessors(cluster, job, spec, prepared.inputs)
    found, refusal = post(cluster, prepared.objects, force=spec.force, checks_queue="unchecked" in planned)
    return Submitted(spec, found, {"never": refusal} if refusal else planned)
