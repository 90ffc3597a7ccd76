#!/bin/bash
# load.sh STATE ARCHIVE...: gives images (docker-archive or OCI) to every node that is on.
. "$(dirname "$0")/lib.sh"
STATE=$1; shift
for archive; do
    for node in "$STATE"/node*/import; do ln -s "$(realpath "$archive")" "$node/next.tar"; done
    for node in "$STATE"/node*/import; do wait_for 600 test ! -L "$node/next.tar"; done
    for node in "$STATE"/node*/import; do
        [ ! -e "$node/failed" ] || { echo "$node could not import $archive; see $STATE/log" >&2; exit 1; }
    done
done
