/** Starts a devnet in the process of a suite, and waits for its status. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { type Devnet, type DevnetOptions, startDevnet } from "../../../devnet/devnet.ts";
import { parseValidatorSwarm, type ValidatorSwarmStatus } from "../../../operator/api/validator-swarm.ts";
import { validatorSwarms } from "../../../operator/kube/kinds.ts";
import { pathOf } from "../../../operator/kube/object-types-and-accessors.ts";
import { formatRolloutCommand, rolloutAnnotation } from "../../../operator/objects/names.ts";
import type { RolloutCommand } from "../../../operator/plan/desired-state.ts";
import { waitForCondition } from "../../../testkit/wait.ts";

const root = join(import.meta.dirname, "../../..");
export const quickstart = parse(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));
export const swarm = "quickstart";
const deadlineMs = 10_000;

/** Minimum acknowledged payments per second of scaled time. */
export const minPaymentsPerSecond = 1_000;
/** In scaled time: twice the goal of 2 s, because starting green validators share two cores with the voters. */
export const maxCommitGapMs = 4_000;

/** Directory and ports of a scenario. */
export interface Workspace {
  readonly directory: string;
  readonly portBase: number;
}

/** Starts the quickstart with these fields of its spec replaced. */
export async function startQuickstart(options: Workspace & Partial<DevnetOptions>, spec = {}): Promise<Devnet> {
  const manifest = parseValidatorSwarm(stringify({ ...quickstart, spec: { ...quickstart.spec, ...spec } }));
  if (manifest.kind !== "ok") throw new Error(`the manifest is not valid: ${JSON.stringify(manifest.problems)}`);
  const started = await startDevnet(manifest.swarm, { signal: new AbortController().signal, ...options });
  if (started.kind === "failed") throw new Error(started.reason);
  return started.devnet;
}

/** Like `startQuickstart`, but by default with direct links and without a gateway. */
export function startSwarm(workspace: Workspace, spec: object, options: Partial<DevnetOptions> = {}): Promise<Devnet> {
  return startQuickstart({ ...workspace, direct: true, ...options }, { gateway: { replicas: 0 }, ...spec });
}

/** Sets the rollout annotation for a revision, as an administrator would. */
export async function sendRolloutOrder(devnet: Devnet, word: RolloutCommand["word"], revision: string): Promise<void> {
  const text = formatRolloutCommand({ word, revision, at: new Date().toISOString() });
  const value = { metadata: { annotations: { [rolloutAnnotation]: text } } };
  const answer = await devnet.cluster.api("person").request({
    method: "PATCH",
    path: pathOf(validatorSwarms, devnet.cluster.namespace, swarm),
    body: { type: "application/merge-patch+json", value },
    signal: new AbortController().signal,
    deadlineMs,
  });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
}

/** Waits at most `ms` of scaled time for a matching status; returns the elapsed milliseconds. */
export async function waitForStatus(
  devnet: Devnet,
  what: string,
  holds: (status: ValidatorSwarmStatus) => boolean,
  ms: number,
): Promise<number> {
  const matches = (status = devnet.status()) => status !== undefined && holds(status);
  return waitForCondition(devnet.watch, matches, ms, () => `${what}. ${JSON.stringify(devnet.status())}`);
}

export const findCondition = (status: ValidatorSwarmStatus, type: string) =>
  status.conditions.find((each) => each.type === type);

export const isSteady = (status: ValidatorSwarmStatus) =>
  findCondition(status, "Ready")?.status === "True" && findCondition(status, "Progressing")?.status === "False";

export const inStage = (stage: RolloutStage) => (status: ValidatorSwarmStatus) => status.rollout?.stage === stage;
type RolloutStage = NonNullable<ValidatorSwarmStatus["rollout"]>["stage"];

export const isIdle = (status: ValidatorSwarmStatus) =>
  inStage("Idle")(status) && findCondition(status, "Ready")?.status === "True" && status.disruptionLock === undefined;

/** Every line of every validator's log, by identity. */
export function readValidatorLogs({ directory }: Workspace): ReadonlyMap<string, readonly string[]> {
  const logs = join(directory, swarm, "logs");
  const lines = new Map<string, string[]>();
  for (const file of readdirSync(logs).toSorted().toReversed()) {
    const identity = file.replace(/\.log(\.1)?$/, "");
    lines.set(identity, [...(lines.get(identity) ?? []), ...readFileSync(join(logs, file), "utf8").split("\n")]);
  }
  return lines;
}
