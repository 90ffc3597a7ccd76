"""Random situations on which product and oracle are compared.

`situations` draws cases in the case format with hypothesis, by family; `judge` says whether what the product did lies
within what the oracle permits; `series` runs several sessions with pods starting, ending and being evicted in
between. A few hundred run in `make test-all`, thousands in `make fuzz` (`TESTS=tests/support/generators`). A failure
is shrunk to a small case, printed as tables and written to `failures/`, from where
`pytest tests/cases --cases tests/support/generators/failures` runs it again. What came of several sessions is
beside it as a `.story`: `python -m tests.support.generators FILE` tells it again.
"""
