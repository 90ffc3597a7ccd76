"""Trials in a copy of the process, which leave the cluster unchanged."""

import os
import pickle
import traceback


def in_a_fork(function, *arguments):
    """Return the result of a call in a forked process. Raises `RuntimeError` with its traceback if it fails."""
    reading, writing = os.pipe()
    if not (child := os.fork()):
        try:
            with os.fdopen(writing, "wb") as pipe:
                try:
                    pickle.dump((function(*arguments), ""), pipe)
                except Exception:
                    pickle.dump((None, traceback.format_exc()), pipe)
        finally:
            os._exit(0)
    os.close(writing)
    with os.fdopen(reading, "rb") as pipe:
        result, failure = pickle.load(pipe)
    os.waitpid(child, 0)
    if failure:
        raise RuntimeError(failure)
    return result
