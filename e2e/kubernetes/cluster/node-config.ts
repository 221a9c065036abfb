/** Configuration files of the programs on a node. */
import { join } from "node:path";
import { install } from "../../../testkit/programs/programs.ts";

export const pauseImage = "pause:e2e";

export const containerdConfig = (directory: string) => `version = 2
[plugins."io.containerd.grpc.v1.cri"]
  # Some virtual machines may not give a process a better score than their own.
  restrict_oom_score_adj = true
  sandbox_image = "docker.io/library/${pauseImage}"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "${install("cni-plugins")}"
    conf_dir = "${join(directory, "cni")}"
`;

/** Pods of a node share a bridge, whose address is their gateway. `pods`: CIDR. */
export const podNetwork = (pods: string) =>
  JSON.stringify({
    cniVersion: "0.4.0",
    name: "pods",
    plugins: [
      {
        type: "bridge",
        bridge: "cni0",
        isGateway: true,
        hairpinMode: true,
        ipMasq: false,
        ipam: { type: "host-local", ranges: [[{ subnet: pods }]], routes: [{ dst: "0.0.0.0/0" }] },
      },
      { type: "portmap", capabilities: { portMappings: true } },
    ],
  });

interface KubeletOptions {
  readonly address: string;
  readonly dns: string;
  readonly cgroup: string;
  readonly directory: string;
  /** File with the certificate authority of its clients. */
  readonly ca: string;
}

export const kubeletConfig = ({ address, dns, cgroup, directory, ca }: KubeletOptions) =>
  JSON.stringify({
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    address,
    authentication: { anonymous: { enabled: false }, webhook: { enabled: true }, x509: { clientCAFile: ca } },
    authorization: { mode: "Webhook" },
    tlsCertFile: join(directory, "kubelet.crt"),
    tlsPrivateKeyFile: join(directory, "kubelet.key"),
    containerRuntimeEndpoint: "unix:///run/containerd/containerd.sock",
    cgroupDriver: "cgroupfs",
    cgroupRoot: `/${cgroup}`,
    failCgroupV1: false,
    failSwapOn: false,
    clusterDNS: [dns],
    clusterDomain: "cluster.local",
    resolvConf: "",
    // All nodes share the machine's disk, so its fill level must not evict pods.
    evictionHard: { "memory.available": "100Mi", "nodefs.available": "1%", "imagefs.available": "1%" },
    imageGCHighThresholdPercent: 100,
    imageGCLowThresholdPercent: 99,
    // Frequent reports, so that a lost node is noticed within seconds; see the controllers' grace period.
    nodeStatusUpdateFrequency: "4s",
    // Longest time until pods see a changed Secret.
    syncFrequency: "10s",
  });

export const proxyConfig = (name: string, kubeconfig: string, pods: string) =>
  JSON.stringify({
    apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
    kind: "KubeProxyConfiguration",
    mode: "iptables",
    hostnameOverride: name,
    clusterCIDR: pods,
    clientConnection: { kubeconfig },
    // Keeps the machine's own limits, which a node may not change.
    conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: "0s", tcpCloseWaitTimeout: "0s" },
  });
