"""Removes passwords and tokens from configuration, flags and logs."""

import re
from collections.abc import Collection, Iterator

import yaml

MARK = b"REDACTED"
_SHORTEST = 4  # a shorter secret is removed only beside its key, or it would garble every text
_KEY = r"(?:password|passwd|secret|token|api[-_]?key)"
_END = r'(?="?,?\r?$|"(?:,"|\}))'  # of the line, or of a string in JSON
_VALUE = re.compile(rf"""({_KEY}\\?["']?(?::[ \t]+|=)(?:\\?")?)[^\r\n]+?{_END}""".encode(), re.I | re.M)
_USER_IN_URL = re.compile(rb"(?<=://)[^\s\"]+(?=@)")  # an unescaped password may have a slash
_QUERY_IN_URL = re.compile(rb"(://[^\s\"?]*\?)[^\s\"\\]+")


def secrets_in(configuration: bytes) -> Iterator[bytes]:
    """Yield each line of the values that a YAML text has under keys such as `password` or `token`.

    Pass these to `redacted`, since a log may repeat such a value without its key.
    """
    is_secret = False
    try:
        for token in yaml.scan(configuration):
            if isinstance(token, yaml.ScalarToken):
                if is_secret:
                    yield from (line.strip().encode() for line in token.value.splitlines())
                is_secret = not is_secret and re.search(f"{_KEY}$", token.value, re.I) is not None
            elif isinstance(token, yaml.KeyToken):
                is_secret = False
    except yaml.YAMLError:  # `redacted` still finds a value that stands beside its key
        return


def redacted(text: bytes, secrets: Collection[bytes] = ()) -> bytes:
    """Return `text` with its sensitive parts replaced by `MARK`.

    These are the given `secrets`, the values of keys and flags with names like `password`, and the user info and query
    of URLs.
    """
    for secret in sorted((each for each in secrets if len(each) >= _SHORTEST), key=len, reverse=True):
        text = text.replace(secret, MARK)
    text = _USER_IN_URL.sub(MARK, _VALUE.sub(rb"\1" + MARK, text))
    return _QUERY_IN_URL.sub(rb"\1" + MARK, text)
