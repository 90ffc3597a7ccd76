"""Several processes agree on one certificate through a Secret."""

import asyncio

import pytest

from tests.support.secure import client_of
from vcsched.kube import certificates
from vcsched.kube.http.errors import ApiError
from vcsched.kube.serving import tls_context
from vcsched.simulator.cluster import ApiServer

EMPTY = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "tls", "namespace": "default"}}


def read(folder, secret, processes=1):
    async def together(kubeconfig):
        async with client_of(str(kubeconfig)) as client:
            return await asyncio.gather(*(certificates.from_secret(client, secret) for _ in range(processes)))

    with ApiServer([EMPTY]) as server:
        return asyncio.run(together(server.write_kubeconfig(folder / "kubeconfig")))


def test_processes_that_find_the_secret_empty_at_once_get_the_same_certificate(tmp_path):
    (pem,) = set(read(tmp_path, "default/tls", processes=5))

    assert tls_context("", pem)


@pytest.mark.parametrize("secret", ["default/absent", "tls"])
def test_a_secret_that_cannot_be_read_is_named(tmp_path, secret):
    with pytest.raises(ApiError, match=f"--secure-secret.*{secret}"):
        read(tmp_path, secret)


@pytest.mark.parametrize("pem", [b"no certificate", b"-----BEGIN CERTIFICATE-----\nA\n"])
def test_a_broken_certificate_has_no_fingerprint(pem):
    with pytest.raises(OSError, match=r"tls\.crt"):
        certificates.fingerprint(pem)
