/**
 * A canary of real processes under load, with one distant region. A timeout policy that abandons views before a distant
 * leader's proposal can arrive is aborted, with its statistics; later the `learned` policy is promoted to every seat.
 */

import assert from "node:assert/strict";
import type { Devnet } from "../../../devnet/devnet.ts";
import { startLoad } from "../../../devnet/load/load-generator.ts";
import { assertAllSettled } from "../../../devnet/load/settlement-check.ts";
import { scaledNow } from "../../../lib/testing/cpu-speed-clock.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { configMaps, pods } from "../../../operator/kube/kinds.ts";
import { arrayAt, isRecord, pathOf, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import {
  findCondition,
  isSteady,
  minPaymentsPerSecond,
  startSwarm,
  swarm,
  type Workspace,
  waitForStatus,
} from "./harness.ts";

/** The far region; the others are near each other. */
const region = "us-east";
const linkConditions = (delay: string) => ({
  [`any.${region}`]: delay,
  [`${region}.any`]: delay,
  "any.any": "delay=10ms",
});
/** Far enough that views with its leader take more than twice the mean of all views, also on a busy machine. */
const far = linkConditions("delay=600ms");
const near = linkConditions("delay=20ms");
/**
 * Long enough to show, with a few hundred views, that a rate is not a percentage point higher; a worse result shows
 * sooner.
 */
const durationSeconds = 120;
/** Time for restarts of every seat, a warm-up and the whole trial on a busy machine. */
const verdictTimeoutMs = 300_000;
const reconcileTimeoutMs = 120_000;
const loadIntervalMs = 50;
const paymentsPerMessage = 100;

const deadlineMs = 10_000;
const signal = new AbortController().signal;

export const canary = { name: "canary", run };

async function run(workspace: Workspace): Promise<string> {
  // Reputation would demote the distant leader, whose views tell the policies apart.
  const devnet = await startSwarm(workspace, { consensus: { reputationMargin: 0 } }, { direct: false });
  try {
    await setLinkConditions(devnet, "POST", far);
    const load = await startLoad(devnet, loadIntervalMs, paymentsPerMessage);
    const began = scaledNow();
    const eager = await testEagerPolicyAborted(devnet);
    await setLinkConditions(devnet, "PATCH", near);
    const learned = await testLearnedPolicyPromoted(devnet);
    const seconds = (scaledNow() - began) / 1_000;
    await load.stop();
    const rate = (load.acknowledged.size * paymentsPerMessage) / seconds;
    await assertAllSettled(devnet, load);
    assert(
      rate >= minPaymentsPerSecond,
      `${Math.round(rate)} payments/s were acknowledged, less than ${Math.round(minPaymentsPerSecond)}`,
    );
    return `${eager}\n        ${learned}\n        ${Math.round(rate)} payments/s acknowledged for ${Math.round(seconds)} s, all of them settled`;
  } finally {
    await devnet.close();
  }
}

const canarySpec = (overrides: Readonly<Record<string, unknown>>) => ({
  canary: {
    seats: 1,
    durationSeconds,
    // A quiet log level, so that the policies are compared and not the cost of logging.
    overrides: { minTimeout: null, logLevel: "info", tracingPercent: 1, ...overrides },
    analysis: [
      { metric: "ViewTimeouts", minSamples: 60 },
      { metric: "FinalityLatency", maxIncreasePercent: 50, minSamples: 60 },
    ],
  },
});

async function testEagerPolicyAborted(devnet: Devnet): Promise<string> {
  const before = await podsOf(devnet);
  await devnet.patchSpec(canarySpec({ timeoutPolicy: "ema", minTimeout: 10 }));
  await waitForStatus(devnet, "the eager policy is watched", () => stage(devnet) === "Watching", verdictTimeoutMs);
  const ms = await waitForStatus(devnet, "the eager policy has a verdict", () => hasVerdict(devnet), verdictTimeoutMs);
  const { seats = [], analysis = [], message = "" } = devnet.status()?.canary ?? {};
  assert(stage(devnet) === "Aborted", `it was not aborted: ${message}`);
  const worse = analysis.find(({ verdict }) => verdict === "Worse");
  assert(worse !== undefined && worse.p <= 0.05 && worse.changedValue > worse.othersValue, `no numbers: ${message}`);
  await waitForOutcome(devnet, "CanaryAborted", reconcileTimeoutMs);
  const after = await podsOf(devnet);
  assert(
    before.every(({ seat, revision, uid }) => {
      const now = after.find((each) => each.seat === seat);
      return now?.revision === revision && (now.uid === uid) !== seats.includes(seat);
    }),
    "only the canary's pods were replaced, and all run what they ran",
  );
  return `eager: aborted ${ms} ms after it was first watched. ${message}`;
}

async function testLearnedPolicyPromoted(devnet: Devnet): Promise<string> {
  // The policy learns nothing from a view that was given up, so the minimum timeout has to be long until it has
  // learned.
  await devnet.patchSpec(canarySpec({ timeoutPolicy: "learned", minTimeout: 2_000 }));
  await waitForStatus(devnet, "the learned policy is watched", () => stage(devnet) === "Watching", verdictTimeoutMs);
  const ms = await waitForStatus(
    devnet,
    "the learned policy has a verdict",
    () => hasVerdict(devnet),
    verdictTimeoutMs,
  );
  const message = devnet.status()?.canary?.message ?? "";
  assert(stage(devnet) === "Promoted", `it was not promoted: ${message}`);
  await waitForOutcome(devnet, "CanaryPromoted", verdictTimeoutMs);
  const promoted = await podsOf(devnet);
  assert(new Set(promoted.map(({ revision }) => revision)).size === 1, "every pod has the same revision");
  assert(
    (await readTimeoutPolicies(devnet)).every((policy) => policy === "learned"),
    "every seat has the policy in its configuration",
  );

  await devnet.patchSpec({ consensus: { timeoutPolicy: "learned", minTimeout: 2_000 }, canary: null });
  await waitForOutcome(devnet, "UpToDate", reconcileTimeoutMs);
  assert(
    JSON.stringify(await podsOf(devnet)) === JSON.stringify(promoted),
    "adopting the promoted settings restarts no pod",
  );
  return `learned: promoted ${ms} ms after it was first watched. ${message}`;
}

const stage = (devnet: Devnet): NonNullable<ValidatorSwarmStatus["canary"]>["stage"] | undefined =>
  devnet.status()?.canary?.stage;
const hasVerdict = (devnet: Devnet) => ["Promoted", "Aborted", "Inconclusive"].includes(stage(devnet) ?? "");

function waitForOutcome(devnet: Devnet, reason: string, timeoutMs: number): Promise<number> {
  const holds = (status: ValidatorSwarmStatus) =>
    isSteady(status) && !status.disruptionLock && findCondition(status, "RolloutHealthy")?.reason === reason;
  return waitForStatus(devnet, `reconciled with ${reason}`, holds, timeoutMs);
}

async function setLinkConditions(
  devnet: Devnet,
  method: "POST" | "PATCH",
  data: Readonly<Record<string, string>>,
): Promise<void> {
  const { namespace } = devnet.cluster;
  const name = `${swarm}-links`;
  const created = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data };
  const answer = await devnet.cluster.api("e2e").request({
    method,
    path: method === "POST" ? pathOf(configMaps, namespace) : pathOf(configMaps, namespace, name),
    body:
      method === "POST"
        ? { type: "application/json", value: created }
        : { type: "application/merge-patch+json", value: { data } },
    signal,
    deadlineMs,
  });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
}

