/** Releases with one fault each are rolled out under load. Each must be rolled back while it holds at most F power. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { recordBound, timeBound } from "../../../testkit/bounds.ts";
import { underLoad } from "../../../testkit/faults/load.ts";
import { brokenReleases, buildReleaseImage, type Release } from "../../../testkit/releases/builds.ts";
import { scenario, useSwarm } from "../../../testkit/scenario.ts";
import { isLong, sized } from "../../../testkit/size.ts";
import { readPlannerState } from "../../../testkit/swarm/planner-state.ts";
import { findCondition, inStage, isIdle } from "../../../testkit/swarm/status.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { validatorsOnly } from "../specs.ts";

/** Few large messages: on two cores eight validators spend their time on messages, not on payments. */
const load = { intervalMs: 400, paymentsPerMessage: 1_000 };
/** A learner with wrong roots must not slow the swarm even at this load. */
const heavyLoad = { ...load, intervalMs: sized({ usual: 400, long: 200 }) };

/** For a fault that must show in the shadow. */
const beforePromotion = { shadow: { minBlocks: 5_000, minPayments: 1_000_000 }, maxMovedSeats: 0 };
/** Each of the 4 seats holds 12 of 48 power, and F is 15. */
const atPromotion = { shadow: { minBlocks: 10, minPayments: 1_000 }, maxMovedSeats: 1 };
const bothRoots = /^StateRootMismatch: .*height \d+, expected [0-9a-f]{64}, computed [0-9a-f]{64}/;
const faults: { release: Release; when: typeof atPromotion; diagnosis: RegExp }[] = [
  { release: brokenReleases.wrongRoot, when: beforePromotion, diagnosis: bothRoots },
  { release: brokenReleases.crashesAtStart, when: beforePromotion, diagnosis: /^GreenCrashed:/ },
  { release: brokenReleases.crashesAtPromotion, when: atPromotion, diagnosis: /^Green(Crashed|Silent):/ },
  { release: brokenReleases.leaks, when: beforePromotion, diagnosis: /^GreenOutOfMemory:/ },
  { release: brokenReleases.pretends, when: beforePromotion, diagnosis: /^GreenStalled:/ },
];
// The release that pretends stalls too.
if (isLong) faults.push({ release: brokenReleases.stalls, when: beforePromotion, diagnosis: /^GreenStalled:/ });

const shared = useSwarm("quickstart", {
  ...validatorsOnly,
  rollout: { strategy: "BlueGreen" },
  podTemplate: { resources: { requests: {}, limits: { memory: "700Mi" } } },
});

function diagnosisOf(swarm: Swarm): string {
  const health = findCondition(swarm.status()!, "RolloutHealthy");
  return `${health?.reason}: ${health?.message}`;
}

for (const { release, when, diagnosis } of faults)
  scenario(`the faulty release ${release.name} is rolled back`, async () => {
    const swarm = await shared();
    const { image } = await buildReleaseImage(release, swarm.directory);
    const diverges = release === brokenReleases.wrongRoot;
    const figures = await underLoad(swarm, diverges ? heavyLoad : load, async () => {
      await swarm.patchSpec({ image, rollout: { shadow: when.shadow } });
      await swarm.waitForStatus("the fault is detected", inStage("RollingBack"));
      expect(diagnosisOf(swarm)).toMatch(diagnosis);
      const { rollout, failedRollout } = await readPlannerState(swarm);
      expect((rollout?.failure ?? failedRollout)?.moved).toBeLessThanOrEqual(when.maxMovedSeats);
      await timeBound("faults/rollback", () => swarm.waitForStatus("the release is gone", isIdle));
    });
    recordBound("faults/rollout-load-settles", figures.lastSettledMs);
    if (diverges) {
      recordBound("faults/wrong-root-commit-gap", figures.commitGapMs);
      recordBound("faults/wrong-root-rate", figures.paymentsPerSecond);
    }
    return figures.summary;
  });

scenario("a faulty release dies on every seat at once, and the former one continues on its volumes", async () => {
  const swarm = await shared();
  const trigger = join(swarm.directory, "end");
  const { image } = await buildReleaseImage(brokenReleases.diesWith(trigger), swarm.directory);
  await swarm.patchSpec({ image, rollout: { shadow: { minBlocks: 50, minPayments: 1_000 } } });
  // The greens keep the seats, and could not look up messages from before they followed the chain.
  await swarm.waitForStatus("it is shadowed", inStage("Shadowing"));
  const { lastSettledMs, summary } = await underLoad(swarm, load, async () => {
    await swarm.waitForStatus("every seat is a green's", inStage("Promoted"));
    writeFileSync(trigger, "");
    await swarm.waitForStatus("all of them died", inStage("Recovering"));
    expect(diagnosisOf(swarm)).toMatch(/^GreenFleetCrashed:/);
    await timeBound("faults/rollback", () => swarm.waitForStatus("the former release votes", isIdle));
  });
  recordBound("faults/rollout-load-settles", lastSettledMs);
  return summary;
});
