"""The answers of a filled store, on SQLite and PostgreSQL."""

import sqlite3
from contextlib import closing
from pathlib import Path

import psycopg
import pytest
from alembic.autogenerate import compare_metadata
from alembic.runtime.migration import MigrationContext
from sqlalchemy import func, select

from tests.support.history.databases import NOW, SQLITE_ONLY, ask
from tests.support.history.postgres import Postgres
from tests.support.history.served import HOUR, add_job, sample
from vcsched.formats import HISTORY
from vcsched.history.answers import OUTSIDE_QUEUES
from vcsched.history.records import Batch
from vcsched.history.store import tables
from vcsched.history.store.database import UnusableDatabaseError, engine_of, migrate
from vcsched.history.store.query import QueryError
from vcsched.history.store.writes import expire, write


@pytest.fixture
def store(engine):
    write(engine, sample(NOW))
    return engine


def names(store, **given):
    return [job.name for job in ask(store, "jobs", **given).jobs]


def gpu_hours(store, **given):
    return {row.key: row.gpu_hours for row in ask(store, "usage", **given).rows}


def test_jobs_are_listed_by_their_end_and_filtered(store):
    assert names(store) == ["serve", "oom", "train", "urgent"]
    assert names(store, state="failed,Running") == names(store, since=NOW - 4 * HOUR) == ["serve", "oom"]
    assert names(store, namespace="vision") == names(store, queue="vision") == names(store, user="ada")
    assert names(store, until=NOW - 9 * HOUR) == names(store, search="RAI") == ["train"]
    assert names(store, selector="example.com/project=cats,!other") == ["train"]
    assert names(store, selector="example.com/project!=cats") == ["serve", "oom", "urgent"]


def test_pages_have_each_job_once_although_times_are_equal(engine):
    batch = Batch()
    for number in range(5):
        add_job(batch, f"a/{number}", NOW - 9.1, NOW - 0.1)
    write(engine, batch)

    pages = [ask(engine, "jobs", limit=2)]
    while pages[-1].next:
        pages.append(ask(engine, "jobs", limit=2, after=pages[-1].next))

    assert ["".join(job.name for job in page.jobs) for page in pages] == ["43", "21", "0"]


@pytest.mark.slow
def test_a_timeline_goes_from_submission_to_end(store):
    found = ask(store, "job", namespace="vision", name="train", kind="job")

    assert [f"{entry.what} {entry.message}" for entry in found.entries] == [
        "submitted to queue vision by ada",
        "started 2 pods on node-0, node-1",
        "evicted 2 pods by reclaim for speech/urgent; 8.0 GPU-hours lost",
        "waiting speech/urgent has 8 nvidia.com/gpu",
        "started 2 pods on node-0, node-1",
        "ended Completed",
    ]
    assert (found.job.gpu_hours, found.job.evictions, found.run_count, found.gaps) == (24, 1, 4, [])


def test_usage_is_clipped_to_the_period_and_includes_running_jobs(store):
    found = ask(store, "usage", since=NOW - 8.5 * HOUR, step=3 * HOUR)

    vision, speech = found.rows
    assert (vision.gpu_hours, vision.cpu_hours, vision.lost_gpu_hours, vision.evictions) == (21, 12, 4, 1)
    assert (vision.jobs, vision.started, vision.mean_wait_seconds) == (2, 1, 60)
    assert [[bucket.gpu_hours for bucket in row.buckets] for row in (vision, speech)] == [[16, 5, 0], [8, 0, 1]]
    assert len(found.gaps) == 1


