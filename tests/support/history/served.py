"""A filled store behind the history's server, for tests of its clients.

with served(tmp_path, sample(time.time())) as url:
    daemon(f"--history-url={url}")  # or HistoryProxy(url, "", listable).routes()
"""

import asyncio
import threading
from contextlib import contextmanager

from aiohttp import web

from vcsched.history.access import is_local
from vcsched.history.answers import Entry, Gap, Role
from vcsched.history.records import OPEN, Batch, JobRecord, Reading, RunRecord
from vcsched.history.server import answer_routes
from vcsched.history.store.database import engine_of, migrate
from vcsched.history.store.writes import write
from vcsched.simulator.world import World

HOUR = 3600.0
IDLE_WARNING = "its GPUs have been idle <b>for long</b>"


def add_job(batch, key, started, ended=OPEN, *, pods=1, gpus=1, **fields):
    """Add the Job "namespace/name", which waited a minute. Each pod has `gpus` and 2 CPUs."""
    namespace, name = key.split("/", 1)
    fields = {"queue": namespace, "state": "Running" if ended == OPEN else "Completed", **fields}
    role = Role(name="", pods=pods, requests={"cpu": "2", "nvidia.com/gpu": str(gpus)})
    job = JobRecord(
        uid=f"{started:.0f}-{len(batch.jobs)}", namespace=namespace, kind="Job", name=name, submitted=started - 60,
        started=started, ended=ended, pods=pods, min_member=pods, gpus=pods * gpus, cpus=pods * 2, roles=[role],
        **fields,
    )  # fmt: skip
    batch.jobs[job.uid] = job
    reason = "" if ended == OPEN else job.reason or "Completed"
    add_runs(batch, job, job.resumed or started, ended, reason=reason, exit_code=job.exit_code)
    return job


def add_runs(batch, job, started, ended, **fields):
    for rank in range(job.pods):
        uid = f"{job.uid}-{len(batch.runs)}"
        batch.runs[uid] = RunRecord(
            uid=uid, job=job.uid, namespace=job.namespace, pod=f"{job.name}-{rank}", node=f"node-{rank}",
            started=started, ended=ended, gpus=job.gpus / job.pods, cpus=2, **fields,
        )  # fmt: skip


def sample(now):
    """Ten hours with a gap. vision/train is evicted for speech/urgent, vision/oom fails, and speech/serve runs."""
    at = [now + (hour - 10) * HOUR for hour in range(10)]
    batch = Batch(seen=at[0], gaps={at[8]: Gap(since=at[8], until=at[8] + 300, cause="the history was not running")})
    wait = Entry(at=at[2] + 1, what="waiting", reason="Unschedulable", message="speech/urgent has 8 nvidia.com/gpu")
    train = add_job(batch, "vision/train", at[1], at[5], pods=2, gpus=4, resumed=at[3], user="ada", notes=[wait])
    train.labels = {"example.com/project": "cats"}
    eviction = {"evicted": at[2], "lost_since": at[1], "cause": "reclaim", "beneficiary": "speech/urgent"}
    add_runs(batch, train, at[1], at[2], reason="Evicted", **eviction)
    add_job(batch, "speech/urgent", at[2], at[3], pods=2, gpus=4, user="bob")
    failure = {"reason": "OOMKilled", "exit_code": 137, "message": "pod oom-0 ran out of memory (exit code 137)"}
    add_job(batch, "vision/oom", at[6], at[7], state="Failed", user="ada", **failure)
    add_job(batch, "speech/serve", at[9])
    world = World()
    cluster = [*world.nodes(2, cpu=8, resources={"nvidia.com/gpu": 4}), world.queue("vision"), world.queue("speech")]
    batch.objects = {f"{obj['kind']}/{obj['metadata']['name']}": obj for obj in cluster}
    return batch


def add_readings(batch, now):
    """Complete the sample: vision/train is idle for a quarter of its last runs, and speech/serve is idle and warned."""
    for run in batch.runs.values():
        until, share = min(run.ended, now), {"train": 0.25, "serve": 1.0}.get(run.pod.partition("-")[0])
        if share and run.evicted is None:
            length = until - run.started
            batch.readings[run.uid, run.started] = Reading(
                run=run.uid, since=run.started, until=until, busy_s=(1 - share) * length, idle_s=share * length
            )
    next(job for job in batch.jobs.values() if job.name == "serve").progress.idle_warning = IDLE_WARNING
    return batch


@contextmanager
def served(folder, batch, *, is_temporary=False):
    """Serve a new SQLite database with these records from a thread; yields the URL."""
    engine = engine_of(f"sqlite:///{folder}/history.db")
    migrate(engine)
    write(engine, batch)
    app = web.Application()
    app.add_routes(answer_routes(engine, is_local, is_temporary=is_temporary))
    runner, loop = web.AppRunner(app), asyncio.new_event_loop()
    thread = threading.Thread(target=loop.run_forever)
    thread.start()

    def run(work):
        asyncio.run_coroutine_threadsafe(work, loop).result()

    try:
        run(runner.setup())
        run(web.TCPSite(runner, "127.0.0.1", 0).start())
        yield f"http://127.0.0.1:{runner.addresses[0][1]}"
    finally:
        run(runner.cleanup())
        loop.call_soon_threadsafe(loop.stop)
        thread.join()
        loop.close()
        engine.dispose()
