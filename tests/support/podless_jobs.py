"""Adds a job that has no pods yet."""


def add_without_pods(world, name, **options):
    """Add a gang whose pods are created only after its admission, as those of a vcjob are."""
    for pod in world.add_job(name, **options).pods:
        world.remove("Pod", pod["metadata"]["name"])