def test_usage_combines_groupings_and_each_hour_counts_once(engine):
    batch = Batch()
    for name, user, model in (
        ("a/1", "x, y", "H100"),
        ("a/2", "x, y", "A100"),
        ("a/3", "x\ny", "H100"),
        ("b/4", "", "H100"),
    ):
        job = add_job(batch, name, NOW - 3 * HOUR, NOW - 2 * HOUR, user=user)
        for run in batch.runs.values():
            run.gpu_type = model if run.job == job.uid else run.gpu_type
    write(engine, batch)

    answer = ask(engine, "usage", by="namespace,user,gpu-type,namespace", step=HOUR)

    assert answer.by == "namespace,user,gpu-type"
    assert sorted(row.keys for row in answer.rows) == [
        ["a", "x, y", "A100"],
        ["a", "x, y", "H100"],
        ["a", "x\\u000ay", "H100"],
        ["b", "", "H100"],
    ]
    for row in answer.rows:
        assert (row.jobs, row.gpu_hours, sum(each.gpu_hours for each in row.buckets)) == pytest.approx((1, 1, 1))
    by_label = ask(engine, "usage", by="label:team,namespace").rows
    assert [(row.keys, row.jobs) for row in by_label] == [(["", "a"], 3), (["", "b"], 1)]


@pytest.mark.slow
def test_a_batch_that_is_written_twice_counts_once(store):
    write(store, sample(NOW))

    assert gpu_hours(store, by="user") == {"ada": 25, "bob": 8, "": 1}
    assert gpu_hours(store, by="label:example.com/project") == {"cats": 24, "": 10}


def test_an_export_has_the_cluster_and_the_run_time_after_the_last_eviction(store):
    found = ask(store, "export", search="train")

    assert (found.jobs[0].run_seconds, len(found.nodes), len(found.queues)) == (2 * HOUR, 2, 2)
    assert found.jobs[0].user == "ada"


def test_an_export_does_not_say_which_namespaces_a_queue_allows(store):
    queue = {"metadata": {"name": "speech"}, "spec": {"weight": 2, "allowedNamespaces": ["secret-team"]}}
    write(store, Batch(objects={"Queue/speech": queue}))

    assert ask(store, "export", ["vision"]).queues[0]["spec"] == {"weight": 2}


@pytest.mark.slow
def test_no_answer_names_a_job_of_a_hidden_namespace(store):
    own = ask(store, "job", ["vision"], namespace="vision", name="train")

    assert "urgent" not in str([own, ask(store, "jobs", ["vision"]), ask(store, "export", ["vision"])])
    assert (own.entries[2].beneficiary, own.entries[3].message) == ("another job", "another job has 8 nvidia.com/gpu")
    assert gpu_hours(store, visible=["vision"], by="user") == {"ada": 25}
    assert names(store, visible=[]) == []
    with pytest.raises(QueryError, match="has no job"):
        ask(store, "job", ["speech"], uid=own.job.uid)


@pytest.mark.slow
def test_names_that_look_like_code_stay_text(store):
    odd, batch = "'; DROP TABLE jobs; -- %s :x <b>=1+1", Batch()
    add_job(batch, f"a/{odd}", NOW - HOUR, user=odd, queue=odd, labels={"team": odd, "year": "007"})
    write(store, batch)

    assert names(store, user=odd, queue=odd) == names(store, search="%") == names(store, selector="year=007") == [odd]
    assert gpu_hours(store, by="label:team")[odd] == 1
    assert names(store, user="\0") == []


@SQLITE_ONLY
def test_a_bad_parameter_is_named(store):
    of_usage = {"since": "nan", "by": "colour", "step": 1, "selector": "a b", "until": -1}
    for question, wrong in ("usage", of_usage), ("jobs", {"limit": 0, "state": "lost", "after": "x"}):
        for name, value in wrong.items():
            with pytest.raises(QueryError, match=name):
                ask(store, question, **{name: value})
    with pytest.raises(QueryError, match="no label key"):
        ask(store, "usage", by='label:a"b')


def test_retention_deletes_ended_jobs_with_their_runs(store):
    expire(store, NOW - 60)

    found = ask(store, "jobs")
    assert (names(store), found.gaps, found.recorded_since) == (["serve"], [], NOW - 60)
    assert ask(store, "namespaces") == {"speech"}
    with store.connect() as db:
        assert db.scalar(select(func.count()).select_from(tables.runs)) == 1


def test_the_migrations_lead_to_the_declared_schema(engine):
    with engine.connect() as db:
        assert compare_metadata(MigrationContext.configure(db), tables.SCHEMA) == []


