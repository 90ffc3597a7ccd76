#!/bin/bash
# power.sh STATE on|off N: adds the new node N (up to 9), or cuts a node's link and ends all its processes.
# power.sh STATE unplug|plug N: sets only its link down, or up again.
. "$(dirname "$0")/lib.sh"
STATE=${1:?folder of the state}
[[ "${2:-} ${3:-}" =~ ^(on|off|unplug|plug)\ [1-9]$ ]] || { echo "usage: power.sh STATE on|off|unplug|plug N" >&2; exit 2; }
[[ $2 != on || ! -e $STATE/node$3 ]] || { echo "node$3 was on before; give a new number" >&2; exit 2; }
touch "$STATE/power/$2-$3"
wait_for 60 test ! -e "$STATE/power/$2-$3"
[[ $2 = off || $2 = unplug ]] || wait_for 200 "$HERE/in.sh" "$STATE" kubectl wait --for condition=Ready "node/node$3" --timeout 5s
