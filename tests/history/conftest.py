from tests.support.history.databases import engine, postgres, url

__all__ = ["engine", "postgres", "url"]
