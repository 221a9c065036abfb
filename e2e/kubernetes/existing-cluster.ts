/** An existing cluster (kind or real nodes). It must be disposable, because the suite does not uninstall anything. */
import { execFile } from "node:child_process";
import { copyFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { nodes as nodeKind } from "../../operator/kube/kinds.ts";
import {
  arrayAt,
  isRecord,
  readObject,
  type StoredObject,
  textAt,
} from "../../operator/kube/object-types-and-accessors.ts";
import { createKubectl } from "../../testkit/control-plane/control-plane.ts";
import { createTempDirectory } from "../../testkit/control-plane/temp-directory.ts";
import type { AnyCluster } from "./cluster/cluster.ts";

export interface ExistingClusterOptions {
  /** File with an administrator's kubeconfig. */
  readonly kubeconfig: string;
  /** Shell command that loads an OCI archive into every node; the archive's path is appended. */
  readonly load: string;
  readonly regions: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
}

/** Throws when a region has no node with these labels. */
export async function openExistingCluster(options: ExistingClusterOptions): Promise<AnyCluster> {
  const directory = createTempDirectory();
  const kubeconfig = join(directory, "kubeconfig");
  copyFileSync(options.kubeconfig, kubeconfig);
  const kubectl = createKubectl(directory);
  const stop = async () => rmSync(directory, { recursive: true, force: true });
  const { code, stdout, stderr } = await kubectl(["get", "nodes", "-o", "json"]);
  const found =
    code === 0 ? arrayAt(JSON.parse(stdout), "items").flatMap((item) => readObject(nodeKind, item) ?? []) : [];
  const chosen = options.regions.map((region) => {
    const labels = { "topology.kubernetes.io/region": region, ...options.labels };
    const hasLabels = ({ metadata }: StoredObject) =>
      Object.entries(labels).every(([label, value]) => metadata.labels?.[label] === value);
    return { labels, node: found.find(hasLabels) };
  });
  const missing = chosen.find(({ node }) => node === undefined);
  if (missing) {
    await stop();
    const wanted = Object.entries(missing.labels).map((label) => label.join("="));
    throw new Error(stderr || `no node has ${wanted.join(" and ")}: e2e/kubernetes/kind.yaml has what is needed`);
  }
  return {
    plane: { kubeconfig, directory, kubectl },
    nodes: [...new Set(chosen.flatMap(({ node }) => node ?? []))].map(({ metadata, status }) => ({
      name: metadata.name,
      address: textAt(
        arrayAt(status, "addresses").find((each) => isRecord(each) && each["type"] === "InternalIP"),
        "address",
      ),
    })),
    load: async (archive) => {
      await promisify(execFile)("sh", ["-c", `${options.load} "$1"`, "load", archive]);
    },
    stop,
  };
}
