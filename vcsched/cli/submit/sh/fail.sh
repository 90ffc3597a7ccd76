# Ends a container that cannot be prepared, with the exit code of a command that cannot be run.
fail() { printf 'vcsched: %s\n' "$1" >&2; exit 126; }
