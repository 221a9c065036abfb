/**
 * A node: one process tree with its own network, mount and process namespaces and its own disk, in which containerd, a
 * kubelet, kube-proxy and kube-router run.
 */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { issueServer } from "../../../testkit/control-plane/certificates.ts";
import type { ControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { connectNode, type Network } from "./network.ts";
import { containerdConfig, kubeletConfig, podNetwork, proxyConfig } from "./node-config.ts";

export interface ClusterNode {
  readonly name: string;
  readonly region: string;
  /** Counted from 1. */
  readonly index: number;
  /** Address at which its NodePorts answer. */
  readonly address: string;
  /** A process in its namespaces, for `nsenter --target PID --mount --net`. */
  readonly pid: number;
  readonly directory: string;
  /** Runs a program on the node; resolves with its standard output. */
  readonly run: (program: string, ...args: readonly string[]) => Promise<string>;
  /** Kills every process on the node, like a power cut. */
  readonly kill: () => Promise<void>;
}

export interface NodeOptions {
  readonly index: number;
  readonly region: string;
  /** Number of the cluster's nodes. */
  readonly nodes: number;
  readonly labels: Readonly<Record<string, string>>;
}

/** The router's user name at the API server. */
export const routerUser = "kube-router";

const init = join(import.meta.dirname, "node.sh");

/** Resolves when the node's process runs; the API says when the node is ready. */
export async function startNode(options: NodeOptions, plane: ControlPlane, network: Network): Promise<ClusterNode> {
  const { index, region } = options;
  const name = `node${index}`;
  const { address } = network.node(index);
  const directory = join(plane.directory, "nodes", name);
  mkdirSync(join(directory, "cni"), { recursive: true });
  const { certificate, key } = await issueServer(plane.authority, name, [name], [address]);
  const cgroup = `${network.name}/${name}`;
  const ca = join(plane.directory, "ca.crt");
  const files = {
    "kubelet.crt": certificate,
    "kubelet.key": key,
    "containerd.toml": containerdConfig(directory),
    "cni/10-pods.conflist": podNetwork(network.node(index).pods),
    "kubelet.json": kubeletConfig({ address, dns: network.dns, cgroup, directory, ca }),
    "proxy.json": proxyConfig(name, await plane.kubeconfigFor("system:kube-proxy"), network.pods),
  };
  for (const [file, text] of Object.entries(files)) writeFileSync(join(directory, file), text, { mode: 0o600 });

  const labels = {
    "topology.kubernetes.io/region": region,
    "topology.kubernetes.io/zone": `${region}-a`,
    ...options.labels,
  };
  const others = Array.from({ length: options.nodes }, (_, i) => i + 1).filter((other) => other !== index);
  const log = openSync(join(directory, "node.log"), "a");
  const child = spawn(
    "unshare",
    [
      ...["--net", "--mount", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", init],
      ...[install("hyper"), install("kube-router"), await plane.kubeconfigFor(routerUser)],
      ...[cgroup, address, network.host, network.services],
      others.map((other) => `${network.node(other).pods}=${network.node(other).address}`).join(" "),
      `--kubeconfig=${await plane.kubeconfigFor(`system:node:${name}`, ["system:nodes"])}`,
      `--hostname-override=${name}`,
      `--node-ip=${address}`,
      `--node-labels=${Object.entries(labels).map(([label, value]) => `${label}=${value}`)}`,
    ],
    { cwd: directory, stdio: ["pipe", "pipe", log], detached: true },
  );
  closeSync(log);
  const closed = once(child, "close");
  const { pid, stdin, stdout } = child;
  if (pid === undefined || !stdin || !stdout) throw new Error(`${name} cannot be started`);
  await Promise.race([
    once(stdout, "data"),
    closed.then(() => Promise.reject(new Error(`${name} ended: see ${directory}/node.log`))),
  ]);
  connectNode(network, index, pid);
  stdin.on("error", () => {});
  stdin.write("\n");

  return {
    name,
    region,
    index,
    address,
    pid,
    directory,
    async run(program, ...args) {
      const inside = ["--target", String(pid), "--mount", "--net", "--", program, ...args];
      const { stdout } = await promisify(execFile)("nsenter", inside, { maxBuffer: 64 << 20 });
      return stdout;
    },
    async kill() {
      // The first process ends when its input closes; the kernel then ends all others.
      stdin.end();
      await closed;
    },
  };
}
