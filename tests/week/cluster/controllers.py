"""The real controllers that Jobs and Queues involve, with the chart's flags."""

import asyncio

from vcsched.cli import controllers as command
from vcsched.cli import shipped
from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.podgroup import PodGroupController
from vcsched.controllers.pods import Pods
from vcsched.controllers.queue import QueueController
from vcsched.controllers.store import Store
from vcsched.controllers.watches import Reflection, StoreWatch


async def run_controllers(client):
    """Run the PodGroup and queue controllers until cancelled."""
    settings = command._settings(command.controllers.make_context("controllers", shipped.controllers_flags()).params)
    cluster, pods = Cluster(client), Pods(settings.scheduler_names)
    cluster.stores = {resource: Store() for resource in (kinds.QUEUE, kinds.POD_GROUP, kinds.COMMAND)}
    watches = [*(StoreWatch(cluster, resource) for resource in cluster.stores), Reflection(client, pods)]
    controllers = [kind(cluster, pods, settings) for kind in (PodGroupController, QueueController)]
    await asyncio.gather(*(each.run() for each in watches + controllers))
