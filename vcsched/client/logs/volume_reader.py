"""Reads the output that a job has kept on its volume, through a short Job that mounts the volume read-only."""

from contextlib import suppress
from dataclasses import replace

from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import Error
from vcsched.client.logs.kept_output import Place
from vcsched.client.logs.progress import Progress
from vcsched.client.logs.streams import Write
from vcsched.client.names import name_after
from vcsched.client.notes import notes_to, say
from vcsched.client.polling import poll
from vcsched.client.submit import manifest, policies, site
from vcsched.client.submit.creation import post
from vcsched.client.submit.spec import JobSpec, Mount
from vcsched.client.workloads.identity import Job
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads.outline import Obj
from vcsched.model.job_state import COMPLETED
from vcsched.runner.plan import Plan

READ_S = 120
"""How long the reading pod may take. Its node may have to pull the image, and to attach the volume."""


def read(cluster: Cluster, job: Job, place: Place, write: Write, rank: int | None, tail: int | None) -> None:
    """Pass on each line of a job's kept output, with its rank. Raises `Error` or `ApiError`."""
    say(f"reading the output that {job} has kept in {place.path(job.name, job.uid)}")
    found, _ = post(cluster, [_reader(cluster, job, place, rank, tail)], force=False)
    try:
        reader = Progress(cluster.client, found)

        def has_ended() -> bool:
            cluster.run(reader.fetch())
            return bool(reader.end)

        if not (poll(has_ended, READ_S, 0) and reader.pods):
            raise Error(f"the pod that reads it has not run: {cluster.run(reader.why()) or 'the time is up'}")
        log = cluster.run(cluster.client.get(reader.log_path(reader.pods[-1]))).decode(errors="replace")
    finally:
        with suppress(ApiError):
            cluster.request("DELETE", found.path, {"propagationPolicy": "Background"})
    lines = log.removesuffix("\n").split("\n") if log else []
    if reader.state != COMPLETED:
        raise Error(lines[-1] if lines else reader.outcome()[1])
    for source, _, line in (each.partition(" ") for each in lines):
        for part in line.strip("\r").split("\r"):
            write(source, part)


def _reader(cluster: Cluster, job: Job, place: Place, rank: int | None, tail: int | None) -> Obj:
    """Return the Job that prints the output. It prefers the nodes of the job's pods, which may hold the volume."""
    plan = Plan(job.name, volumes=list(place.claims), folders=place.folders, log_file=place.log_file)
    choice = ("" if each is None else str(each) for each in (rank, tail))
    spec = JobSpec(
        name=name_after(f"logs-{job.name}"),
        namespace=job.namespace,
        command=("python", "-m", "vcsched.runner.read_output", plan.as_text(), job.uid, *choice),
        volumes=tuple(Mount(claim, path, is_read_only=True) for path, claim in place.claims.items()),
        run_as=place.run_as,
        cpu="100m",
        memory="128Mi",
        scheduler_name="default-scheduler",  # it should not wait in a queue
    )
    if not (spec := site.with_images(spec, cluster, needs_runner=True)).runner_image:
        raise Error("the cluster names no image of vcsched; give --scheduler-namespace, or upgrade the installation")
    reader = manifest.brief_job(replace(spec, image=spec.runner_image), 2 * READ_S)
    term = {"labelSelector": {"matchLabels": {keys.BATCH_JOB_NAME: job.name}}, "topologyKey": keys.HOSTNAME}
    preferred = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "podAffinityTerm": term}]}
    tolerated = {"key": keys.NVIDIA_GPU, "operator": "Exists", "effect": "NoSchedule"}
    reader["spec"]["template"]["spec"] |= {"affinity": {"podAffinity": preferred}, "tolerations": [tolerated]}
    with notes_to(lambda _: None):  # its advice is about options of `submit`
        if refusals := policies.fit(cluster, reader):
            raise Error("; ".join(refusals))
    return reader
