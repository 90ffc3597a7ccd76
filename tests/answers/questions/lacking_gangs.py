"""Asks a question in a copy of the process, as the daemon does."""

from functools import partial

from vcsched.answers.trials.branch import Branch


def ask(world, question, **args):
    return Branch(partial(question, world.cache, world.scheduler, args)).answer(60.0)
