"""The plugins that a vcjob can name in `spec.plugins`, such as `svc` and `ssh` (spec 09 §7).

They add settings to the vcjob's pods, and create objects such as Services. They are unrelated to the scheduler's
plugins.
"""

from vcsched.controllers.job.plugins.base import Plugin
from vcsched.controllers.job.plugins.basic import Env, Ssh, Svc
from vcsched.controllers.job.plugins.frameworks import HcclRank, Mpi, PyTorch, Ray, TensorFlow
from vcsched.controllers.job.spec import Job
from vcsched.controllers.settings import JOB_PLUGINS

_PLUGINS = {plugin.name: plugin for plugin in (Env, Svc, Ssh, PyTorch, TensorFlow, Mpi, Ray, HcclRank)}


def plugins_of(job: Job) -> list[Plugin]:
    """Return the known plugins that a job names, in the order in which they change a pod."""
    return [_PLUGINS[name](job) for name in JOB_PLUGINS if name in job.spec.plugins]
