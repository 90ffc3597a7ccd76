"""Uids are kept in half the room, and come out as the API server wrote them."""

import pytest

from vcsched.kube.watch.uids import shortened, written_out

UUID = "0c3f7a52-9d1e-4b6a-8f00-1a2b3c4d5e6f"


@pytest.mark.parametrize("uid", [UUID, UUID.upper(), UUID.replace("-", ""), f"{UUID}\n", "uid-a", "12", ""])
def test_a_uid_comes_out_as_it_went_in(uid: str) -> None:
    assert written_out(shortened(uid)) == uid


def test_a_uuid_is_kept_as_a_number() -> None:
    assert isinstance(shortened(UUID), int)
    assert shortened("12") != 12
