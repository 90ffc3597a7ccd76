"""Empty databases of the history, and questions to them."""

from contextlib import closing

import pytest

from tests.support.history.postgres import Postgres
from vcsched.history.server import ANSWERS
from vcsched.history.store.database import engine_of, migrate
from vcsched.history.store.query import Query

NOW = 1_800_000_000.0
SQLITE_ONLY = pytest.mark.parametrize("url", ["sqlite"], indirect=True)


@pytest.fixture(scope="session")
def postgres():
    with closing(Postgres()) as server:
        yield server


@pytest.fixture(params=["sqlite", pytest.param("postgresql", marks=pytest.mark.slow)])
def url(request, tmp_path):
    """The URL of an empty database."""
    if request.param == "sqlite":
        return f"sqlite:///{tmp_path}/history.db"
    return request.getfixturevalue("postgres").emptied()


@pytest.fixture
def engine(url):
    engine = engine_of(url)
    migrate(engine)
    yield engine
    engine.dispose()


def ask(engine, question, visible=None, now=NOW, **given):
    with engine.connect() as db:
        return ANSWERS[question](Query(db, {name: str(value) for name, value in given.items()}, visible, now))
