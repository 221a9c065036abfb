/**
 * Rolls out releases with one fault each to one swarm under load, one after the other: every one has to be rolled back
 * while it holds at most F power. The last one crashes everywhere at once when it holds every seat: the swarm stops,
 * and continues with the previous release on the same volumes.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Devnet } from "../../../devnet/devnet.ts";
import { startLoad } from "../../../devnet/load/load-generator.ts";
import { assertAllSettled } from "../../../devnet/load/settlement-check.ts";
import { brokenReleases, buildReleaseImage, type Release } from "../../../testkit/releases/builds.ts";
import { findCondition, inStage, isIdle, startSwarm, type Workspace, waitForStatus } from "./harness.ts";

/** Few large files: on two cores eight validators spend their time on messages, not on payments. */
const loadIntervalMs = 400;
const paymentsPerMessage = 1_000;
const detectionTimeoutMs = 120_000;
const rollbackTimeoutMs = 60_000;
/** Each of the 4 seats holds 12 of 48 power, and F is 15. */
const maxMovedSeats = 1;

interface Fault {
  readonly release: Release;
  /** Shadow execution thresholds: high if the fault must show before promotion, low if it shows only afterwards. */
  readonly shadow: { readonly minBlocks: number; readonly minPayments: number };
  /** Reasons for the rollback that are right for this fault. */
  readonly reasons: readonly string[];
  readonly moved: number;
}

const long = { minBlocks: 5_000, minPayments: 1_000_000 };
const short = { minBlocks: 10, minPayments: 1_000 };
const faults: readonly Fault[] = [
  { release: brokenReleases.wrongRoot, shadow: long, reasons: ["StateRootMismatch"], moved: 0 },
  { release: brokenReleases.crashesAtStart, shadow: long, reasons: ["GreenCrashed"], moved: 0 },
  {
    release: brokenReleases.crashesAtPromotion,
    shadow: short,
    reasons: ["GreenCrashed", "GreenSilent"],
    moved: maxMovedSeats,
  },
  { release: brokenReleases.stalls, shadow: long, reasons: ["GreenStalled"], moved: 0 },
  { release: brokenReleases.leaks, shadow: long, reasons: ["GreenOutOfMemory"], moved: 0 },
  { release: brokenReleases.pretends, shadow: long, reasons: ["GreenStalled"], moved: 0 },
];

export const faultyReleases = { name: "faulty-releases", run };

async function run(workspace: Workspace): Promise<string> {
  const devnet = await startSwarm(workspace, {
    rollout: { strategy: "BlueGreen" },
    resources: { requests: {}, limits: { memory: "700Mi" } },
  });
  try {
    const load = await startLoad(devnet, loadIntervalMs, paymentsPerMessage);
    const figures: string[] = [];
    for (const fault of faults) figures.push(await testRollback(devnet, workspace, fault));
    const seen = new Set<string>();
    figures.push(await testAllGreensCrash(devnet, workspace, () => assertAllSettled(devnet, load, seen)));
    await load.stop();
    await assertAllSettled(devnet, load, seen);
    return [...figures, `${load.acknowledged.size * paymentsPerMessage} payments settled`].join("\n        ");
  } finally {
    await devnet.close();
  }
}

async function testRollback(
  devnet: Devnet,
  workspace: Workspace,
  { release, shadow, reasons, moved }: Fault,
): Promise<string> {
  const { image } = await buildReleaseImage(release, workspace.directory);
  const before = devnet.status()?.epoch ?? 0;
  await devnet.patchSpec({ image, rollout: { shadow } });
  const found = await waitForStatus(devnet, `${release.name} is detected`, inStage("RollingBack"), detectionTimeoutMs);
  const { reason = "", message = "" } = findCondition(devnet.status()!, "RolloutHealthy") ?? {};
  const failure = devnet.status()?.operatorState?.rollout?.failure;
  assert(reasons.includes(reason), `${release.name} was rolled back for ${reason}: ${message}`);
  assert((failure?.moved ?? 0) <= moved, `${failure?.moved} seats had moved to ${release.name}`);
  if (release === brokenReleases.wrongRoot)
    assert(/height \d+, expected [0-9a-f]{64}, computed [0-9a-f]{64}/.test(message), `no roots: ${message}`);
  const epoch = devnet.status()?.epoch ?? 0;
  const back = await waitForStatus(devnet, `${release.name} is gone`, isIdle, rollbackTimeoutMs);
  return `${release.name}: ${reason} after ${found} ms with ${failure?.moved} seats moved (epochs ${before} to ${epoch}); every blue voted ${back} ms later. ${message}`;
}

async function testAllGreensCrash(devnet: Devnet, workspace: Workspace, check: () => Promise<void>): Promise<string> {
  const crashTrigger = join(workspace.directory, "end");
  const { image } = await buildReleaseImage(brokenReleases.diesWith(crashTrigger), workspace.directory);
  await devnet.patchSpec({ image, rollout: { shadow: { ...short, minBlocks: 50 } } });
  // The greens follow the chain, so the blues hold all seats again.
  await waitForStatus(devnet, "it is shadowed", inStage("Shadowing"), detectionTimeoutMs);
  await check();
  await waitForStatus(devnet, "every seat is a green's", inStage("Promoted"), detectionTimeoutMs);
  writeFileSync(crashTrigger, "");
  await waitForStatus(devnet, "all of them died", inStage("Recovering"), detectionTimeoutMs);
  const { reason, message = "" } = findCondition(devnet.status()!, "RolloutHealthy") ?? {};
  assert(reason === "GreenFleetCrashed", `the status says ${reason}: ${message}`);
  const back = await waitForStatus(devnet, "the former release votes on their volumes", isIdle, rollbackTimeoutMs);
  return `all four died at once; the former release voted on their volumes ${back} ms after that was seen. ${message}`;
}
