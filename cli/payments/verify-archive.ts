/** `swarm archive verify LOCATION` */

import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { checkExpiry } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { verifyArchive } from "../../validator/archive/verify.ts";
import type { ObjectStore } from "../../validator/checkpoint/object-store.ts";
import type { OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { loadTrust, remedies, type TrustOptions } from "../cluster/trusted-chain.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { openCheckpointLocation } from "./final-block-sources.ts";

const progressIntervalMs = 5_000;

export async function showArchiveVerdict(
  open: OpenAccess,
  location: string,
  options: TrustOptions,
  output: Output,
): Promise<ExitCode> {
  const trust = await loadTrust(open, options);
  if (trust.kind === "failed") return output.fail(trust.code, trust.reason);
  const { anchor, chainId } = trust.genesis;
  const clock = { now: Date.now(), trustingPeriod: options.trustingPeriod };
  const expired = checkExpiry(anchor, clock);
  if (expired)
    return output.fail(exitCodes.refused, `Nothing was verified: ${expired.reason}. ${remedies["anchor-expired"]}`);
  let store: ObjectStore;
  try {
    store = openCheckpointLocation(location);
  } catch (error) {
    return output.fail(exitCodes.usage, `${location} cannot be used: ${(error as Error).message}`);
  }
  let shownAt = performance.now();
  function onProgress(height: number, last: number): void {
    if (performance.now() < shownAt + progressIntervalMs) return;
    shownAt = performance.now();
    output.error(`block ${height} of ${last}`);
  }
  try {
    const verdict = await verifyArchive({ store, anchor, clock, onProgress });
    if (!verdict) return output.fail(exitCodes.notFound, `${location} has no archive of chain ${chainId}.`);
    const { from, height, payments, faults } = verdict;
    if (output.json) writeJson(output, verdict);
    else if (faults.length === 0) output.line(`VALID: blocks ${from} to ${height}, with ${payments} settled payments.`);
    else for (const fault of faults) output.line(`NOT VALID: ${fault}.`);
    return faults.length === 0 ? exitCodes.ok : exitCodes.failed;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return output.fail(exitCodes.unreachable, `${error.message}.`);
  }
}
