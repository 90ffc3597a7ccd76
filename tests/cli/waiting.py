"""The answers of a history that cannot tell how a job ended."""

OFF, DOWN, UNRECORDED = (501, b"job history is off"), (503, b"the history is unavailable"), (404, b"no job")
