"""A queue that caps its users."""

import pytest

from tests.support.mixed_gpus import TREE, Mixed
from vcsched.kube import keys

GPUS, JOBS = keys.MAX_GPUS_PER_USER, keys.MAX_JOBS_PER_USER
WITH_EACH_PLUGIN = pytest.mark.parametrize("plugin", ["proportion", "capacity", TREE], ids=["prop", "cap", "tree"])


class Lab(Mixed):
    """The job `a-ann-train` is in queue a, and belongs to ann."""

    def add_job(self, name, types="", **options):
        marks = {keys.USER: name.split("-")[1]}
        return super().add_job(name, types, **{"group_annotations": marks, **options})

    def cause(self, name):
        return self.scheduler.diagnoser.diagnose(self.job(name)).causes[0]

    def running(self, *names):
        return [self.placed(name) for name in names]
