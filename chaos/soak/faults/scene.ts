/** What all faults share. */
import type { Fault } from "../../../cli/chaos/experiment/steps.ts";
import { sleep } from "../../../lib/async/sleep.ts";
import type { StoredObject } from "../../../operator/kube/object-types-and-accessors.ts";
import type { RunRecord } from "../record/run-record.ts";
import type { Target } from "../target/target.ts";

export interface Scene {
  readonly target: Target;
  readonly record: RunRecord;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** Aborts when the stretch is interrupted. */
  readonly signal: AbortSignal;
  /** True while only the first seat and one gateway may lose their processes. */
  readonly isCalm: () => boolean;
  /** Says that a fault may end this pod's process. */
  readonly excuse: (pod: string) => void;
}

/** The swarm has not done what it promises. Any other error only means that a fault has not happened. */
export class NoRecovery extends Error {}

/** Time for a repair or a whole rollout, while other faults go on. */
export const recoveryMs = 15 * 60_000;
/** No fault lasts longer, even if the runner is killed. */
const longestFaultMs = 180_000;
const pollMs = 250;

export const choose = <Item>({ random }: Scene, items: readonly Item[]): Item =>
  items[Math.floor(random() * items.length)]!;

/** Returns whether the condition has held within `ms`. Rejects if the stretch is interrupted. */
export async function holdsWithin({ signal }: Scene, ms: number, holds: () => unknown): Promise<boolean> {
  for (const deadline = performance.now() + ms; performance.now() < deadline; await sleep(pollMs, signal)) {
    signal.throwIfAborted();
    if (await holds()) return true;
  }
  return false;
}

/** Returns the pod that holds a seat now. Throws if it has none. */
export function podOfSeat({ target }: Scene, seat: string): StoredObject {
  const identity = target.view.seats.find(({ name }) => name === seat)?.identity;
  const pod = target.pods().find(({ metadata }) => metadata.name === identity);
  if (!pod) throw new Error(`${seat} has no pod`);
  return pod;
}

/** Injects a fault into one pod. `spec`: that of Chaos Mesh, without a selector. */
export function inject(scene: Scene, pod: StoredObject, kind: Fault["kind"], spec: Fault["spec"]) {
  const { target, record, signal } = scene;
  // Some fault touches most validators every few minutes, so excusing all kinds would hide nearly every crash.
  if (kind === "PodChaos" || spec["action"] === "mistake") scene.excuse(pod.metadata.name);
  const selector = { pods: { [target.namespace]: [pod.metadata.name] } };
  const name = `soak-${kind.toLowerCase()}-${record.now()}`;
  const ms = kind === "PodChaos" ? undefined : longestFaultMs;
  return target.injector.inject({ name, kind, ms, spec: { mode: "all", selector, ...spec } }, signal);
}

/** The volume of a validator, for an IOChaos. */
export const validatorVolume = { volumePath: "/var/lib/swarm/data", containerNames: ["validator"], methods: ["write"] };
