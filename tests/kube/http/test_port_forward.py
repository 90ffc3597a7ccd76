"""The port-forward, against a server that frames its messages as a kubelet does. `test_as_kubectl` has the logins."""

from pathlib import Path

import pytest

from tests.support.secure import by_port_forward, client_of, echoing, kubeconfig


async def test_an_answer_in_several_messages_arrives_whole(tmp_path: Path) -> None:
    user = {"token": "long" * 1000}
    async with echoing(tmp_path) as echo, client_of(kubeconfig(tmp_path / "config", echo.cluster, user)) as client:
        assert (await by_port_forward(client))["token"] == f"Bearer {user['token']}"


async def test_a_closed_port_is_reported_in_the_words_of_the_kubelet(tmp_path: Path) -> None:
    async with echoing(tmp_path) as echo, client_of(kubeconfig(tmp_path / "config", echo.cluster, {})) as client:
        with pytest.raises(OSError, match=r"^error forwarding port 81$"):
            await by_port_forward(client, 81)


async def test_a_refused_login_is_one_line(tmp_path: Path) -> None:
    user = {"token": "old"}
    async with echoing(tmp_path) as echo, client_of(kubeconfig(tmp_path / "config", echo.cluster, user)) as client:
        echo.revoked.add("Bearer old")
        with pytest.raises(OSError, match=r"^Handshake status 401 Unauthorized$"):
            await by_port_forward(client)
