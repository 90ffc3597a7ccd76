#!/bin/bash
# down.sh STATE: ends the cluster and removes its cgroups. The folder stays, for its logs.
. "$(dirname "$0")/lib.sh"
STATE=$(realpath "${1:?folder of the state}")
[ -e "$STATE/pid" ] || exit 0
pid=$(cat "$STATE/pid")
# One process, and only if it is still ours. With it go its namespaces, and all processes and mounts in them.
if grep -qs "realcluster-$pid\$" "/proc/$pid/cgroup"; then kill -KILL "$pid"; fi
while read -r cgroup; do
    [ ! -d "$cgroup" ] || wait_for 60 find "$cgroup" -depth -type d -delete
done <"$STATE/cgroups"
rm -f "$STATE/pid" "$STATE/ready"
