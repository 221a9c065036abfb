/** The cluster of the suite: one on this machine, or an existing one. */
import { execSync } from "node:child_process";
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect } from "vitest";
import { useCleanup, useFailureCheck } from "../../testkit/scenario.ts";
import { createSuite, type Suite } from "./api-clients-fixture.ts";
import { type AnyCluster, type Cluster, startCluster } from "./cluster/cluster.ts";
import { openExistingCluster } from "./existing-cluster.ts";
import { namespace } from "./production-manifest-fixture.ts";
import { loadReleases } from "./upgrade.ts";

/**
 * Admin kubeconfig of an existing, disposable cluster: nothing is uninstalled. Its nodes have the labels of kind.yaml,
 * and this machine has routes to its pods.
 */
export const existingKubeconfig = process.env["E2E_KUBECONFIG"];
/** Loads an OCI archive, passed as its last argument, into every node of the existing cluster. */
const load = process.env["E2E_LOAD_COMMAND"] ?? "kind load image-archive";
/** Replaces the existing cluster by an empty one, because each file installs the product anew. */
const reset = process.env["E2E_RESET_COMMAND"];
/** The last node is in the first one's region, so that one of them can be drained. */
const sevenNodes = ["eu-west-1", "eu-north-1", "us-east-1", "ap-south-1", "eu-central-1", "eu-south-1", "eu-west-1"];
const labels = { "bank.example/pool": "settlement" };

export interface OpenCluster {
  readonly suite: Suite;
  readonly cluster: AnyCluster;
  /** It is set when the cluster's nodes run on this machine. */
  readonly own: Cluster | undefined;
}

/**
 * Returns a function that opens a cluster with a node for each of `regions`. After a failure, diagnostics are saved
 * before it stops.
 */
export function useCluster(regions = sevenNodes, loadImages = loadReleases): () => Promise<OpenCluster> {
  const defer = useCleanup();
  const hasFailed = useFailureCheck();
  const { testPath = "" } = expect.getState();
  return async () => {
    const began = performance.now();
    const { cluster, own } = await openCluster(regions);
    defer(() => cluster.stop());
    const suite = createSuite(cluster.plane);
    defer(() => suite.close());
    defer(() => hasFailed() && saveDiagnostics(testPath, cluster, own));
    await loadImages(cluster);
    console.log(`a cluster of ${cluster.nodes.length} nodes in ${((performance.now() - began) / 1_000).toFixed(1)} s`);
    return { suite, cluster, own };
  };
}

async function openCluster(regions: readonly string[]): Promise<Omit<OpenCluster, "suite">> {
  const kubeconfig = existingKubeconfig;
  if (kubeconfig !== undefined) {
    if (reset !== undefined) execSync(reset, { stdio: "inherit" });
    return { cluster: await openExistingCluster({ kubeconfig, load, regions, labels }), own: undefined };
  }
  const own = await startCluster({ regions, labels });
  return { cluster: own, own };
}

/** Keeps objects and logs for the analysis of a failure, in a folder for each test file. */
async function saveDiagnostics(testPath: string, cluster: AnyCluster, own: Cluster | undefined): Promise<void> {
  const output = join(import.meta.dirname, "../output/kubernetes", basename(testPath, ".e2e.ts"));
  rmSync(output, { recursive: true, force: true });
  mkdirSync(output, { recursive: true });
  const dumps: Readonly<Record<string, readonly string[]>> = {
    "objects.yaml": ["get", "vsw,pods,pvc,pv,pdb,deploy,svc,nodes", "-A", "-o", "yaml"],
    "pods.txt": ["get", "pods", "-A", "-o", "wide"],
    "events.txt": ["get", "events", "-A", "--sort-by=.lastTimestamp"],
  };
  for (const [file, args] of Object.entries(dumps))
    writeFileSync(join(output, file), (await cluster.plane.kubectl(args)).stdout);
  for (const { name, directory } of own?.nodes ?? []) {
    const to = join(output, name);
    cpSync(join(directory, "var/log/pods"), join(to, "pods"), { recursive: true });
    for (const log of ["node", "kubelet", "containerd", "kube-proxy", "kube-router"])
      cpSync(join(directory, `${log}.log`), join(to, `${log}.log`));
  }
  console.log(`logs and objects: ${output} (namespace ${namespace})`);
}
