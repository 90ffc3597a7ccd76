"""A real PostgreSQL server on a Unix socket."""

import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import psycopg

from tests.e2e.controllers.process import wait
from tests.programs import program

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

    def emptied(self):
        """Drop all tables; returns the URL."""
        with psycopg.connect(self.url) as db:
            db.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        return self.url

    def close(self):
        self.stop()
        shutil.rmtree(self._folder)
