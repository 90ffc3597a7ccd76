# Shared by the scripts beside it.
set -euo pipefail
HERE=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
CONTROLLERS="cpu cpuacct cpuset memory devices freezer blkio pids systemd unified"

# wait_for SECONDS COMMAND...: until the command succeeds.
wait_for() {
    local end=$((SECONDS + $1)); shift
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < end)) || { echo "gave up waiting for: $*" >&2; return 1; }
        sleep 1
    done
}

# check_machine: fails with one line if this machine cannot run the nodes.
check_machine() {
    local c program
    local otherwise="or give a cluster of your own: see tests/system/cluster/README.md"
    [ "$(id -u)" = 0 ] || { echo "starting nodes needs root; $otherwise" >&2; return 1; }
    for c in $CONTROLLERS; do
        mountpoint -q "/sys/fs/cgroup/$c" ||
            { echo "starting nodes needs cgroup v1 with /sys/fs/cgroup/$c mounted; $otherwise" >&2; return 1; }
    done
    for program in etcd coredns kubectl kubelet kube-{apiserver,controller-manager,scheduler,proxy} \
        containerd runc iptables ip gcc openssl; do
        command -v "$program" >/dev/null || { echo "$program is missing; install it, $otherwise" >&2; return 1; }
    done
}

# descend NAME: this shell moves into a new cgroup BELOW the one it is in, so every limit it had still holds.
# Prints the folders it made.
descend() {
    local c key own
    for c in $CONTROLLERS; do
        case $c in systemd) key=name=systemd ;; unified) key= ;; *) key=$c ;; esac
        own=/sys/fs/cgroup/$c$(awk -F: -v key="$key" '$2 == key {print $3}' /proc/$$/cgroup)
        mkdir -p "$own/$1"
        if [ $c = cpuset ]; then
            cat "$own/cpuset.cpus" >"$own/$1/cpuset.cpus"
            cat "$own/cpuset.mems" >"$own/$1/cpuset.mems"
        fi
        echo $$ >"$own/$1/cgroup.procs"
        echo "$own/$1"
    done
}

# In a new cgroup namespace: from now on /sys shows our own network, and /sys/fs/cgroup only our own subtree.
mount_own_sys() {
    local c
    umount --lazy /sys
    mount -t sysfs -o ro sysfs /sys
    mount -t tmpfs tmpfs /sys/fs/cgroup
    for c in $CONTROLLERS; do
        mkdir /sys/fs/cgroup/$c
        case $c in
            unified) mount -t cgroup2 cgroup2 /sys/fs/cgroup/$c ;;
            systemd) mount -t cgroup -o none,name=systemd cgroup /sys/fs/cgroup/$c ;;
            *) mount -t cgroup -o $c cgroup /sys/fs/cgroup/$c ;;
        esac
    done
}
