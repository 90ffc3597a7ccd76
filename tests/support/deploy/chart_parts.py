"""Finds the parts of a rendered chart."""

SCHEDULER, THE_CONTROLLERS = "Deployment/vcsched-scheduler", "Deployment/vcsched-controllers"
MONITORING = "--api-versions=monitoring.coreos.com/v1"


def container(deployment):
    return deployment["spec"]["template"]["spec"]["containers"][0]
