"""Small clusters of the company's kind."""

from tests.system.week.company.small_companies import company_of

__all__ = ["company_of"]
