"""Regular expressions in API objects. They have RE2's syntax, and matching takes linear time."""

from collections.abc import Callable


def compile_pattern(pattern: str) -> Callable[[str], object]:
    """Return a function that takes a text, and returns a true value if the pattern occurs in the text.

    Raises ValueError if the pattern is invalid.
    """
    import re2  # here, because few clusters have patterns

    options = re2.Options()
    options.log_errors = False
    try:
        search: Callable[[str], object] = re2.compile(pattern, options).search
    except re2.error as error:
        cause = error.args[0]
        raise ValueError(cause.decode(errors="replace") if isinstance(cause, bytes) else str(cause)) from None
    return search
