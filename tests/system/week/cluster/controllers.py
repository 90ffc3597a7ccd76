"""The real controllers that Jobs and Queues involve, with the chart's flags."""

import asyncio
from functools import cache

from vcsched.cli import controllers as command
from vcsched.cli import shipped
from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.job.controller import JobController
from vcsched.controllers.podgroup import PodGroupController
from vcsched.controllers.pods import Pods
from vcsched.controllers.queue import QueueController
from vcsched.controllers.stop import StopController
from vcsched.controllers.store import stores_for
from vcsched.controllers.watches import Reflection, StoreWatch


@cache
def _settings():
    return command._settings(command.controllers.make_context("controllers", shipped.controllers_flags()).params)


async def run_controllers(client, vcjobs=False):
    """Run the PodGroup, queue and stop controllers, and that of vcjobs if asked, until cancelled."""
    settings = _settings()
    cluster, pods = Cluster(client), Pods(settings.scheduler_names)
    resources = [kinds.QUEUE, kinds.POD_GROUP, kinds.COMMAND] + [kinds.JOB, kinds.PRIORITY_CLASS] * vcjobs
    cluster.stores = stores_for(resources)
    watches = [*(StoreWatch(cluster, resource) for resource in cluster.stores), Reflection(client, pods)]
    wanted = [PodGroupController, QueueController, StopController] + [JobController] * vcjobs
    controllers = [kind(cluster, pods, settings) for kind in wanted]
    await asyncio.gather(*(each.run() for each in watches + controllers))