async function getObject(devnet: Devnet, path: string): Promise<unknown> {
  const answer = await devnet.cluster.api("canary").request({ method: "GET", path, signal, deadlineMs });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
  return answer.body;
}

interface SeatPod {
  readonly seat: string;
  readonly uid: string;
  readonly revision: string;
}

async function podsOf(devnet: Devnet): Promise<readonly SeatPod[]> {
  const list = await getObject(devnet, pathOf(pods, devnet.cluster.namespace));
  const found = arrayAt(list, "items").flatMap((pod): SeatPod[] => {
    const metadata = isRecord(pod) ? pod["metadata"] : undefined;
    const [labels, annotations] = isRecord(metadata) ? [metadata["labels"], metadata["annotations"]] : [];
    const seat = textAt(labels, "validatorswarm.io/seat");
    if (seat === "") return [];
    return [{ seat, uid: textAt(metadata, "uid"), revision: textAt(annotations, "validatorswarm.io/revision") }];
  });
  return found.toSorted((a, b) => (a.seat < b.seat ? -1 : 1));
}

/** The timeout policy in each validator's configuration. */
async function readTimeoutPolicies(devnet: Devnet): Promise<readonly string[]> {
  return Promise.all(
    devnet.view.seats.map(async ({ identity }) => {
      const config = await getObject(devnet, pathOf(configMaps, devnet.cluster.namespace, identity));
      const { parameters } = JSON.parse(textAt(isRecord(config) ? config["data"] : undefined, "config.json"));
      return parameters.timeoutPolicy;
    }),
  );
}
