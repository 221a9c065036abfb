/** Common parts of the rollout scenarios: a swarm under constant load, waits for its status, and the final checks. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ConnectError } from "@connectrpc/connect";
import { parse, stringify } from "yaml";
import { type Fleet, type FleetOptions, startFleet } from "../../devnet/fleet.ts";
import { type Load, unsettled } from "../../devnet/load/load.ts";
import { machineTime, within } from "../../lib/testing/machine-speed.ts";
import { parseValidatorSwarm, type ValidatorSwarmStatus } from "../../operator/api/validator-swarm.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/objects.ts";
import { rolloutAnnotation, rolloutOrderText } from "../../operator/objects/names.ts";
import type { RolloutOrder } from "../../operator/plan/desired.ts";
import { GetMessageResponse_State as MessageState } from "../../protocol/proto/validator/v1/validator_pb.js";

const root = join(import.meta.dirname, "../..");
export const swarm = "quickstart";
const settledBound = 120_000;
/** Number of simultaneous requests for messages. */
const lookups = 16;
const deadlineMs = 10_000;

/** Least number of acknowledged payments per second of `machineTime`. */
export const leastRate = 1_000;
/**
 * Longest allowed time without a commit, ms of `machineTime`: twice the goal of 2 s, because starting greens use the
 * same two cores as the voters.
 */
export const commitBound = 4_000;

/** Directory and ports of a scenario. */
export interface Place {
  readonly directory: string;
  readonly portBase: number;
}

/** Starts the quickstart with these fields of its spec replaced, and without a gateway. */
export async function startSwarm(
  { directory, portBase }: Place,
  spec: Readonly<Record<string, unknown>>,
  options: Pick<FleetOptions, "direct" | "operated" | "prepare"> = {},
): Promise<Fleet> {
  const document = parse(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));
  document.spec = { ...document.spec, gateway: { replicas: 0 }, ...spec };
  const manifest = parseValidatorSwarm(stringify(document));
  if (manifest.kind !== "ok") throw new Error(`the manifest is not valid: ${JSON.stringify(manifest.problems)}`);
  const { signal } = new AbortController();
  const started = await startFleet(manifest.swarm, { portBase, directory, direct: true, signal, ...options });
  if (started.kind === "failed") throw new Error(started.reason);
  return started.fleet;
}

/** Writes a person's order for the rollout of a revision. */
export async function say(fleet: Fleet, word: RolloutOrder["word"], revision: string): Promise<void> {
  const text = rolloutOrderText({ word, revision, at: new Date().toISOString() });
  const value = { metadata: { annotations: { [rolloutAnnotation]: text } } };
  const answer = await fleet.world.api("person").request({
    method: "PATCH",
    path: pathOf(validatorSwarms, fleet.world.namespace, swarm),
    body: { type: "application/merge-patch+json", value },
    signal: new AbortController().signal,
    deadlineMs,
  });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
}

export function must(holds: boolean, what: string): void {
  if (!holds) throw new Error(what);
}

/** Waits at most `ms` of `machineTime` for a state of the status; resolves with the milliseconds it took. */
export async function reached(
  fleet: Fleet,
  what: string,
  holds: (status: ValidatorSwarmStatus) => boolean,
  ms: number,
): Promise<number> {
  const started = performance.now();
  const { promise, resolve } = Promise.withResolvers<void>();
  const look = () => {
    const status = fleet.status();
    if (status && holds(status)) resolve();
  };
  const stop = fleet.watch(look);
  look();
  await within(ms, () => `${what}. ${JSON.stringify(fleet.status())}`, promise).finally(stop);
  return Math.round(performance.now() - started);
}

export const condition = (status: ValidatorSwarmStatus, type: string) =>
  status.conditions.find((each) => each.type === type);

/** Every line of every validator's log, by identity. */
export function logsOf({ directory }: Place): ReadonlyMap<string, readonly string[]> {
  const logs = join(directory, swarm, "logs");
  const lines = new Map<string, string[]>();
  for (const file of readdirSync(logs).toSorted().toReversed()) {
    const identity = file.replace(/\.log(\.1)?$/, "");
    lines.set(identity, [...(lines.get(identity) ?? []), ...readFileSync(join(logs, file), "utf8").split("\n")]);
  }
  return lines;
}

/** The state of a message at each validator. */
async function whereIs({ view }: Pick<Fleet, "view">, messageKey: Uint8Array): Promise<string> {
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
export async function allSettled(
  fleet: Pick<Fleet, "view">,
  { acknowledged }: Load,
  seen = new Set<string>(),
): Promise<void> {
  const open = [...acknowledged].filter(([key]) => !seen.has(key));
  let missing: readonly Uint8Array[] = open.map(([, key]) => key);
  let broken = 0;
  for (const until = machineTime() + settledBound; missing.length > 0; ) {
    const { links } = fleet.view;
    const link = links[broken % links.length];
    if (!link) throw new Error("there is no validator");
    const slices = Array.from({ length: lookups }, (_, i) => missing.filter((__, n) => n % lookups === i));
    try {
      missing = (await Promise.all(slices.map((slice) => unsettled(link, slice)))).flat();
    } catch (error) {
      // A validator that was just cut off may not answer yet, which says nothing about the messages.
      if (!(error instanceof ConnectError) || machineTime() >= until) throw error;
      broken += 1;
    }
    const [first] = missing;
    if (first && machineTime() >= until)
      throw new Error(
        `${missing.length} of ${acknowledged.size} not settled; the first: ${await whereIs(fleet, first)}`,
      );
  }
  for (const [key] of open) seen.add(key);
  must(fleet.view.state.divergedAt() === undefined, `state roots differ at ${fleet.view.state.divergedAt()}`);
}
