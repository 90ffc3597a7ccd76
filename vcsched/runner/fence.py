"""Keeps a pod that Kubernetes has replaced from writing over the work of its successor.

Each rank has a record in a writable folder of the job's volumes. It names the pod that has started last, followed by
`ended` once that can write no more. A pod that finds another name there kills its programs. A missing or empty record
says nothing, so that a user who deletes it ends no job.

The record has the job's name and not its UID, so a job that is deleted and submitted again replaces the old pods too.

A job with a random name has a second record, the *dated* one. Its name has the job's fingerprint and the time of its
submission (`client.submit.resubmission`). All identical jobs that were submitted before VCSCHED_SUCCEEDS have ended or
been deleted, so a pod takes over their dated records.
"""

import asyncio
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from itertools import count, takewhile
from pathlib import Path
from signal import SIGCONT, SIGKILL, SIGSTOP
from typing import NamedTuple

from vcsched.runner import processes
from vcsched.runner.background import in_thread
from vcsched.runner.pod import Pod

POLL_S = 5.0
"""The interval at which a pod reads its record."""
HANG_S = 25.0
"""How long a read may hang before the user's programs are paused."""
WAIT_S = 35.0
"""How long a pod waits before it starts its program, if the pod that it replaces has not recorded its end.

Within this time, the old pod's fence has killed or paused the old copy of the program.
"""
APART_S = 60
"""How much later a job without `--name` must be submitted, so that its fence stops an identical job's pods.

No pod is force-deleted sooner. Jobs that are submitted together may overlook each other, and must all keep running.
"""


class Entry(NamedTuple):
    """The content of a record. Its second line has the Unix time at which the pod started, if that matters."""

    pod: str = ""
    has_ended: bool = False
    started: float = 0.0


class Record(NamedTuple):
    """A record. Where a file cannot be overwritten, as on a mounted bucket, `NAME.1`, `NAME.2` and so on follow it."""

    path: Path

    def files(self) -> list[Path]:
        return [self.path, *takewhile(Path.exists, (Path(f"{self.path}.{number}") for number in count(1)))]

    def read(self) -> Entry:
        with suppress(OSError, ValueError):
            first, _, second = self.files()[-1].read_text().partition("\n")
            pod, *rest = first.split()
            return Entry(pod, bool(rest), float(second or 0))
        return Entry()

    def write(self, entry: Entry) -> bool:
        """Replace the content, and return whether that has worked."""
        text = entry.pod + " ended" * entry.has_ended + "\n" + f"{entry.started}\n" * bool(entry.started)
        files = self.files()
        for file in [files[-1], Path(f"{self.path}.{len(files)}")][: 1 + self.path.is_file()]:
            with suppress(OSError):
                file.write_text(text)
                return True
            with suppress(OSError):
                if not file.stat().st_size:  # a full volume takes an empty file
                    file.unlink()
        return False

    def remove(self) -> None:
        with suppress(OSError):
            for file in reversed(self.files()):
                file.unlink()


