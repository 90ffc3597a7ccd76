"""Asks the scheduler, a real history and the code of `wait` for the state of a job."""

from tests.support.growth.installation import HistoryProcess
from tests.support.history.databases import ask
from tests.system.week.cluster.client import MemoryClient
from vcsched.client.logs.progress import Progress
from vcsched.client.workloads.finding import Found
from vcsched.history.store import database
from vcsched.kube.workloads import kinds


class Interfaces:
    """No request of the history or of `wait` is refused. The history records after each session."""

    def __init__(self, cluster, folder):
        self._cluster, self.clock = cluster, cluster.clock
        self.client, self.engine = (
            MemoryClient(cluster.api.registry),
            database.engine_of(f"sqlite:///{folder}/history.db"),
        )
        database.migrate(self.engine)
        self._history = HistoryProcess(self)
        cluster.on_session = lambda *_: self._history.record()

    def wait_for(self, coroutine):
        return self._cluster.result_of(coroutine)

    def states(self, job):
        """Return the state of a job by interface. The scheduler is left out once it has forgotten the job."""
        name, source = job.array or job.name, kinds.BY_NAME.get(job.kind.lower(), kinds.VCJOB)
        resource = source.resource(source.versions[0])
        obj = self._cluster.api.list(resource.api_version, source.kind).get(f"{job.team}/{name}")
        if obj is None:
            return {}
        self.wait_for((progress := Progress(self.client, Found(source, resource, obj))).fetch())
        self._history.record()
        records = ask(self.engine, "jobs", now=self.clock.now).jobs
        found = {"wait": progress.state, "history": " and ".join(each.state for each in records if each.name == name)}
        return found | ({} if (answer := self._cluster.explain(job)) is None else {"explain": answer.state})
