#!/bin/bash
# up.sh PROGRAMS STATE [NODES=3]: a real Kubernetes (kubelet, containerd, runc, kube-proxy) with no route out.
# PROGRAMS has etcd, coredns, kube-*, kubelet and kubectl. STATE is a new folder; all that is written goes there.
# All components share one admin token and the kubelets ask for none, so this is for tests only.
. "$(dirname "$0")/lib.sh"

if [ "${1:-}" != --inside ]; then
    PROGRAMS=$(realpath "${1:?folder of programs}") STATE=$(realpath -m "${2:?new folder for the state}")
    export STATE NODES=${3:-3} PATH=$PROGRAMS:$PATH KUBECONFIG=$STATE/kubeconfig
    check_machine
    mkdir "$STATE" "$STATE/log"
    ln -s "$PROGRAMS" "$STATE/bin"
    # Process 1 of the new namespaces is this script again. When it ends, all processes and mounts end with it.
    setsid bash -c '. "$0/lib.sh"; descend realcluster-$$ >"$STATE/cgroups"; echo $$ >"$STATE/pid"
        exec unshare --net --mount --uts --ipc --cgroup --pid --kill-child --mount-proc "$0/up.sh" --inside' \
        "$HERE" >"$STATE/log/up.log" 2>&1 </dev/null &
    cluster=$!
    is_decided() { [ -e "$STATE/ready" ] || [ ! -d "/proc/$cluster" ]; }
    { wait_for 400 is_decided && [ -e "$STATE/ready" ]; } || { tail "$STATE"/log/*.log; exit 1; }
    exec "$HERE/in.sh" "$STATE" kubectl get nodes
fi

cd "$STATE"
mount_own_sys
ip link set lo up
ip link add lan address 02:00:00:00:00:64 type bridge # the control plane is 10.77.0.100, node N is 10.77.0.N, its pods are 10.88.N.x
ip address add 10.77.0.100/24 dev lan
ip link set lan up

# One self-signed certificate and one token for all parts. Pods log in for real: projected tokens and RBAC.
openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=kubernetes -keyout api.key -out api.crt \
    -addext subjectAltName=IP:10.77.0.100,IP:10.96.0.1,DNS:kubernetes.default.svc 2>/dev/null
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >tokens.csv
kubectl config set-cluster real --server https://10.77.0.100:6443 --certificate-authority api.crt --embed-certs
kubectl config set-credentials admin --token "$token"
kubectl config set-context real --cluster real --user admin
kubectl config use-context real

etcd --data-dir etcd >log/etcd.log 2>&1 &
kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address 10.77.0.100 \
    --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file tokens.csv --authorization-mode RBAC \
    --service-account-issuer https://kubernetes.default.svc --service-account-key-file api.key \
    --service-account-signing-key-file api.key --service-cluster-ip-range 10.96.0.0/16 \
    --kubelet-preferred-address-types InternalIP --enable-aggregator-routing >log/apiserver.log 2>&1 &
wait_for 200 kubectl get --raw /readyz
common=(--kubeconfig kubeconfig --leader-elect=false --secure-port 0)
kube-controller-manager "${common[@]}" --root-ca-file api.crt --service-account-private-key-file api.key \
    --flex-volume-plugin-dir "$STATE/flex" >log/controllers.log 2>&1 &
kube-scheduler "${common[@]}" >log/kube-scheduler.log 2>&1 &
# Cluster DNS answers on the control plane's address and forwards nothing.
cat >Corefile <<END
cluster.local:53 {
    bind 10.77.0.100
    kubernetes cluster.local {
        kubeconfig $STATE/kubeconfig real
    }
}
END
coredns -conf Corefile >log/coredns.log 2>&1 &

# The pause image, which holds the namespaces of each pod: one static program in one layer.
mkdir -p pause/root
gcc -static -Os -o pause/root/pause "$HERE/pause.c"
tar -C pause/root -cf pause/layer.tar pause
cat >pause/config.json <<END
{"architecture": "$(dpkg --print-architecture)", "os": "linux", "config": {"Entrypoint": ["/pause"], "User": "65535"},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <pause/layer.tar | cut -d' ' -f1)"]}}
END
echo '[{"Config": "config.json", "RepoTags": ["localhost/pause:1"], "Layers": ["layer.tar"]}]' >pause/manifest.json
tar -C pause -cf pause.tar manifest.json config.json layer.tar

power_on() {
    local n=$1
    bash -c '. "$0/lib.sh"; descend node$1 >/dev/null
        exec unshare --net --mount --uts --ipc --cgroup --pid --kill-child --mount-proc "$0/node.sh" $1' \
        "$HERE" "$n" >"log/node$n.log" 2>&1 &
    wait_for 30 test -d "node$n" # then $! is in the node's network namespace
    ip link add "to$n" master lan up type veth peer name eth0 netns $!
    ip route add "10.88.$n.0/24" via "10.77.0.$n"
    pids[n]=$!
}
# The link goes first, so that no connection is closed in good order.
power_off() {
    [ -n "${pids[$1]:-}" ] || return 0
    ip link delete "to$1"
    kill -KILL "${pids[$1]}"
    rm -r "node$1/import"
    unset "pids[$1]"
}
power_unplug() { ip link set "to$1" down; }
power_plug() { ip link set "to$1" up; }
for n in $(seq "$NODES"); do power_on "$n"; done
for n in $(seq "$NODES"); do wait_for 200 kubectl wait --for condition=Ready "node/node$n" --timeout 5s; done
wait_for 60 kubectl get serviceaccount default
# power.sh puts a request into this folder, and waits until it is gone.
mkdir power
touch ready
while sleep 1; do
    for request in power/*; do
        [ ! -e "$request" ] || { "power_$(basename "${request%-*}")" "${request#*-}"; rm "$request"; }
    done
done
