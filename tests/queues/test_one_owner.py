"""The questions of the queue model are answered in one place each."""

import re
from pathlib import Path

import pytest

import vcsched

PACKAGE = Path(vcsched.__file__).parent


@pytest.mark.parametrize(
    ("pattern", "owners"),
    [
        (r"(table|cells)\.capability\b", {"queues/limits.py", "cache/handlers/queues.py"}),
        (r"spec\.capability\.items", set()),
        (r"queues\.get\(\w+\.obj\.spec\.parent", {"model/queue.py"}),
        (r"own, \w+\.request = ", {"queues/demand.py"}),
    ],
    ids=["capabilities", "entries of capabilities", "ancestors", "hypothetical requests"],
)
def test_no_other_module_answers_on_its_own(pattern, owners):
    found = {str(path.relative_to(PACKAGE)) for path in PACKAGE.rglob("*.py") if re.search(pattern, path.read_text())}

    assert found == owners
