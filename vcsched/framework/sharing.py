"""The plugin API for shared devices. Their state is in `ssn.part(SharedDevices)`."""

from vcsched.resources.shared_gpus.chooser import CardChoice, Need
from vcsched.resources.shared_gpus.ledger import SharedDevices
from vcsched.resources.shared_gpus.reporting import about_cards
from vcsched.resources.shared_gpus.states import Board, State

__all__ = ["Board", "CardChoice", "Need", "SharedDevices", "State", "about_cards"]
