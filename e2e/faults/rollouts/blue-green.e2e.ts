/** A good release reaches every seat through a green fleet, which first executes the chain in the shadow. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { expect } from "vitest";
import { findDoubleVotes } from "../../../cli/chaos/double-votes.ts";
import { trustGenesis } from "../../../client/trusted-chain.ts";
import { verifySeals } from "../../../protocol/seals/seal.ts";
import { decodeSealedRoot } from "../../../protocol/seals/sealed-proof.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import { underLoad } from "../../../testkit/faults/load.ts";
import { buildReleaseImage, nextRelease } from "../../../testkit/releases/builds.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { orderRollback } from "../../../testkit/swarm/changes.ts";
import type { Validator } from "../../../testkit/swarm/pods.ts";
import { inStage, isIdle } from "../../../testkit/swarm/status.ts";
import { type Swarm, startSwarm } from "../../../testkit/swarm/swarm.ts";
import { logVotes, validatorsOnly } from "../specs.ts";

const seats = sized({ usual: 4, long: 7 });
/** Few large messages: on two cores 14 validators spend their time on messages, not on payments. */
const load = { intervalMs: 800, paymentsPerMessage: 1_000 };
/** Equal roots after n payments exclude a rate of defects above 3 / n, with 95 % confidence. */
const shadow = { minBlocks: 20, minPayments: sized({ usual: 5_000, long: 30_000 }) };
const rolloutTimeoutMs = 240_000;

/** Waits until every seat has seals from genesis to the present epoch. */
async function expectSealedFromGenesis(swarm: Swarm): Promise<void> {
  const trusted = trustGenesis(readFileSync(swarm.view.layout.genesis, "utf8"));
  assert(trusted.kind === "trusted");
  const { anchor } = trusted.genesis;
  const { epoch } = swarm.status()!;
  async function sealedEpoch({ settlement }: Validator): Promise<number> {
    const { sealedRoot } = await settlement.getSeal({});
    const reached = verifySeals(anchor, decodeSealedRoot(sealedRoot)?.seals ?? []);
    assert(reached.kind === "trusted");
    return reached.set.epoch;
  }
  for (const validator of swarm.validators())
    await expect
      .poll(() => sealedEpoch(validator), { timeout: 150_000, interval: 1_000 })
      .toBeGreaterThanOrEqual(epoch);
}

scenario("blue-green: a release is promoted under load, and rolled back on request", async () => {
  const rollout = { strategy: "BlueGreen", shadow, rollbackWindowSeconds: 600 };
  await using swarm = await startSwarm("quickstart", { ...validatorsOnly, ...logVotes, replicas: seats, rollout });
  const { image } = await buildReleaseImage(nextRelease, swarm.directory);
  const { commitGapMs, paymentsPerSecond, summary, lastSettledMs } = await underLoad(swarm, load, async () => {
    await swarm.patchSpec({ image });
    await swarm.waitForStatus("every seat is green's", inStage("Promoted"), rolloutTimeoutMs);
    expect(swarm.status()?.rollout?.updatedSeats).toBe(seats);
    expect(swarm.status()?.rollout?.shadowedPayments).toBeGreaterThanOrEqual(shadow.minPayments);
    await expectSealedFromGenesis(swarm);
    await orderRollback(swarm);
    await swarm.waitForStatus("every seat is blue's again", isIdle, rolloutTimeoutMs);
  });
  await expectSealedFromGenesis(swarm);
  expect(findDoubleVotes(swarm.logs())).toEqual([]);
  recordBound("faults/rollout-load-settles", lastSettledMs);
  recordBound("faults/blue-green-commit-gap", commitGapMs);
  recordBound("faults/blue-green-rate", paymentsPerSecond);
  return summary;
});
