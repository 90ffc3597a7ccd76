"""A real PostgreSQL server on a Unix socket."""

import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import psycopg

from tests.support.e2e.controllers import wait
from tests.support.programs import program

PASSWORD = "never-in-a-log"


class Postgres:
    def __init__(self):
        self._programs = Path(program("postgres")).resolve().parent
        self._folder = tempfile.mkdtemp(prefix="vcsched-postgres-", dir="/tmp")  # which any user can reach
        self._as = {"user": "nobody" if os.geteuid() == 0 else None, "cwd": self._folder}  # it refuses to run as root
        if self._as["user"]:
            shutil.chown(self._folder, "nobody")
        command = [self._programs / "initdb", "--no-sync", "--no-locale", "-Atrust", "-EUTF8", "-Utest", "."]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL, **self._as)
        self.url = f"postgresql://test:{PASSWORD}@/postgres?host={self._folder}"
        self.start()

    def start(self):
        command = [self._programs / "postgres", "-F", "-D.", f"-k{self._folder}", "--listen_addresses="]
        self._process = subprocess.Popen(command, stderr=subprocess.DEVNULL, **self._as)
        wait(lambda: psycopg.pq.PGconn.ping(self.url.encode()) == psycopg.pq.Ping.OK)

    def stop(self):
        self._process.send_signal(signal.SIGINT)
        self._process.wait()

    def set_password(self, password):
        """Have the user `rotated` need this password, and end its connections; returns its URL."""
        Path(self._folder, "pg_hba.conf").write_text("local all rotated scram-sha-256\nlocal all all trust\n")
        with psycopg.connect(self.url, autocommit=True) as db:
            exists = db.execute("SELECT 1 FROM pg_roles WHERE rolname = 'rotated'").fetchone()
            db.execute(f"{'ALTER' if exists else 'CREATE'} USER rotated SUPERUSER PASSWORD '{password}'")
            db.execute("SELECT pg_reload_conf()")
            db.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'rotated'")
        return self.url.replace(f"test:{PASSWORD}", f"rotated:{password}")

    def emptied(self):
        """Drop all tables; returns the URL."""
        with psycopg.connect(self.url) as db:
            db.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        return self.url

    def close(self):
        self.stop()
        shutil.rmtree(self._folder)
