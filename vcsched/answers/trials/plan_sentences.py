"""The sentences of `plan`'s answers. The command and the page only lay them out."""

from vcsched.answers.questions.schema import Compared, Planned, Statement
from vcsched.model.waiting.words import counted
from vcsched.model.work import hours_text


def about_job(job: Planned) -> list[Statement]:
    """Return what would happen to a job of a manifest. The first statement says whether it starts."""
    notes = [Statement(f"{title}: {text}") for title, text in (("note", job.note), ("time", job.time_limit)) if text]
    if not job.starts:
        why = "its turn has not come" if job.why is None else job.why.sentence
        return [Statement(f"{'may start' if job.stopped else 'would wait'}: {why}"), *notes]
    if job.why is not None:
        return [Statement(f"{job.why.sentence}:", _with_pods(job.nodes))]
    placed = sum(pods for _, pods in job.nodes)
    which = "" if placed == job.pods else f" with {placed:,} of its {job.pods:,} pods"
    where = f" in {job.domain}" if job.domain else ""
    said = [Statement(f"would start now{which}{where} on", _with_pods(job.nodes)), *notes]
    if job.evicts:
        said.append(Statement("would evict:", _with_pods(job.evicts)))
    if lost := hours_text(job.gpu_hours_lost, job.cpu_hours_lost):
        said.append(Statement(f"work lost: {lost}"))
    return said


def about_change(found: Compared) -> list[Statement]:
    """Return what a change would do. The first statement is the summary."""
    lists = {
        "Jobs that would lose pods:": _with_pods(found.interrupts),
        "Jobs that would start:": found.starts,
        "Jobs that would wait:": found.waits,
        "What queues would hold:": _amounts(found.queues),
        "What queues would deserve:": _amounts(found.shares),
    }
    details = [Statement(title, items) for title, items in lists.items() if items]
    (placed_today, placed), (evicted_today, evicted) = found.placed, found.evicted
    summary = "Nothing would be different."
    if details or placed != placed_today or evicted != evicted_today:
        summary = (
            f"In the next {found.sessions} sessions, {counted(placed, 'pod')} would be placed instead of"
            f" {placed_today:,}, and {evicted:,} evicted instead of {evicted_today:,}."
        )
    remarks = [f"Warning: {text}" for text in found.warnings]
    remarks += ["This assumes that the autoscaler adds the nodes that jobs ask for."] * found.needs_autoscaler
    return [Statement(summary), *map(Statement, remarks), *details]


def _with_pods(counts: list[tuple[str, int]]) -> list[str]:
    return [f"{name} ({pods:,})" for name, pods in counts]


def _amounts(queues: dict[str, tuple[dict[str, str], dict[str, str]]]) -> list[str]:
    def changes(before: dict[str, str], after: dict[str, str]) -> str:
        pairs = {name: (before.get(name, "0"), after.get(name, "0")) for name in before | after}
        return ", ".join(f"{name} {old} -> {new}" for name, (old, new) in pairs.items() if old != new)

    return [f"{name}: {changes(*pair)}" for name, pair in queues.items()]
