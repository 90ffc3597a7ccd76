"""Lets a team's pods pull the image of vcsched from a private registry. Scripts need it for their runner."""

import click

from vcsched.cli.team.objects import Wanted
from vcsched.client.access.cluster import Cluster
from vcsched.client.access.connection import current
from vcsched.client.notes import say
from vcsched.client.submit.site import readable, runner_image
from vcsched.kube.objects.kinds import Resource

_SECRET = Resource("", "v1", "secrets", True, "Secret")


def pull_secrets(cluster: Cluster, team: str, *, is_shared: bool) -> list[Wanted]:
    """Return the copies of the installation's pull secrets for a team, or warn that the team lacks them.

    Members can read a copy through their pods, and the credential may allow more than pulling. So it takes a choice.
    """
    image, names = runner_image(cluster)
    copies = []
    for name in names:
        existing = readable(cluster, _SECRET.path(team, name)) or None
        if not is_shared:
            if existing is None:
                say(
                    f"Warning: the team's scripts need the image {image}. Unless its pods can pull that already, "
                    f"create the Secret {name} in namespace {team}, or repeat this command with --share-pull-secret"
                )
        elif (source := cluster.find(_SECRET.path(current().home, name))) is None:
            raise click.ClickException(f"there is no Secret {name} in namespace {current().home}")
        else:
            copy = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": team}}
            copies.append(Wanted(_SECRET, copy | {"type": source["type"], "data": source["data"]}, existing))
    if is_shared and not names:
        say("the installation names no Secret for its image, so there is none to share")
    return copies
