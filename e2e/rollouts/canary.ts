/**
 * A canary of real processes under load, with one region far away. A timeout policy that gives up views before a far
 * leader's proposal can arrive is aborted, with the numbers; later the `learned` policy is promoted to every seat.
 */

import type { Fleet } from "../../devnet/fleet.ts";
import { startLoad } from "../../devnet/load/load.ts";
import { machineTime } from "../../lib/testing/machine-speed.ts";
import type { ValidatorSwarmStatus } from "../../operator/api/status.ts";
import { configMaps, pods } from "../../operator/kube/kinds.ts";
import { arrayAt, isRecord, pathOf, textAt } from "../../operator/kube/objects.ts";
import { allSettled, condition, leastRate, must, type Place, reached, startSwarm, swarm } from "./swarm.ts";

/** The far region; the others are near each other. */
const region = "us-east";
const weather = (delay: string) => ({ [`any.${region}`]: delay, [`${region}.any`]: delay, "any.any": "delay=10ms" });
/** Far enough that views with its leader take more than twice the mean of all views, also on a busy machine. */
const far = weather("delay=600ms");
const near = weather("delay=20ms");
/** Long enough to show, with some hundred views, that a share is not a point higher; a worse result shows sooner. */
const durationSeconds = 120;
/** Time for restarts of every seat, a warm-up and the whole trial on a busy machine. */
const verdictBound = 300_000;
const settledBound = 120_000;
const loadEveryMs = 50;
const paymentsPerMessage = 100;

const deadlineMs = 10_000;
const signal = new AbortController().signal;

export const canary = { name: "canary", minutes: 5, run };

async function run(place: Place): Promise<string> {
  const fleet = await startSwarm(place, {}, { direct: false });
  try {
    await makeWeather(fleet, "POST", far);
    const load = await startLoad(fleet, loadEveryMs, paymentsPerMessage);
    const began = machineTime();
    const eager = await abortsTheEager(fleet);
    await makeWeather(fleet, "PATCH", near);
    const learned = await promotesTheLearned(fleet);
    const seconds = (machineTime() - began) / 1_000;
    await load.stop();
    const rate = (load.acknowledged.size * paymentsPerMessage) / seconds;
    await allSettled(fleet, load);
    must(rate >= leastRate, `${Math.round(rate)} payments/s were acknowledged, less than ${Math.round(leastRate)}`);
    return `${eager}\n        ${learned}\n        ${Math.round(rate)} payments/s acknowledged for ${Math.round(seconds)} s, all of them settled`;
  } finally {
    await fleet.close();
  }
}

const trial = (overrides: Readonly<Record<string, unknown>>) => ({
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

async function abortsTheEager(fleet: Fleet): Promise<string> {
  const before = await podsOf(fleet);
  await fleet.change(trial({ timeoutPolicy: "ema", minTimeout: 10 }));
  await reached(fleet, "the eager policy is watched", () => stage(fleet) === "Watching", verdictBound);
  const ms = await reached(fleet, "the eager policy is aborted", () => stage(fleet) === "Aborted", verdictBound);
  const { seats = [], analysis = [], message = "" } = fleet.status()?.canary ?? {};
  const worse = analysis.find(({ verdict }) => verdict === "Worse");
  must(worse !== undefined && worse.p <= 0.05 && worse.changedFigure > worse.othersFigure, `no numbers: ${message}`);
  await reached(fleet, "it goes back", () => settled(fleet) && isHealthy(fleet, "CanaryAborted"), settledBound);
  const after = await podsOf(fleet);
  must(
    before.every(({ seat, revision, uid }) => {
      const now = after.find((each) => each.seat === seat);
      return now?.revision === revision && (now.uid === uid) !== seats.includes(seat);
    }),
    "only the canary's pods were replaced, and all run what they ran",
  );
  return `eager: aborted ${ms} ms after it was first watched. ${message}`;
}

async function promotesTheLearned(fleet: Fleet): Promise<string> {
  // The policy learns nothing from a view that was given up, so the minimum timeout has to be long until it has
  // learned.
  await fleet.change(trial({ timeoutPolicy: "learned", minTimeout: 2_000 }));
  await reached(fleet, "the learned policy is watched", () => stage(fleet) === "Watching", verdictBound);
  const ms = await reached(fleet, "the learned policy has a verdict", () => isOver(fleet), verdictBound);
  const message = fleet.status()?.canary?.message ?? "";
  must(stage(fleet) === "Promoted", `it was not promoted: ${message}`);
  await reached(fleet, "it is everywhere", () => settled(fleet) && isHealthy(fleet, "CanaryPromoted"), verdictBound);
  const promoted = await podsOf(fleet);
  must(new Set(promoted.map(({ revision }) => revision)).size === 1, "every pod has the same revision");
  must(
    (await policies(fleet)).every((policy) => policy === "learned"),
    "every seat has the policy in its configuration",
  );

  await fleet.change({ consensus: { timeoutPolicy: "learned", minTimeout: 2_000 }, canary: null });
  await reached(fleet, "the spec says so too", () => settled(fleet) && isHealthy(fleet, "UpToDate"), settledBound);
  must(JSON.stringify(await podsOf(fleet)) === JSON.stringify(promoted), "what was promoted restarts nobody");
  return `learned: promoted ${ms} ms after it was first watched. ${message}`;
}

const stage = (fleet: Fleet): NonNullable<ValidatorSwarmStatus["canary"]>["stage"] | undefined =>
  fleet.status()?.canary?.stage;
const isOver = (fleet: Fleet) => ["Promoted", "Aborted", "Inconclusive"].includes(stage(fleet) ?? "");
const conditionOf = (fleet: Fleet, type: string) => condition(fleet.status()!, type);
const isHealthy = (fleet: Fleet, reason: string) => conditionOf(fleet, "RolloutHealthy")?.reason === reason;
const settled = (fleet: Fleet) =>
  conditionOf(fleet, "Ready")?.status === "True" &&
  conditionOf(fleet, "Progressing")?.status === "False" &&
  fleet.status()?.permit === undefined;

async function makeWeather(
  fleet: Fleet,
  method: "POST" | "PATCH",
  data: Readonly<Record<string, string>>,
): Promise<void> {
  const { namespace } = fleet.world;
  const name = `${swarm}-links`;
  const created = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data };
  const answer = await fleet.world.api("weather").request({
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

async function get(fleet: Fleet, path: string): Promise<unknown> {
  const answer = await fleet.world.api("canary").request({ method: "GET", path, signal, deadlineMs });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
  return answer.body;
}

interface SeatPod {
  readonly seat: string;
  readonly uid: string;
  readonly revision: string;
}

async function podsOf(fleet: Fleet): Promise<readonly SeatPod[]> {
  const list = await get(fleet, pathOf(pods, fleet.world.namespace));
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
async function policies(fleet: Fleet): Promise<readonly string[]> {
  return Promise.all(
    fleet.view.seats.map(async ({ identity }) => {
      const config = await get(fleet, pathOf(configMaps, fleet.world.namespace, identity));
      const { parameters } = JSON.parse(textAt(isRecord(config) ? config["data"] : undefined, "config.json"));
      return parameters.timeoutPolicy;
    }),
  );
}
