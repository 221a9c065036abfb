#!/bin/sh
# The first process of a node, in its own kernel namespaces: prepares a disk, and starts a container runtime, a kubelet and a
# proxy. It ends when its standard input is closed; the kernel then ends everything on the node.
# usage: node.sh HYPER ROUTER ROUTER-KUBECONFIG CGROUP ADDRESS GATEWAY SERVICES PEERS KUBELET-FLAG…, in the node's directory.
# PEERS: `pods=address …`
set -eu
hyper=$1 router=$2 router_kubeconfig=$3 cgroup=$4 address=$5 gateway=$6 services=$7 peers=$8
shift 8
here=$PWD

echo joined # The parent now connects the network, and then writes a line.
read -r _
exec >&2
ip link set lo up
ip address add "$address/24" dev eth0
ip link set eth0 up
ip route add "$services" via "$gateway"
for peer in $peers; do ip route add "${peer%=*}" via "${peer#*=}"; done
# Applies firewall rules also between pods of one node, which are connected by its bridge.
sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1

# Lets the node see volumes that a pod mounts for it.
mount --make-rshared /
for own in run var/lib var/log; do
  mkdir -p "$here/$own"
  mount --bind "$here/$own" "/$own"
done
mkdir -p /run/containerd /var/log/pods /var/lib/volumes
for hierarchy in /sys/fs/cgroup/*/; do
  [ "$hierarchy" != /sys/fs/cgroup/unified/ ] || continue
  for made in "${cgroup%/*}" "$cgroup"; do
    mkdir -p "$hierarchy$made"
    # A cpuset without processors accepts no process.
    for file in cpuset.cpus cpuset.mems; do
      [ ! -e "$hierarchy$file" ] || cat "$hierarchy$file" > "$hierarchy$made/$file"
    done
  done
  # The kernel treats all pods as one group, which would otherwise get no more than one process of the host.
  [ ! -e "$hierarchy/cpu.shares" ] || echo 16384 > "$hierarchy${cgroup%/*}/cpu.shares"
done
# Real nodes are sized for their pods. With equal shares of this machine, the validators of a full node would starve
# beside those of an empty one. So a node's share follows its pods' requests, which the kubelet adds up.
shares=/sys/fs/cgroup/cpu/$cgroup
while sleep 2; do
  read -r requested < "$shares/kubepods/burstable/cpu.shares" && echo "$requested" > "$shares/cpu.shares" || true
done 2> /dev/null &

containerd --config containerd.toml > containerd.log 2>&1 &
until ctr version > /dev/null 2>&1; do sleep 0.1; done
# A higher priority, so that the kubelet's probes and lease do not wait for pods.
nice -n -15 "$hyper" kubelet --config kubelet.json "$@" > kubelet.log 2>&1 &
"$hyper" kube-proxy --config proxy.json > kube-proxy.log 2>&1 &
# The router only enforces NetworkPolicies, not routes or Services. It ends when the API server does not know its node yet, so
# it is restarted, as a pod would be.
while :; do
  "$router" --kubeconfig="$router_kubeconfig" --hostname-override="${here##*/}" --run-firewall=true \
    --run-router=false --run-service-proxy=false --service-cluster-ip-range="$services" || sleep 0.2
done > kube-router.log 2>&1 &
cat > /dev/null
