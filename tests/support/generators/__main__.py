"""`python -m tests.support.generators FILE.story` repeats a story that went wrong, and prints it if it now passes."""

import sys
from pathlib import Path

from .series import tell_again

print("\n".join(tell_again(Path(sys.argv[1])).story))
