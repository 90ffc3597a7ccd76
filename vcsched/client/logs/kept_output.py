"""Says where a job keeps its output. The history stores that, so that `logs` finds it after the job is deleted."""

import posixpath

import msgspec

from vcsched import formats
from vcsched.runner.volumes import kept_folder


class Place(msgspec.Struct, omit_defaults=True, rename="camel"):
    """The value of the annotation `keys.KEPT_OUTPUT`.

    `claims` has the job's writable claims by their paths. The other fields are those of the runner's plan, and the user
    of --run-as.
    """

    format_version: int
    claims: dict[str, str]
    folders: list[str] = []
    log_file: str = ""
    run_as: tuple[int, int] | None = None

    def as_text(self) -> str:
        return msgspec.json.encode(self).decode()

    def path(self, job: str, uid: str) -> str:
        """Return the path in the job's pods. The folder may be deeper, if the volume's top was not writable."""
        return self.log_file or posixpath.join(next(iter(self.claims)), kept_folder(job, uid))


def place_in(text: str) -> Place | None:
    """Read the annotation, or return None if it is absent or of another format."""
    try:
        place = msgspec.json.decode(text, type=Place)
    except msgspec.DecodeError:
        return None
    return place if place.claims and place.format_version == formats.KEPT_OUTPUT else None
