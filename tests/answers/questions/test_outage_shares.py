"""What `queues` shows while a node is dead."""

from tests.support.mixed_gpus import DEAD, H100, T4, Mixed
from vcsched.answers.questions.queues import queues


def test_the_loss_of_one_type_makes_no_borrower_of_the_team_that_owns_another():
    world = Mixed("capacity", h100=2, t4=1).teams("a", deserved={H100: 16}).teams("b", deserved={T4: 16})
    world.add_node("t4", 1, **DEAD)
    world.submit("a", "h100", jobs=2)
    world.submit("b", jobs=2)

    row = queues(world.cache, world.scheduler, {}).queues[0]

    assert (row.name, row.used, row.deserved, row.borrowed) == ("a", "16", "16", "")


def test_a_dead_node_is_unavailable_while_its_pods_terminate():
    world = Mixed(h100=1, t4=1).teams()
    world.leave_after = None
    world.add_node("h100", 1, **DEAD)
    world.submit("a", on=["h100-1"])
    world.stop("a-0")
    world.wait()

    answer = queues(world.cache, world.scheduler, {})

    assert (answer.queues[0].used, answer.unavailable, answer.types[0].unavailable) == ("0", "8", "8")
