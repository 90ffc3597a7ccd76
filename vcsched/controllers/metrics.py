"""The metrics of the controllers process. Those that begin with `volcano_` have Volcano's names and labels."""

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram, ProcessCollector

from vcsched.metrics.memory import MemoryCollector

REGISTRY = CollectorRegistry()
ProcessCollector(registry=REGISTRY)
REGISTRY.register(MemoryCollector())


def _gauge(name: str, text: str, *labels: str) -> Gauge:
    return Gauge(name, text, labels, registry=REGISTRY)


LEADER = _gauge("vcsched_controllers_leader", "1 while this replica runs the controllers.")
WAITING = _gauge("vcsched_controllers_waiting", "1 while a controller waits for a missing CRD.", "controller")
QUEUE_DEPTH = _gauge("vcsched_controllers_queue_depth", "Objects that wait for a worker.", "controller")
ERRORS = Counter("vcsched_controllers_errors", "Failed reconciliations.", ["controller"], registry=REGISTRY)

POD_CREATION = Histogram(
    "volcano_controller_job_to_pod_creation_latency_milliseconds",
    "Time from the creation of a job to that of a pod of its first run.",
    buckets=[50 * 2**power for power in range(16)],
    registry=REGISTRY,
)

# These four count up, but are gauges because the client library appends `_total` to the name of a counter.
JOB_PHASES = {
    phase: _gauge(f"volcano_job_{phase.lower()}_phase_count", f"Jobs that became {phase}.", "job_name", "queue_name")
    for phase in ("Completed", "Failed")
}
FLOW_PHASES = {
    phase: _gauge(f"volcano_jobflow_{phase.lower()}_phase_count", f"JobFlows that became {phase}.", "jobflow_namespace")
    for phase in ("Succeed", "Failed")
}
POD_GROUPS = {
    phase: _gauge(f"volcano_queue_pod_group_{phase}_count", f"PodGroups of the queue in phase {phase}.", "queue_name")
    for phase in ("pending", "inqueue", "running", "unknown", "completed")
}
