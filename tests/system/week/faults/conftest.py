"""The faults of the company use its clusters."""

from tests.system.week.company.small_companies import company_of

__all__ = ["company_of"]
