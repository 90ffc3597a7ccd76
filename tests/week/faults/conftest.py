"""The faults of the company use its clusters."""

from tests.week.company.conftest import company_of

__all__ = ["company_of"]