def test_a_newer_schema_is_refused(engine):
    with engine.begin() as db:
        db.exec_driver_sql("UPDATE alembic_version SET version_num = '99'")

    with pytest.raises(UnusableDatabaseError, match=r"format 99.*upgrade vcsched"):
        migrate(engine)


@pytest.mark.parametrize("version", range(1, HISTORY + 1))
def test_the_sample_database_of_each_format_is_read(version, tmp_path):
    with closing(sqlite3.connect(tmp_path / "old.db")) as db:
        db.executescript(Path(__file__).with_name(f"format-{version}.sql").read_text())
    engine = engine_of(f"sqlite:///{tmp_path}/old.db")

    migrate(engine)

    assert gpu_hours(engine) == {"vision": 25, "speech": 9} | ({OUTSIDE_QUEUES: 0} if version >= 3 else {})
    assert gpu_hours(engine, by="label:example.com/project")["cats"] == (12 if version >= 3 else 24)
    assert len(ask(engine, "job", namespace="vision", name="train").entries) == 6
    engine.dispose()


@pytest.mark.parametrize(
    "text",
    ["secret", "mysql://a:secret@/d", "postgres://a:x@secret@/d", "postgres://a:secret", "postgres://a:secret,b/d"],
)
def test_a_wrong_url_is_refused_without_its_password(text):
    with pytest.raises(UnusableDatabaseError) as raised:
        engine_of(text)

    assert "secret" not in str(raised.value)


@pytest.mark.parametrize(
    ("servers", "hosts", "ports"), [("a:1,b:2", "a,b", "1,2"), ("a,[::1]:2", "a,::1", "5432,2"), ("a:1", "a", 1)]
)
def test_a_url_may_list_several_servers_as_libpq_does(servers, hosts, ports):
    engine = engine_of(f"postgresql://me:x,y@{servers}/d?sslmode=require")

    _, given = engine.dialect.create_connect_args(engine.url)

    assert [given[key] for key in ("host", "port", "password", "dbname", "sslmode")] == [
        hosts,
        ports,
        "x,y",
        "d",
        "require",
    ]


@pytest.mark.slow
def test_of_several_servers_the_writable_one_is_used(postgres):
    with closing(Postgres()) as standby:
        with psycopg.connect(standby.url) as db:
            db.execute("ALTER DATABASE postgres SET default_transaction_read_only = on")
        engine = engine_of(f"{standby.url},{postgres.emptied().partition('host=')[2]}")

        migrate(engine)
        write(engine, sample(NOW))

    assert gpu_hours(engine) == {"vision": 25, "speech": 9}
    engine.dispose()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("encoding", "stored"),
    [("SQL_ASCII", "é€李"), ("LATIN1", r"é\u20ac\u674e"), ("WIN1252", r"é€\u674e"), ("EUC_KR", r"\xe9\u20ac\u674e")],
)
def test_a_database_of_another_encoding_records_and_finds_every_name(postgres, encoding, stored, caplog):
    with psycopg.connect(postgres.url, autocommit=True) as db:
        db.execute(f'CREATE DATABASE "{encoding}" ENCODING {encoding} TEMPLATE template0')
    engine, batch, name = engine_of(postgres.url.replace("/postgres?", f"/{encoding}?")), sample(NOW), "é€李"
    job = next(each for each in batch.jobs.values() if each.name == "train")
    job.user = job.message = name
    queue = batch.objects["Queue/q"] = {"metadata": {"name": "q", "annotations": {"owner": name}}}

    migrate(engine)
    write(engine, batch)
    engine.dispose()

    assert [(each.name, each.user) for each in ask(engine, "jobs", user=name).jobs] == [("train", stored)]
    assert names(engine, search=name) == []
    assert sum(gpu_hours(engine, by="gpu-type").values()) == 34
    assert queue in ask(engine, "export").queues
    assert caplog.text.count(f"has the encoding {encoding}") == 1
    engine.dispose()