class Fence:
    """The fence of one pod. Its methods may hang with the volume, except for the coroutines."""

    def __init__(self, pod: Pod, say: Callable[[str], None]) -> None:
        self._pod, self._say, self._name = pod, say, pod.value("POD")
        self._file = f".vcsched-fence-{pod.value('NAMESPACE')}.{pod.value('JOB')}-{pod.number}"
        self._identical = f".vcsched-fence-v1-{pod.value('FINGERPRINT')}-{pod.number}"
        self._started = time.time()
        self._records: list[Record] = []
        self._had_former = False
        self.predecessor = ""
        """A pod that this one has replaced, and that has not recorded its end."""
        self.has_killed = False

    def claim(self, folder: Path, *, is_late: bool = False) -> bool:
        """Write this pod's records in a folder, and take over those of earlier pods. Return whether that has worked.

        A pod that has started on an empty volume claims late, so it must give way to a pod that has started later.
        """
        record = Record(folder / self._file)
        former = record.read()
        if (
            is_late
            and former.pod not in ("", self._name)
            and not (former.has_ended or 0 < former.started < self._started)
        ):
            self._records = [record]
            return True
        if not record.write(Entry(self._name, started=self._started * is_late)):
            return False
        self._records, self._had_former = [record], bool(former.pod)
        if self._pod.value("FINGERPRINT"):
            dated = Record(folder / f"{self._identical}-{self._pod.value('SUBMITTED')}-{self._pod.value('JOB')}")
            self._records += [dated] * dated.write(Entry(self._name))
        self.take_over()
        self.predecessor = former.pod if former.pod and not former.has_ended else self.predecessor
        return True

    def take_over(self) -> None:
        """Write this pod's name into the records of earlier pods in other folders, or of identical jobs."""
        for earlier in self._earlier():
            if (entry := earlier.read()).pod not in ("", self._name) and not entry.has_ended:
                self.predecessor = entry.pod
                if not earlier.write(Entry(self._name)):
                    self._say(f"the fence cannot stop pod {entry.pod}, since {earlier.path} cannot be written")

    def _earlier(self) -> Iterator[Record]:
        """Yield each further record that a pod of an earlier job may watch. It may have used another volume.

        Dated records are not sought in all folders, because one may hold the millions of files of a data set.
        """
        plan, own = self._pod.plan, [each.path for each in self._records[:1]]
        for path in (Path(folder, self._file) for folder in plan.folders or plan.volumes):
            with suppress(OSError):
                if path.is_file() and not any(map(path.samefile, own)):
                    yield Record(path)
        folders = [*(each.parent for each in own), *map(Path, plan.volumes)]
        for folder in dict.fromkeys(folders) if self._pod.value("FINGERPRINT") else ():
            for path in folder.glob(f"{self._identical}-*"):
                submitted = path.name.removeprefix(f"{self._identical}-").partition("-")[0]
                if submitted.isdecimal() and int(submitted) <= self._pod.count("SUCCEEDS") - APART_S:
                    yield from [Record(path)] * (not path.suffix)

    def record_end_of_predecessors(self) -> None:
        for earlier in self._earlier():
            if earlier.read() == Entry(self._name):
                earlier.write(Entry(self._name, has_ended=True))

    def successor(self) -> str:
        """Return the pod that has replaced this one, or ""."""
        return next((pod for pod in (each.read().pod for each in self._records) if pod not in ("", self._name)), "")

    async def enforce(self) -> bool:
        """Kill all programs if this pod has been replaced, and return whether it has."""
        if not self.has_killed and (successor := await in_thread(self.successor)):
            self.has_killed = True
            processes.send_to_all(SIGKILL)
            self._say(f"pod {successor} has replaced this one, so its program is killed")
        return self.has_killed

    async def watch(self) -> None:
        """Return when this pod has been replaced, and its programs are killed.

        A node that is cut off from the volume cannot read the record, and its programs would write before they are
        killed once the volume returns. So they are paused while a read hangs, until a later one is prompt.
        """
        is_paused = False
        while not self.has_killed:
            await asyncio.sleep(POLL_S)
            check = asyncio.ensure_future(self.enforce())
            is_prompt, _ = await asyncio.wait([check], timeout=HANG_S)
            if not (is_prompt or is_paused):
                processes.send_to_all(SIGSTOP)
                self._say("the program is paused until its volume answers again")
            if not await check and is_prompt and is_paused:
                self._say("the program goes on")
                processes.send(SIGCONT, reversed(processes.descendants()))  # or job control would see children stopped
            is_paused = not is_prompt

    def release(self) -> None:
        """Remove this pod's records. One stays if an earlier pod may still have to find it."""
        if not self._records or self._records[0].read().pod not in ("", self._name):
            return
        if not self._had_former:
            self._records[0].remove()
        if self._had_former or self._records[0].path.exists():
            self._records[0].write(Entry(self._name, has_ended=True))
        for dated in self._records[1:]:
            dated.remove()
