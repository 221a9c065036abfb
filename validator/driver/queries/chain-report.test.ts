import { hexToBytes } from "@noble/hashes/utils.js";
import { expect, test } from "vitest";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { signatureChecks } from "../../../protocol/crypto/set-signature-checks.ts";
import {
  advanceTrust,
  provenCoverage,
  provenGovernance,
  provesOutcome,
} from "../../../protocol/ledger/proofs/chain-report-verification.ts";
import { genesisAnchor, type TrustedSet } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import type { ChainReport } from "../service-interfaces.ts";
import { startSwarm } from "../testing/swarm.ts";
import { submitUntilAccepted } from "../testing/swarm-helpers.ts";

function follow(trusted: TrustedSet, report: ChainReport): TrustedSet {
  return report.handovers.reduce((known, bytes) => {
    const result = advanceTrust(known, bytes, signatureChecks);
    if (result.kind !== "trusted") throw new Error(result.kind === "refused" ? result.reason : "passed");
    return result.next;
  }, trusted);
}

test("a report leads from genesis to the set, the governance set and the outcomes under its newest final header", async () => {
  const swarm = await startSwarm({ seed: 41 });
  const { genesis, chainId } = swarm.chain;
  const first = genesisAnchor(genesis, chainId, signatureChecks);
  await submitUntilAccepted(swarm, 0, "a");
  const report = (from: number, hashes: readonly Uint8Array[] = []) =>
    swarm.driver(1).services.chainReport(from, hashes);
  await swarm.until(() => swarm.status(1).finalizedHeight >= 2, 20_000);
  const before = await report(0);
  expect(before).toMatchObject({ handovers: [], final: { header: { epoch: 0 } } });
  expect(signatureChecks.verifyCertificate(before.final!.finalization, first.config)).toBe(true);

  const valid = swarm.governance(0, { kind: "set-parameters", parameters: { idleInterval: 400 } });
  // Only execution can refuse this one, so it gets into a block and has an outcome.
  const refused = swarm.governance(1, { kind: "suspend-institution", bic: "QSWZDEFFXXX" });
  const hashes = [valid, refused].map(({ bytes }) => sha256(bytes));
  for (const { bytes } of [valid, refused]) {
    await swarm.driver(0).services.submitGovernance(bytes);
    await swarm.until(() => swarm.status(1).epoch === 1, 20_000);
  }
  await submitUntilAccepted(swarm, 0, "b");
  await swarm.until(() => swarm.status(1).settledPayments === 20, 20_000);
  const { settledHeight } = swarm.status(1);
  await swarm.until(() => swarm.status(1).settledHeight > settledHeight + 2, 20_000);

  const after = await report(0, [...hashes, new Uint8Array(32)]);
  const { header, finalization } = after.final!;
  expect(header.epoch).toBe(1);
  const second = follow(first, after);
  expect(second.config.epoch).toBe(1);
  expect(second.set).toMatchObject({ parameters: { idleInterval: 400 } });
  expect(signatureChecks.verifyCertificate(finalization, second.config)).toBe(true);
  const outcomes = after.outcomes.map(({ hash, granted, reason }) => ({ hash: Buffer.from(hash), granted, reason }));
  expect(outcomes).toEqual([
    { hash: hashes[0], granted: true, reason: "" },
    { hash: hashes[1], granted: false, reason: "QSWZDEFFXXX is not on the chain" },
  ]);
  for (const { hash, granted, receipt } of after.outcomes) {
    expect(provesOutcome(header, { hash, granted }, receipt)).toBe(true);
    expect(provesOutcome(header, { hash, granted: !granted }, receipt)).toBe(false);
    expect(provesOutcome(header, { hash: new Uint8Array(32), granted }, receipt)).toBe(false);
    for (let at = 0; at < receipt.length; at += 7)
      expect(provesOutcome(header, { hash, granted }, receipt.with(at, receipt[at]! ^ 1))).toBe(false);
  }
  expect(provenGovernance(header, after.components!)).toMatchObject({
    decisions: [{ granted: true }, { granted: false }],
    threshold: 1,
  });
  expect(provenCoverage(header, after.components!)).toMatchObject({ degraded: [] });
  expect(provenGovernance(header, { ...after.components!, governance: hexToBytes("7b7d") })).toBeUndefined();
  // A reader that already has the set gets no handovers.
  expect((await report(2)).handovers).toEqual([]);
});

test("a silent member is no longer reported as live after eight views, also across an epoch change", async () => {
  const swarm = await startSwarm({ seed: 42, parameters: { epochBlocks: 6, idleInterval: 50 } });
  const liveMembers = () => swarm.status(0).liveMembers;
  await swarm.until(() => liveMembers().length === 4, 20_000);
  swarm.crash(3);
  const { epoch } = swarm.status(0);
  await swarm.until(() => swarm.status(0).epoch > epoch, 20_000);
  // The next epoch inherits the last one's liveness data, so a voting member is never reported as silent.
  expect(liveMembers().slice(0, 3)).toEqual(["seat-0", "seat-1", "seat-2"]);
  await swarm.until(() => !liveMembers().includes("seat-3"), 20_000);
  expect(liveMembers()).toEqual(["seat-0", "seat-1", "seat-2"]);
});
