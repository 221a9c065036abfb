/**
 * Failures and maintenance of machines and pods. Each function resolves with its figures once the swarm has recovered.
 */
import { persistentVolumeClaims, pods } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/objects.ts";
import { seatLabel } from "../../operator/objects/names.ts";
import { must } from "../api/suite.ts";
import { follow } from "../pages.ts";
import { namespace } from "./bank.ts";
import { operatorNamespace } from "./install.ts";
import type { OwnScene, Scene } from "./scene.ts";
import { isWhole, validatorsOf } from "./swarm.ts";
import { terminalOf } from "./terminal.ts";

const seats = 8;
const wholeMs = 240_000;

export async function scale({ suite, followed }: Scene): Promise<string> {
  const printed = await follow("operations/on-call.md#more-or-fewer-seats", terminalOf(suite));
  await followed.reached(`${seats} seats`, wholeMs, isWhole(seats));
  return `one more ${printed.match(/ready after .*/g)?.join(", one less ")}`;
}

/** Drains a node whose region has another one. The drain must not evict more seats than the swarm can do without. */
export async function drain({ suite, followed }: Scene): Promise<string> {
  const [first = "", second = ""] = (await validatorsOf(suite)).map(({ metadata }) => metadata.name);
  const evict = (name: string) => {
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name, namespace } };
    return suite.send("POST", `${pathOf(pods, namespace, name)}/eviction`, eviction);
  };
  must((await evict(first)).kind === "ok", `an eviction of ${first} was refused`);
  const answer = await evict(second);
  must(answer.kind === "failed" && answer.failure.status === 429, `an eviction of ${second} was not refused`);
  await followed.reached("the first is back", wholeMs, isWhole(seats));

  const started = performance.now();
  await follow("operations/on-call.md#empty-a-node", terminalOf(suite));
  const drained = Math.round(performance.now() - started);
  const whole = await followed.reached("every seat votes again", wholeMs, isWhole(seats));
  return `a node was empty after ${drained} ms, every seat back ${whole} ms later; ${first} could be evicted, ${second} beside it not`;
}

/** Cuts off the only node of a region, and connects it again. */
export async function nodeLoss({ suite, cluster, followed }: OwnScene): Promise<string> {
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
  const out = Math.round(performance.now() - started);
  await wait("True");
  const whole = await followed.reached("every seat votes again", wholeMs, isWhole(seats));
  return `${node.name} of ${node.region} was cut off for ${out} ms; every seat votes ${whole} ms after it was back`;
}

export async function podDelete(scene: Scene): Promise<string> {
  const [victim] = await validatorsOf(scene.suite);
  const { name = "" } = victim?.metadata ?? {};
  return `${name} votes again after ${await replacePod(scene, name)} ms, with its keys and volume`;
}

/** Deletes a pod and waits until another pod of the same identity votes; resolves with the milliseconds it took. */
async function replacePod({ suite, followed }: Scene, name: string): Promise<number> {
  const started = performance.now();
  const pod = ["-n", namespace, `pod/${name}`, "--timeout=120s"];
  await suite.kubectl(["delete", ...pod]);
  await suite.kubectl(["wait", "--for=create", ...pod]);
  await suite.kubectl(["wait", "--for=condition=Ready", ...pod]);
  await followed.reached("every seat votes again", wholeMs, isWhole(seats));
  return Math.round(performance.now() - started);
}

/** Removes a disk with the keys on it: its seat gets a new identity by a governance transaction. */
export async function volumeLoss({ suite, followed }: Scene): Promise<string> {
  const [victim] = await validatorsOf(suite);
  const { name = "", labels = {} } = victim?.metadata ?? {};
  const started = performance.now();
  await suite.kubectl(["delete", "pvc", "-n", namespace, name, "--wait=false"]);
  await suite.kubectl(["delete", "pod", "-n", namespace, name, "--wait=false"]);
  const isReplaced = ({ name: seat, identity }: { readonly name: string; readonly identity?: string | undefined }) =>
    seat !== labels[seatLabel] || identity !== name;
  await followed.reached(
    `another identity in the seat of ${name}`,
    wholeMs,
    (status) => isWhole(seats)(status) && status.seats.every(isReplaced),
  );
  const gone = await suite.send("GET", pathOf(persistentVolumeClaims, namespace, name));
  must(gone.kind === "failed" && gone.failure.status === 404, `the volume ${name} is still there`);
  return `a new identity votes in the place of ${name} after ${Math.round(performance.now() - started)} ms`;
}

/** Deletes both operators: validators must not notice, and the next operators continue. */
export async function operatorDelete(scene: Scene): Promise<string> {
  const { kubectl } = scene.suite;
  const [victim, ...others] = await validatorsOf(scene.suite);
  await kubectl(["delete", "pods", "--all", "-n", operatorNamespace, "--grace-period=0", "--force"]);
  const ms = await replacePod(scene, victim?.metadata.name ?? "");
  const now = new Set((await validatorsOf(scene.suite)).map(({ metadata }) => metadata.uid));
  const lost = others.filter(({ metadata }) => !now.has(metadata.uid));
  must(lost.length === 0, `${lost.map(({ metadata }) => metadata.name)} were started again`);
  return `a pod deleted together with them votes again after ${ms} ms; no other was touched`;
}
