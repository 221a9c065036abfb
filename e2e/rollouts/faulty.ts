/**
 * Rolls out releases with one fault each to one swarm under load, one after the other: every one has to be rolled back
 * while it holds at most F power. The last one crashes everywhere at once when it holds every seat: the swarm stops,
 * and continues with the previous release on the same volumes.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Fleet } from "../../devnet/fleet.ts";
import { startLoad } from "../../devnet/load/load.ts";
import type { ValidatorSwarmStatus } from "../../operator/api/validator-swarm.ts";
import { buildBundle, faulty, type Release } from "./bundles.ts";
import { allSettled, condition, must, type Place, reached, startSwarm } from "./swarm.ts";

/** Few large files: on two cores eight validators spend their time on messages, not on payments. */
const loadEveryMs = 400;
const paymentsPerMessage = 1_000;
const detectionBound = 120_000;
const returnBound = 60_000;
/** Most seats that may move: each of the 4 holds 12 of 48 power, and F is 15. */
const mostMoved = 1;

interface Fault {
  readonly release: Release;
  /**
   * Evidence that greens have to provide: much, if the fault has to show before the promotion; little, if it shows only
   * later.
   */
  readonly shadow: { readonly minBlocks: number; readonly minPayments: number };
  /** Reasons for the rollback that are right for this fault. */
  readonly reasons: readonly string[];
  readonly moved: number;
}

const long = { minBlocks: 5_000, minPayments: 1_000_000 };
const short = { minBlocks: 10, minPayments: 1_000 };
const faults: readonly Fault[] = [
  { release: faulty.wrongRoot, shadow: long, reasons: ["StateRootDiffers"], moved: 0 },
  { release: faulty.crashesAtStart, shadow: long, reasons: ["GreenCrashed"], moved: 0 },
  { release: faulty.crashesAtPromotion, shadow: short, reasons: ["GreenCrashed", "GreenSilent"], moved: mostMoved },
  { release: faulty.stalls, shadow: long, reasons: ["GreenStalled"], moved: 0 },
  { release: faulty.leaks, shadow: long, reasons: ["GreenOutOfMemory"], moved: 0 },
  { release: faulty.pretends, shadow: long, reasons: ["GreenStalled"], moved: 0 },
];

export const faultyReleases = { name: "faulty-releases", minutes: 4, run };

async function run(place: Place): Promise<string> {
  const fleet = await startSwarm(place, {
    rollout: { strategy: "BlueGreen" },
    resources: { requests: {}, limits: { memory: "700Mi" } },
  });
  try {
    const load = await startLoad(fleet, loadEveryMs, paymentsPerMessage);
    const figures: string[] = [];
    for (const fault of faults) figures.push(await goesBack(fleet, place, fault));
    const seen = new Set<string>();
    figures.push(await diesEverywhere(fleet, place, () => allSettled(fleet, load, seen)));
    await load.stop();
    await allSettled(fleet, load, seen);
    return [...figures, `${load.acknowledged.size * paymentsPerMessage} payments settled`].join("\n        ");
  } finally {
    await fleet.close();
  }
}

const stage = ({ rollout }: ValidatorSwarmStatus) => rollout?.stage;
const settled = (status: ValidatorSwarmStatus) =>
  stage(status) === "Idle" && condition(status, "Ready")?.status === "True" && status.permit === undefined;

async function goesBack(fleet: Fleet, place: Place, { release, shadow, reasons, moved }: Fault): Promise<string> {
  const { image } = await buildBundle(release, place.directory);
  const before = fleet.status()?.epoch ?? 0;
  await fleet.change({ image, rollout: { shadow } });
  const found = await reached(
    fleet,
    `${release.name} is found out`,
    (status) => stage(status) === "RollingBack",
    detectionBound,
  );
  const { reason = "", message = "" } = condition(fleet.status()!, "RolloutHealthy") ?? {};
  const failure = fleet.status()?.memory?.rollout?.failure;
  must(reasons.includes(reason), `${release.name} was found out for ${reason}: ${message}`);
  must((failure?.moved ?? 0) <= moved, `${failure?.moved} seats had moved to ${release.name}`);
  if (release === faulty.wrongRoot)
    must(/height \d+, expected [0-9a-f]{64}, computed [0-9a-f]{64}/.test(message), `no roots: ${message}`);
  const epoch = fleet.status()?.epoch ?? 0;
  const back = await reached(fleet, `${release.name} is gone`, settled, returnBound);
  return `${release.name}: ${reason} after ${found} ms with ${failure?.moved} seats moved (epochs ${before} to ${epoch}); every blue voted ${back} ms later. ${message}`;
}

async function diesEverywhere(fleet: Fleet, place: Place, check: () => Promise<void>): Promise<string> {
  const end = join(place.directory, "end");
  const { image } = await buildBundle(faulty.diesWith(end), place.directory);
  await fleet.change({ image, rollout: { shadow: { ...short, minBlocks: 50 } } });
  // The greens follow the chain, so the blues hold all seats again.
  await reached(fleet, "it is shadowed", (status) => stage(status) === "Shadowing", detectionBound);
  await check();
  await reached(fleet, "every seat is a green's", (status) => stage(status) === "Promoted", detectionBound);
  writeFileSync(end, "");
  await reached(fleet, "all of them died", (status) => stage(status) === "Recovering", detectionBound);
  const { reason, message = "" } = condition(fleet.status()!, "RolloutHealthy") ?? {};
  must(reason === "GreensDied", `the status says ${reason}: ${message}`);
  const back = await reached(fleet, "the former release votes on their volumes", settled, returnBound);
  return `all four died at once; the former release voted on their volumes ${back} ms after that was seen. ${message}`;
}
