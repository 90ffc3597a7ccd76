"""Label selectors as kubectl's `-l` and the API server's `labelSelector` take them."""

import re

from vcsched.kube.objects import LabelSelector, LabelSelectorRequirement

_TERM = re.compile(
    r"\s*(?:!\s*(?P<absent>[\w./-]+)"
    r"|(?P<key>[\w./-]+)(?:\s*(?P<sign>==?|!=)\s*(?P<value>[\w.-]*)"
    r"|\s+(?P<word>in|notin)\s*\((?P<values>[\w., -]*)\))?)"
    r"\s*(?:,(?=.)|$)"
)


def parse_selector(text: str) -> LabelSelector:
    """Return the selector that a text such as `team=a,tier in (x,y),!old` spells. Raises `ValueError`."""
    terms, at = [], 0
    while at < len(text):
        if (term := _TERM.match(text, at)) is None:
            raise ValueError(f"{text!r} is no label selector; write key=value, key!=value, key in (a,b), key or !key")
        at = term.end()
        if term["sign"] or term["word"]:
            operator = "NotIn" if term["sign"] == "!=" or term["word"] == "notin" else "In"
            values = tuple(each.strip() for each in (term["value"] if term["sign"] else term["values"]).split(","))
        else:
            operator, values = "DoesNotExist" if term["absent"] else "Exists", ()
        terms.append(LabelSelectorRequirement(key=term["absent"] or term["key"], operator=operator, values=values))
    return LabelSelector(match_expressions=tuple(terms))
