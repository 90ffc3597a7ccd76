"""The plugin API for shared devices. Their state is in `ssn.cluster.shared`."""

from vcsched.cache.sharing.chooser import CardChoice, Need
from vcsched.cache.sharing.ledger import SharedDevices
from vcsched.cache.sharing.reporting import about_cards
from vcsched.cache.sharing.states import Board, State

__all__ = ["Board", "CardChoice", "Need", "SharedDevices", "State", "about_cards"]
