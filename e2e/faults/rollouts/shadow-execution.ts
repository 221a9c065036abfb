/**
 * Shadow execution of real processes under load: a learner with a good release finds every root equal. A learner whose
 * release rejects one payment in 10,000 is detected, with the height and both roots, and stops executing.
 */

import assert from "node:assert/strict";
import { watchGaps } from "../../../devnet/load/commit-gaps.ts";
import { findUnsettled, startLoad } from "../../../devnet/load/load-generator.ts";
import { scaledNow, withScaledTimeout } from "../../../lib/testing/cpu-speed-clock.ts";
import type { Transaction } from "../../../operator/plan/governance-transaction-types.ts";
import type { Report, Shadow } from "../../../operator/plan/observed-state-types.ts";
import { brokenReleases, buildReleaseImage, nextRelease } from "../../../testkit/releases/builds.ts";
import { type ReportedFleet, startReportedFleet } from "../operator/testing/real-validators.ts";
import { maxCommitGapMs, minPaymentsPerSecond, type Workspace } from "./harness.ts";

const loadIntervalMs = 200;
const paymentsPerMessage = 1_000;
const settleTimeoutMs = 60_000;
const waitTimeoutMs = 120_000;
/** Without a difference in that many payments, a rate above one in 10,000 is excluded with 95 % confidence: 3 / n. */
const minPayments = 30_000;
const seats = ["quickstart-eu-west-0", "quickstart-us-east-0"] as const;

export const shadow = { name: "shadow", run };

async function run({ directory, portBase }: Workspace): Promise<string> {
  const [good, bad] = [
    await buildReleaseImage(nextRelease, directory),
    await buildReleaseImage(brokenReleases.wrongRoot, directory),
  ];
  const swarm = await startReportedFleet(portBase);
  try {
    const invalid = swarm.reporters.setGenesis(swarm.genesis);
    if (invalid !== "") throw new Error(invalid);
    const load = await startLoad(swarm.fleet, loadIntervalMs, paymentsPerMessage);
    const began = scaledNow();
    const gaps = watchGaps(swarm.fleet, { clock: scaledNow });
    await admitLearner(swarm, 0, `${seats[0]}-g2`, seats[0], good.program);
    const faultyBegan = performance.now();
    await admitLearner(swarm, 1, `${seats[1]}-g2`, seats[1], bad.program);
    const mismatch = await waitForReport(swarm, "the faulty learner is detected", () => {
      return shadowOf(swarm, `${seats[1]}-g2`)?.mismatch;
    });
    const detected = Math.round(performance.now() - faultyBegan);
    const faultyReport = swarm.report(`${seats[1]}-g2`);
    assert(faultyReport.role === "quarantined" && !faultyReport.voting, "it does not vote");
    const compared = await waitForReport(swarm, `${minPayments} payments are compared`, () => {
      const value = shadowOf(swarm, `${seats[0]}-g2`);
      return value && value.payments >= minPayments ? value : undefined;
    });
    assert(compared.mismatch === undefined && compared.height > 0, "the harmless release finds every root equal");
    const commit = gaps.commit();
    gaps.stop();
    await load.stop();
    const rate = (load.acknowledged.size * paymentsPerMessage) / ((scaledNow() - began) / 1_000);
    for (const link of swarm.fleet.view.links) {
      let missing = await findUnsettled(link, [...load.acknowledged.values()]);
      for (const end = scaledNow() + settleTimeoutMs; missing.length > 0; missing = await findUnsettled(link, missing))
        assert(scaledNow() < end, `${missing.length} acknowledged messages are not settled`);
    }
    const { height, expected, computed } = mismatch;
    const summary = [
      `bundles built in ${good.durationMs} and ${bad.durationMs} ms; ${Math.round(rate)} payments/s; commit gap ${commit} ms`,
      `mismatch ${detected} ms after its process began: height ${height}, expected ${expected}, computed ${computed}`,
      `harmless release: ${compared.blocks} blocks, ${compared.payments} payments with equal roots`,
    ].join("\n        ");
    assert(commit <= maxCommitGapMs, `commits stalled for more than ${maxCommitGapMs} ms. ${summary}`);
    assert(
      rate >= minPaymentsPerSecond,
      `less than ${Math.round(minPaymentsPerSecond)} payments/s were acknowledged. ${summary}`,
    );
    return summary;
  } finally {
    await swarm.close();
  }
}

/** The verified shadow execution claim in the identity's report. */
function shadowOf(swarm: ReportedFleet, identity: string): Shadow | undefined {
  const claim = swarm.reporters.report(identity)?.shadow;
  return claim?.kind === "verified" ? claim.value : undefined;
}

async function admitLearner(
  swarm: ReportedFleet,
  epoch: number,
  learner: string,
  seat: string,
  program: string,
): Promise<void> {
  const { peerKey } = await swarm.start(learner, seat, program);
  const transaction: Transaction = {
    id: `admit ${learner}`,
    epoch,
    body: { kind: "change-learners", admit: [{ seat, learner, peerKey }], dismiss: [] },
  };
  await waitForReport(
    swarm,
    `epoch ${epoch} is proven`,
    () => verifiedEpoch(swarm.report(`${seats[0]}-g1`)) === epoch || undefined,
  );
  const sent = await swarm.governor.submit(transaction);
  assert(sent.kind === "submitted", `${learner} was not admitted: ${JSON.stringify(sent)}`);
  await waitForReport(
    swarm,
    `${learner} is admitted`,
    () => verifiedEpoch(swarm.report(`${seats[0]}-g1`)) === epoch + 1 || undefined,
  );
}

const verifiedEpoch = ({ sets }: Report) => (sets.kind === "verified" ? sets.value.current.epoch : -1);

async function waitForReport<T>(swarm: ReportedFleet, what: string, find: () => T | undefined): Promise<T> {
  const summarize = () => swarm.reporters.reports().map(({ identity, role, shadow }) => [identity, role, shadow]);
  return withScaledTimeout(waitTimeoutMs, () => `${what}. ${JSON.stringify(summarize())}`, swarm.until(find));
}
