/** Common parts of the rollout scenarios: a swarm under constant load, waits for its status, and the final checks. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ConnectError } from "@connectrpc/connect";
import { parse, stringify } from "yaml";
import { type Devnet, type DevnetOptions, startDevnet } from "../../devnet/devnet.ts";
import { findUnsettled, type Load } from "../../devnet/load/load-generator.ts";
import { scaledNow, withScaledTimeout } from "../../lib/testing/scaled-clock.ts";
import { parseValidatorSwarm, type ValidatorSwarmStatus } from "../../operator/api/validator-swarm.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/objects.ts";
import { formatRolloutCommand, rolloutAnnotation } from "../../operator/objects/names.ts";
import type { RolloutCommand } from "../../operator/plan/desired-state.ts";
import { GetMessageResponse_State as MessageState } from "../../protocol/proto/validator/v1/validator_pb.js";

const root = join(import.meta.dirname, "../..");
export const swarm = "quickstart";
const settleTimeoutMs = 120_000;
/** Number of simultaneous requests for messages. */
const lookupConcurrency = 16;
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

/** Starts the quickstart with these fields of its spec replaced, and without a gateway. */
export async function startSwarm(
  { directory, portBase }: Workspace,
  spec: Readonly<Record<string, unknown>>,
  options: Pick<DevnetOptions, "direct" | "operated" | "prepare"> = {},
): Promise<Devnet> {
  const document = parse(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));
  document.spec = { ...document.spec, gateway: { replicas: 0 }, ...spec };
  const manifest = parseValidatorSwarm(stringify(document));
  if (manifest.kind !== "ok") throw new Error(`the manifest is not valid: ${JSON.stringify(manifest.problems)}`);
  const { signal } = new AbortController();
  const started = await startDevnet(manifest.swarm, { portBase, directory, direct: true, signal, ...options });
  if (started.kind === "failed") throw new Error(started.reason);
  return started.devnet;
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

export function assertThat(holds: boolean, what: string): void {
  if (!holds) throw new Error(what);
}

/** Waits at most `ms` of scaled time for a matching status; returns the elapsed milliseconds. */
export async function waitForStatus(
  devnet: Devnet,
  what: string,
  holds: (status: ValidatorSwarmStatus) => boolean,
  ms: number,
): Promise<number> {
  const started = performance.now();
  const { promise, resolve } = Promise.withResolvers<void>();
  const check = () => {
    const status = devnet.status();
    if (status && holds(status)) resolve();
  };
  const stop = devnet.watch(check);
  check();
  await withScaledTimeout(ms, () => `${what}. ${JSON.stringify(devnet.status())}`, promise).finally(stop);
  return Math.round(performance.now() - started);
}

export const findCondition = (status: ValidatorSwarmStatus, type: string) =>
  status.conditions.find((each) => each.type === type);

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

/** The state of a message at each validator. */
async function describeMessageStates({ view }: Pick<Devnet, "view">, messageKey: Uint8Array): Promise<string> {
  const states = view.links.map(async ({ settlement }, i) => {
    const { state, height } = await settlement.getMessage({ institution: 0, messageKey });
    return `${view.seats[i]?.identity} ${MessageState[state]} ${height}`;
  });
  return `${Buffer.from(messageKey).toString("hex")}: ${(await Promise.all(states)).join(", ")}`;
}

/**
 * Checks that no acknowledged message is lost: each has settled on one validator, and all validators have one root.
 * Checked messages are added to `seen` and not requested again, because identities that joined later lack the earlier
 * blocks.
 */
export async function assertAllSettled(
  devnet: Pick<Devnet, "view">,
  { acknowledged }: Load,
  seen = new Set<string>(),
): Promise<void> {
  const open = [...acknowledged].filter(([key]) => !seen.has(key));
  let missing: readonly Uint8Array[] = open.map(([, key]) => key);
  let failures = 0;
  for (const until = scaledNow() + settleTimeoutMs; missing.length > 0; ) {
    const { links } = devnet.view;
    const link = links[failures % links.length];
    if (!link) throw new Error("there is no validator");
    const slices = Array.from({ length: lookupConcurrency }, (_, i) =>
      missing.filter((__, n) => n % lookupConcurrency === i),
    );
    try {
      missing = (await Promise.all(slices.map((slice) => findUnsettled(link, slice)))).flat();
    } catch (error) {
      // A validator that was just cut off may not answer yet, which says nothing about the messages.
      if (!(error instanceof ConnectError) || scaledNow() >= until) throw error;
      failures += 1;
    }
    const [first] = missing;
    if (first && scaledNow() >= until)
      throw new Error(
        `${missing.length} of ${acknowledged.size} not settled; the first: ${await describeMessageStates(devnet, first)}`,
      );
  }
  for (const [key] of open) seen.add(key);
  assertThat(devnet.view.state.divergedAt() === undefined, `state roots differ at ${devnet.view.state.divergedAt()}`);
}
