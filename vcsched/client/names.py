"""Checks the names of Kubernetes objects that users give."""

import os
import re

from vcsched.client.errors import UsageError

_NAME = re.compile(r"[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?")


def checked_name(text: str, what: str) -> str:
    """Return `text` if it is a valid object name, and thus safe in an API path. Raises `UsageError`.

    `what` says for the error message which sort of name is expected, such as "namespace".
    """
    if not _NAME.fullmatch(text):
        raise UsageError(f"{text!r} is no {what}; write lower-case letters, digits, - and .")
    return text


def name_after(text: str) -> str:
    """Return a valid job name that resembles a text, with a random suffix."""
    stem = re.sub("[^a-z0-9]+", "-", text.lower())
    return f"{stem.lstrip('-0123456789')[:40].rstrip('-') or 'job'}-{os.urandom(3).hex()}"
