/** Rolls a new release out to seven seats under load with a green fleet, and rolls it back on request. */

import assert from "node:assert/strict";
import { vi } from "vitest";
import { findDoubleVotes } from "../../../chaos/runner/vote-log.ts";
import { trustGenesis } from "../../../client/trusted-chain.ts";
import type { Devnet } from "../../../devnet/devnet.ts";
import { watchGaps } from "../../../devnet/load/commit-gaps.ts";
import { startLoad } from "../../../devnet/load/load-generator.ts";
import { assertAllSettled } from "../../../devnet/load/settlement-check.ts";
import { scaledNow } from "../../../lib/testing/cpu-speed-clock.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/validator-swarm.ts";
import { verifySeals } from "../../../protocol/seals/seal.ts";
import { decodeSealedRoot } from "../../../protocol/seals/sealed-proof.ts";
import { buildReleaseImage, nextRelease } from "../../../testkit/releases/builds.ts";
import {
  findCondition,
  inStage,
  maxCommitGapMs,
  minPaymentsPerSecond,
  readValidatorLogs,
  sendRolloutOrder,
  startSwarm,
  type Workspace,
  waitForStatus,
} from "./harness.ts";
import { genesisOf } from "./restore-from-checkpoint.ts";

/** Few large files: on two cores 14 validators spend their time on messages, not on payments. */
const loadIntervalMs = 800;
const paymentsPerMessage = 1_000;
const rolloutTimeoutMs = 240_000;
const seats = 7;

export const blueGreen = { name: "blue-green", run };

async function run(workspace: Workspace): Promise<string> {
  const { image } = await buildReleaseImage(nextRelease, workspace.directory);
  const devnet = await startSwarm(workspace, {
    replicas: seats,
    rollout: { strategy: "BlueGreen", shadow: { minBlocks: 20, minPayments: 5_000 }, rollbackWindowSeconds: 600 },
    monitoring: { logLevel: "trace" },
  });
  try {
    const load = await startLoad(devnet, loadIntervalMs, paymentsPerMessage);
    const began = scaledNow();
    const gaps = watchGaps(devnet, { clock: scaledNow });
    const epochs = watchEpochs(devnet);
    await devnet.patchSpec({ image });
    const promoted = await waitForStatus(devnet, "every seat is green's", inStage("Promoted"), rolloutTimeoutMs);
    const { revision = "", updatedSeats } = devnet.status()?.rollout ?? {};
    assert(updatedSeats === seats, `${updatedSeats} of ${seats} seats have moved`);
    const forward = gaps.commit();
    const forwardEpochs = epochs();
    await assertSealedFromGenesis(devnet);
    await sendRolloutOrder(devnet, "rollback", revision);
    const back = await waitForStatus(devnet, "every seat is blue's again", isRolledBack, rolloutTimeoutMs);
    const commit = gaps.commit();
    gaps.stop();
    await load.stop();
    const rate = (load.acknowledged.size * paymentsPerMessage) / ((scaledNow() - began) / 1_000);
    await assertAllSettled(devnet, load);
    await assertSealedFromGenesis(devnet);
    const conflicts = findDoubleVotes(readValidatorLogs(workspace));
    const changes = epochs() - forwardEpochs;
    const summary = [
      `${Math.round(rate)} payments/s, ${load.acknowledged.size * paymentsPerMessage} settled`,
      `${seats} of ${seats} seats green after ${promoted} ms in ${forwardEpochs} epoch changes, longest commit gap ${forward} ms`,
      `back after ${back} ms in ${changes} epoch changes: ${Math.round(back / changes)} ms each; longest commit gap ${commit} ms`,
    ].join("\n        ");
    assert(conflicts.length === 0, `${conflicts.length} double votes, first ${conflicts[0]}`);
    assert(commit <= maxCommitGapMs, `commits stalled for more than ${maxCommitGapMs} ms. ${summary}`);
    assert(
      rate >= minPaymentsPerSecond,
      `less than ${Math.round(minPaymentsPerSecond)} payments/s were acknowledged. ${summary}`,
    );
    return summary;
  } finally {
    await devnet.close();
  }
}

/** Waits until as many validators as there are seats have seals from genesis to the present epoch. */
async function assertSealedFromGenesis(devnet: Devnet): Promise<void> {
  const trusted = trustGenesis(Buffer.from(await genesisOf(devnet.cluster)).toString("utf8"));
  assert(trusted.kind === "trusted");
  const epoch = devnet.status()?.epoch ?? 0;
  const check = async () => {
    const responses = await Promise.allSettled(devnet.view.links.map(({ settlement }) => settlement.getSeal({})));
    const { length } = responses.filter((response) => {
      const root = response.status === "fulfilled" ? decodeSealedRoot(response.value.sealedRoot) : undefined;
      const reached = verifySeals(trusted.genesis.anchor, root?.seals ?? []);
      return reached.kind === "trusted" && reached.set.epoch >= epoch;
    });
    assert(length >= seats, `only ${length} validators have seals from genesis to epoch ${epoch}`);
  };
  await vi.waitFor(check, { timeout: 150_000, interval: 1_000 });
}

const isRolledBack = (status: ValidatorSwarmStatus) =>
  inStage("Idle")(status) && findCondition(status, "Ready")?.status === "True";

/** Returns a function that counts the epochs since now. */
function watchEpochs(devnet: Devnet): () => number {
  const first = devnet.status()?.epoch ?? 0;
  return () => (devnet.status()?.epoch ?? 0) - first;
}
