#!/bin/bash
# Process 1 of node $1, in namespaces of its own. Started by up.sh.
. "$(dirname "$0")/lib.sh"
n=$1 dir=$STATE/node$1
mkdir -p "$dir"/{lib,log,opt,cni,disk}
cd "$dir"
hostname "node$n"
mount_own_sys

# What kubelet, containerd and CNI write to fixed paths stays in the node's folder. /mnt is for local volumes.
mount -t tmpfs tmpfs /run
mount --bind lib /var/lib
mount --bind log /var/log
mount --bind disk /mnt
mount --bind /dev/null /dev/kmsg
# The kubelet sets these for the WHOLE machine. It is shown files that say what it wants to read.
for each in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=/run/$(basename "${each%=*}")
    echo "${each#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${each%=*}"
done
mount --make-rshared / # among the node's own namespaces only: unshare has cut the tie to the machine's

ip link set lo up
wait_for 30 ip link set eth0 up
ip address add "10.77.0.$n/24" dev eth0
ip route add 10.96.0.0/16 dev eth0 # Services; kube-proxy rewrites them. There is no default route.
for m in $(seq $((NODES > 9 ? NODES : 9))); do [ "$m" = "$n" ] || ip route add "10.88.$m.0/24" via "10.77.0.$m"; done
echo 1 >/proc/sys/net/ipv4/ip_forward
cat >cni/pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp",
 "ipam": {"type": "host-local", "subnet": "10.88.$n.0/24", "routes": [{"dst": "10.0.0.0/8"}]}}]}
END

cat >containerd.toml <<END
version = 2
[grpc]
  address = "/run/containerd/containerd.sock"
[plugins."io.containerd.internal.v1.opt"]
  path = "$dir/opt"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true # ask for no protection from the OOM killer: that needs CAP_SYS_RESOURCE
  disable_apparmor = true
  cni = { bin_dir = "${CNI_PROGRAMS:-/usr/lib/cni}", conf_dir = "$dir/cni" }
END
containerd --config containerd.toml >"../log/containerd$n.log" 2>&1 &
wait_for 60 ctr --namespace k8s.io images import ../pause.tar
# load.sh puts an archive into this folder, and waits until it is gone.
mkdir import
while sleep 1; do
    for image in import/*.tar; do
        [ ! -e "$image" ] || { ctr --namespace k8s.io images import "$image" || touch import/failed; rm "$image"; }
    done
done &

cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}} # only the cluster's own network reaches it
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
protectKernelDefaults: true # rather fail than write a sysctl
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
resolvConf: ""
clusterDNS: [10.77.0.100]
clusterDomain: cluster.local
syncFrequency: 5s # how soon a changed ConfigMap reaches a pod
volumePluginDir: $dir/flex
imageGCHighThresholdPercent: 100 # no image could be pulled again
evictionHard: {memory.available: 100Mi}
END
kube-proxy --kubeconfig "$KUBECONFIG" --cluster-cidr 10.88.0.0/16 --conntrack-max-per-core 0 --oom-score-adj 0 \
    >"../log/proxy$n.log" 2>&1 &
kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --node-ip "10.77.0.$n" >"../log/kubelet$n.log" 2>&1 &
wait
