"""Records of finished jobs, some of them odd."""

import time

from tests.support.history.served import HOUR, add_job, sample
from vcsched.kube.workloads.status import Status
from vcsched.kube.workloads.summary import summary_of

ODD = '=1+1;@a,"<b>x</b>'
PROGRESS = summary_of(
    {"spec": {"completions": 16, "parallelism": 6}, "status": {"succeeded": 4, "failedIndexes": "0-11"}},
    Status(),
    "",
    [],
).progress


def records():
    """The sample, in which vision/train has the uid `train`, and 100 jobs of ten days ago."""
    batch = sample(now := time.time())
    train = batch.jobs["train"] = batch.jobs.pop(next(iter(batch.jobs)))
    for run in batch.runs.values():
        run.job = "train" if run.job == train.uid else run.job
        run.gpu_type = "NVIDIA-H100" if run.gpus == 4 else None
    train.uid = "train"
    for number in range(100):
        add_job(
            batch, f"old/j{number}", now - 240 * HOUR, now - 239 * HOUR, user=ODD, message="\x1b[2J"
        ).kind = "Solver"
    batch.jobs[next(uid for uid, job in batch.jobs.items() if job.name == "j7")].message = f"{PROGRESS}; \x1b[2J"
    return batch
