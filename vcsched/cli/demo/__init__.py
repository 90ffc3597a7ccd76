"""`vcsched demo`: shows the scheduler and the controllers at work on an embedded cluster, with nothing to install.

- `story`: the objects that are submitted, and the expected result.
- `stage`: runs the processes.
- `audience`: watches the API as any user could.
- `view`: draws the output.
"""

from vcsched.cli.demo.command import demo

__all__ = ["demo"]
