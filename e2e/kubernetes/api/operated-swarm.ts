/**
 * The quickstart on a real API server: operators are processes with the manifests' permissions, the devnet's kubelet
 * runs the pods, and kubectl is the client.
 */
import assert from "node:assert/strict";
import { mkdirSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { bundledPrograms } from "../../../devnet/bundled-programs.ts";
import { openEmbeddedCluster } from "../../../devnet/embedded-cluster.ts";
import { kubeletLayout } from "../../../devnet/kubelet/directory-layout.ts";
import { digestOfBundle, sourcesImage } from "../../../devnet/kubelet/images.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import type { PlaneForDevnet } from "../../../testkit/control-plane/devnet-node.ts";
import { deriveManifest } from "../../../testkit/swarm/manifests.ts";
import { objectsOf } from "../../../testkit/swarm/objects.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { root } from "../../../tools/image/bundle.ts";
import type { Suite } from "../api-clients-fixture.ts";
import { watchSwarm } from "../swarm-watcher.ts";
import { type OperatorProcess, startOperatorProcess, writeAccountKubeconfig } from "./operator-process.ts";
import { account, accountNamespace } from "./operator-rbac.ts";

type Defer = (cleanup: () => unknown) => void;
export type OperatedSwarm = Awaited<ReturnType<typeof applyQuickstart>>;

/** Starts the node, and installs all that an operator needs, but starts none. */
export async function prepareOperators(
  suite: Suite<PlaneForDevnet>,
  directory: string,
  defer: Defer,
  namespace = "default",
) {
  const node = await startNode(suite.plane, join(directory, "node"), defer, namespace);
  await suite.kubectl(["apply", "-f", join(root, "manifests/operator/cluster.yaml")]);
  const kubeconfig = await writeAccountKubeconfig(suite, accountNamespace, account);
  const ports = await reservePorts();
  defer(ports.release);
  const env = {
    NODE_OPTIONS: `--import=${import.meta.resolve("./loopback-preload.ts")}`,
    PORT_BASE: String(ports.base),
    PORT_CLAIMS: join(directory, "ports"),
  };
  mkdirSync(env.PORT_CLAIMS);
  const operators: OperatorProcess[] = [];

  function startOperator({
    image = sourcesImage,
    extensionsImage = sourcesImage,
    lease = account,
  } = {}): OperatorProcess {
    const args = [
      "--image",
      image,
      "--extensions-image",
      extensionsImage,
      "--lease-namespace",
      accountNamespace,
      "--lease-name",
      lease,
    ];
    const operator = startOperatorProcess(directory, `operator-${operators.length}`, kubeconfig, args, env);
    operators.push(operator);
    defer(() => operator.kill("SIGKILL"));
    return operator;
  }

  async function cli(...args: readonly string[]): Promise<string> {
    const options = { cwd: directory, env: { ...process.env, KUBECONFIG: suite.plane.kubeconfig } };
    const { code, stdout, stderr } = await runProcess(process.execPath, [join(root, "cli/main.ts"), ...args], options);
    assert(code === 0, stdout + stderr);
    return stdout;
  }

  return { ...node, operators, startOperator, cli };
}

/** Resolves when the manifest is applied and the first operator has started. */
export async function applyQuickstart(suite: Suite<PlaneForDevnet>, directory: string, defer: Defer) {
  const { operators, startOperator, cli, ...node } = await prepareOperators(suite, directory, defer);
  startOperator();
  // Without an archive, former validators need not wait for it.
  const manifest = deriveManifest("quickstart", {
    trialKeys: true,
    archive: null,
    podTemplate: { resources: { requests: { memory: "64Mi" } } },
  });
  await suite.kubectl(["apply", "-f", "-"], JSON.stringify(manifest));
  const watcher = watchSwarm(suite, "default", "quickstart");
  defer(watcher.stop);
  return {
    ...node,
    watcher,
    operators,
    startOperator,
    cli,
    leader: () => operators.find((each) => each.isLeader()) ?? assert.fail("no operator leads"),
    kubectl: (...args: readonly string[]) => suite.kubectl(args),
  };
}

/** `nextImage` has the same programs under another name. */
async function startNode({ api }: PlaneForDevnet, directory: string, defer: Defer, namespace: string) {
  const programs = await bundledPrograms();
  const { base: portBase, release } = await reservePorts();
  defer(release);
  const onProblem = console.log;
  const opened = await openEmbeddedCluster({
    directory,
    portBase,
    api,
    namespace,
    programs,
    operated: false,
    onProblem,
  });
  if (opened.kind === "failed") throw new Error(opened.reason);
  defer(opened.cluster.close);
  const { bundles, volumeOf } = kubeletLayout(directory);
  const bundle = dirname(programs.validator);
  const digest = digestOfBundle(bundle);
  mkdirSync(bundles, { recursive: true });
  symlinkSync(bundle, join(bundles, `sha256-${digest}`));
  return { objects: objectsOf(opened.cluster), volumeOf, nextImage: `validator-swarm@sha256:${digest}` };
}
