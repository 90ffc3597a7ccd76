"""What admitted jobs reserve (spec 05 §1.2, §20.7)."""

from vcsched.model.amounts.reserve import ungate


def test_what_gated_pods_ask_is_taken_off_down_to_nothing() -> None:
    assert ungate({"cpu": 5, "memory": 1, "pods": 3}, {"cpu": 2, "memory": 4, "pods": 1}) == {
        "cpu": 3,
        "memory": 0,
        "pods": 2,
    }


def test_gated_pods_that_ask_for_nothing_take_nothing_off() -> None:
    assert ungate({"cpu": 5, "pods": 3}, {"cpu": 0, "pods": 1}) == {"cpu": 5, "pods": 3}
