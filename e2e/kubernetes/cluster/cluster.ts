/**
 * A cluster on one machine: four nodes in four regions, with real containers in kernel namespaces, a control plane, DNS
 * and volumes. Needs root, Linux with cgroup v1, and Go; installs the rest on Debian.
 */
import { globSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  type ApiServerAccess,
  type ControlPlane,
  startControlPlane,
} from "../../../testkit/control-plane/control-plane.ts";
import { compiledKubernetes } from "../../../testkit/control-plane/kubernetes.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { buildOciArchive } from "../../../tools/image/oci-archive.ts";
import { closeNetwork, type Network, openNetwork, setLink } from "./network.ts";
import { type ClusterNode, routerUser, startNode } from "./node.ts";
import { pauseImage } from "./node-config.ts";

/** What suites need from a cluster, whether local or external. */
export interface AnyCluster {
  readonly plane: ApiServerAccess;
  /** NodePorts answer at `address`. */
  readonly nodes: readonly Pick<ClusterNode, "name" | "address">[];
  /** Loads an OCI archive into every node's image store. */
  readonly load: (archive: string) => Promise<void>;
  readonly stop: () => Promise<void>;
}

export interface Cluster extends AnyCluster {
  readonly plane: ControlPlane;
  readonly nodes: readonly ClusterNode[];
  /** Address by which nodes and pods reach this machine. */
  readonly host: string;
  /** Disconnects a node from all others and the control plane, or connects it again. */
  readonly setLink: (node: ClusterNode, state: "up" | "down") => void;
}

export interface ClusterOptions {
  readonly regions: readonly string[];
  /** Additional labels of every node. */
  readonly labels?: Readonly<Record<string, string>>;
}

/** Directory on nodes for volumes. */
const volumes = "/var/lib/volumes";
/** Provisioner that storage classes name. */
const provisioner = "validator-swarm/directories";
/** Ten times as long as on an idle machine. */
const readyTimeoutSeconds = 110;

export function installClusterPrograms(): void {
  for (const name of ["containerd", "cni-plugins", "hyper", "kube-router", "pause"] as const) install(name);
}

/** Resolves when every node is ready. */
export async function startCluster({ regions, labels = {} }: ClusterOptions): Promise<Cluster> {
  if (process.getuid?.() !== 0) throw new Error("nodes need namespaces, and those need root");
  installClusterPrograms();
  const network = openNetwork();
  const cleanups: (() => Promise<void> | void)[] = [() => closeNetwork(network)];
  const stop = async () => {
    for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
  };
  try {
    const plane = await startControlPlane({
      kubernetes: compiledKubernetes(install("hyper")),
      address: network.host,
      services: network.services,
      // A node counts as lost after four missing reports, not after the default minute. Autoscalers check three times
      // as often as by default.
      controllerFlags: ["--node-monitor-grace-period=16s", "--horizontal-pod-autoscaler-sync-period=5s"],
    });
    cleanups.push(plane.stop);
    await startServices(plane, network);
    const nodes: ClusterNode[] = [];
    cleanups.push(() => removeCgroups(network));
    cleanups.push(async () => void (await Promise.all(nodes.map((node) => node.kill()))));
    for (const [i, region] of regions.entries())
      nodes.push(await startNode({ index: i + 1, region, nodes: regions.length, labels }, plane, network));

    const load = async (archive: string) => {
      await Promise.all(nodes.map((node) => node.run("ctr", "--namespace", "k8s.io", "images", "import", archive)));
    };
    const pause = join(plane.directory, "pause.tar");
    writeFileSync(pause, buildPauseImage());
    await waitForNodesReady(plane, nodes);
    await load(pause);
    return {
      plane,
      nodes,
      host: network.host,
      load,
      stop,
      setLink: (node, state) => setLink(network, node.index, state),
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Starts the services of every cluster that belong to no node: scheduling, DNS, volumes. */
async function startServices(plane: ControlPlane, network: Network): Promise<void> {
  const scheduler = await plane.kubeconfigFor("system:kube-scheduler");
  await plane.start("kube-scheduler", [`--kubeconfig=${scheduler}`, "--secure-port=0", "--leader-elect=false"]);
  const corefile = join(plane.directory, "Corefile");
  writeFileSync(
    corefile,
    `cluster.local:53 in-addr.arpa:53 {
  bind ${network.dns}
  errors
  kubernetes cluster.local in-addr.arpa {
    kubeconfig ${plane.kubeconfig} local
  }
  cache 5
}
`,
  );
  await plane.start("coredns", ["-conf", corefile]);
  const nodes = join(plane.directory, "nodes");
  await plane.start("volumes", [
    ...[`--kubeconfig=${plane.kubeconfig}`, `--provisioner=${provisioner}`, `--nodes=${nodes}`, `--volumes=${volumes}`],
  ]);
  const objects = [
    {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: "standard", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
      provisioner,
      // A volume is on the node of its first pod, like a local disk.
      volumeBindingMode: "WaitForFirstConsumer",
    },
    buildRoleBinding("kube-proxy", "system:node-proxier", "system:kube-proxy"),
    {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "ClusterRole",
      metadata: { name: routerUser },
      rules: [
        { apiGroups: [""], resources: ["namespaces", "pods", "services", "nodes", "endpoints"], verbs: readOnly },
        { apiGroups: ["networking.k8s.io"], resources: ["networkpolicies"], verbs: readOnly },
        { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: readOnly },
      ],
    },
    buildRoleBinding(routerUser, routerUser, routerUser),
  ];
  for (const object of objects) {
    const { code, stderr } = await plane.kubectl(["apply", "-f", "-"], JSON.stringify(object));
    if (code !== 0) throw new Error(stderr);
  }
}

/** Binds a role to a user of the cluster's own components. */
const buildRoleBinding = (name: string, role: string, user: string) => ({
  apiVersion: "rbac.authorization.k8s.io/v1",
  kind: "ClusterRoleBinding",
  metadata: { name },
  roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: role },
  subjects: [{ apiGroup: "rbac.authorization.k8s.io", kind: "User", name: user }],
});
const readOnly = ["get", "list", "watch"];

function buildPauseImage(): Uint8Array {
  const program = { path: "pause", contents: readFileSync(install("pause")), executable: true };
  const config = { User: "65535:65535", Entrypoint: ["/pause"] };
  return buildOciArchive({ runtime: [], programs: [program] }, { name: pauseImage, config }).bytes;
}

async function waitForNodesReady(plane: ControlPlane, nodes: readonly ClusterNode[]): Promise<void> {
  for (const { name } of nodes)
    for (const state of ["create", "condition=Ready"]) {
      const args = ["wait", `--for=${state}`, `node/${name}`, `--timeout=${readyTimeoutSeconds}s`];
      const { code, stderr } = await plane.kubectl(args);
      if (code !== 0) throw new Error(stderr);
    }
}

/** The groups are empty once the nodes' processes have ended. */
function removeCgroups({ name }: Network): void {
  for (const top of globSync(`/sys/fs/cgroup/*/${name}`)) {
    // Inner directories come first, the top one (`.`) last.
    const all = globSync("**/", { cwd: top }).toSorted((a, b) => b.length - a.length);
    for (const inner of all) rmdirSync(join(top, inner));
  }
}
