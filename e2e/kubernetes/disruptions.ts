/** Failures and maintenance of nodes and pods. Each scenario returns its summary once the swarm has recovered. */
import assert from "node:assert/strict";
import { persistentVolumeClaims, pods } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { seatLabel } from "../../operator/objects/names.ts";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { operatorNamespace } from "./install.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";
import { namespace } from "./production-manifest-fixture.ts";
import type { LocalScenarioContext, ScenarioContext } from "./scenario-context.ts";
import { isReconciled, listValidatorPods } from "./swarm-watcher.ts";

const seats = 8;
const recoveryTimeoutMs = 240_000;

export async function testScale({ suite, watcher }: ScenarioContext): Promise<string> {
  const printed = await runDocCommands("operations/on-call.md#scale-the-swarm", terminalOf(suite));
  await watcher.waitFor(`${seats} seats`, recoveryTimeoutMs, isReconciled(seats));
  return `one more ${printed.match(/ready after .*/g)?.join(", one less ")}`;
}

/** Drains a node whose region has another one. The drain must not evict more seats than the swarm can do without. */
export async function testDrain({ suite, watcher }: ScenarioContext): Promise<string> {
  const [first = "", second = ""] = (await listValidatorPods(suite)).map(({ metadata }) => metadata.name);
  const evict = (name: string) => {
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name, namespace } };
    return suite.send("POST", `${pathOf(pods, namespace, name)}/eviction`, eviction);
  };
  assert((await evict(first)).kind === "ok", `an eviction of ${first} was refused`);
  const answer = await evict(second);
  assert(answer.kind === "failed" && answer.failure.status === 429, `an eviction of ${second} was not refused`);
  await watcher.waitFor("the first is back", recoveryTimeoutMs, isReconciled(seats));

  const started = performance.now();
  await runDocCommands("operations/on-call.md#drain-a-node", terminalOf(suite));
  const drained = Math.round(performance.now() - started);
  const recoveryMs = await watcher.waitFor("every seat votes again", recoveryTimeoutMs, isReconciled(seats));
  return `a node was empty after ${drained} ms, every seat back ${recoveryMs} ms later; ${first} could be evicted, ${second} beside it not`;
}

/** Cuts off the only node of a region, and connects it again. */
export async function testNodeLoss({ suite, cluster, watcher }: LocalScenarioContext): Promise<string> {
  const [, node] = cluster.nodes;
  if (!node) throw new Error("there is one node");
  const wait = (status: string) =>
    suite.kubectl(["wait", `node/${node.name}`, `--for=condition=Ready=${status}`, "--timeout=90s"]);
  const started = performance.now();
  cluster.setLink(node, "down");
  try {
    await wait("Unknown");
  } finally {
    cluster.setLink(node, "up");
  }
  const outageMs = Math.round(performance.now() - started);
  await wait("True");
  const recoveryMs = await watcher.waitFor("every seat votes again", recoveryTimeoutMs, isReconciled(seats));
  return `${node.name} of ${node.region} was cut off for ${outageMs} ms; every seat votes ${recoveryMs} ms after it was back`;
}

/** Deletes a pod and waits until another pod of the same identity votes; resolves with the milliseconds it took. */
async function replacePod({ suite, watcher }: ScenarioContext, name: string): Promise<number> {
  const started = performance.now();
  const pod = ["-n", namespace, `pod/${name}`, "--timeout=120s"];
  await suite.kubectl(["delete", ...pod]);
  await suite.kubectl(["wait", "--for=create", ...pod]);
  await suite.kubectl(["wait", "--for=condition=Ready", ...pod]);
  await watcher.waitFor("every seat votes again", recoveryTimeoutMs, isReconciled(seats));
  return Math.round(performance.now() - started);
}

/** Removes a disk with the keys on it: its seat gets a new identity by a governance transaction. */
export async function testVolumeLoss({ suite, watcher }: ScenarioContext): Promise<string> {
  const [victim] = await listValidatorPods(suite);
  const { name = "", labels = {} } = victim?.metadata ?? {};
  const started = performance.now();
  await suite.kubectl(["delete", "pvc", "-n", namespace, name, "--wait=false"]);
  await suite.kubectl(["delete", "pod", "-n", namespace, name, "--wait=false"]);
  const isReplaced = ({ name: seat, identity }: { readonly name: string; readonly identity?: string | undefined }) =>
    seat !== labels[seatLabel] || identity !== name;
  await watcher.waitFor(
    `another identity in the seat of ${name}`,
    recoveryTimeoutMs,
    (status) => isReconciled(seats)(status) && status.seats.every(isReplaced),
  );
  const gone = await suite.send("GET", pathOf(persistentVolumeClaims, namespace, name));
  assert(gone.kind === "failed" && gone.failure.status === 404, `the volume ${name} is still there`);
  return `a new identity votes in the place of ${name} after ${Math.round(performance.now() - started)} ms`;
}

/** Deletes both operators: validators must not notice, and the next operators continue. */
export async function testOperatorDeletion(context: ScenarioContext): Promise<string> {
  const { kubectl } = context.suite;
  const [victim, ...others] = await listValidatorPods(context.suite);
  await kubectl(["delete", "pods", "--all", "-n", operatorNamespace, "--grace-period=0", "--force"]);
  const ms = await replacePod(context, victim?.metadata.name ?? "");
  const now = new Set((await listValidatorPods(context.suite)).map(({ metadata }) => metadata.uid));
  const lost = others.filter(({ metadata }) => !now.has(metadata.uid));
  assert(lost.length === 0, `${lost.map(({ metadata }) => metadata.name)} were started again`);
  return `a pod deleted together with them votes again after ${ms} ms; no other was touched`;
}
