/** `swarm audit verify-archive LOCATION` */

import { type ArchiveVerdict, verifyArchive } from "../../archive/archiver/verify.ts";
import type { ObjectStore } from "../../archive/stores/object-store.ts";
import { agreedHeight, isBelieved } from "../../client/trust.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { checkExpiry } from "../../protocol/ledger/proofs/trust-anchor.ts";
import type { OpenAccess, ValidatorOptions } from "../cluster/find-swarm-endpoints.ts";
import { loadTrust, remedies, type TrustOptions } from "../cluster/trusted-chain.ts";
import { connectValidators, trustIn } from "../cluster/validator-client.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { openCheckpointLocation } from "./final-block-sources.ts";

const progressIntervalMs = 5_000;
const timeoutMs = 5_000;
/** Two for the main archiver, and for each of 32 zones. */
const maxSigners = 66;
/** Time in which one of two destinations copies the other's newest segment, ms. */
const graceMs = 15_000;

export interface VerifyArchiveOptions extends TrustOptions, ValidatorOptions {
  /** Hexadecimal. */
  readonly signer?: string;
  readonly offline?: boolean;
}

/** Returns what the archivers have told the validators; undefined if too few of those say. */
async function readReported(open: OpenAccess, options: ValidatorOptions, chainId: string) {
  const found = await connectValidators(open, options);
  if (found.kind === "failed") return undefined;
  const calls = found.validators.map(({ url, settlement, close }) =>
    settlement
      .getArchiveState({}, { timeoutMs })
      .then(
        (state) => [{ ...state, url }],
        () => [],
      )
      .finally(close),
  );
  const replies = (await Promise.all(calls)).flat().filter((reply) => reply.chainId === chainId);
  const trust = trustIn(found.validators);
  const height = agreedHeight(trust, new Map(replies.map(({ url, height }) => [url, Number(height)])));
  const witnessesOf = (key: string) => replies.filter(({ signers }) => signers.includes(key)).map(({ url }) => url);
  const named = new Set(replies.flatMap(({ signers }) => signers.slice(0, maxSigners)));
  const signers = [...named].filter((key) => isBelieved(trust, witnessesOf(key)));
  return height && signers.length > 0 ? { height, signers } : undefined;
}

function showVerdict(output: Output, verdict: ArchiveVerdict, unchecked: readonly string[]): void {
  const { from, height, payments, signer, missing, missingPayloads, faults } = verdict;
  if (faults.length === 0) {
    output.line(`VALID: blocks ${from} to ${height}, with ${payments} settled payments.`);
    output.line(`Signed by ${signer}.`);
  }
  for (const fault of faults) output.line(`NOT VALID: ${fault}.`);
  for (const each of missing) output.line(`MISSING: the details of payment ${each.position} in block ${each.height}.`);
  if (missingPayloads > missing.length) output.line(`MISSING: those of ${missingPayloads - missing.length} more.`);
  for (const each of unchecked) output.line(`NOT CHECKED: ${each}.`);
}

export async function showArchiveVerdict(
  open: OpenAccess,
  location: string,
  options: VerifyArchiveOptions,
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
  const reported = options.offline ? undefined : await readReported(open, options, chainId);
  if (!reported && options.validator)
    return output.fail(
      exitCodes.unreachable,
      "Too few validators report an archive of this chain. Check --validator, --cert, --key and --ca.",
    );
  const signers = options.signer === undefined ? reported?.signers : [options.signer.toLowerCase()];
  const unchecked = [
    ...(signers ? [] : ["whether the archiver wrote the index; add --validator or --signer"]),
    ...(reported ? [] : ["whether later blocks are lost; add --validator"]),
  ];
  let shownAt = performance.now();
  function onProgress(height: number, last: number): void {
    if (performance.now() < shownAt + progressIntervalMs) return;
    shownAt = performance.now();
    output.error(`block ${height} of ${last}`);
  }
  try {
    const verdict = await verifyArchive({
      store,
      anchor,
      clock,
      signers,
      reportedHeight: reported?.height,
      graceMs,
      onProgress,
    });
    if (!verdict) return output.fail(exitCodes.notFound, `${location} has no archive of chain ${chainId}.`);
    if (output.json) writeJson(output, { ...verdict, unchecked });
    else showVerdict(output, verdict, unchecked);
    return verdict.faults.length === 0 ? exitCodes.ok : exitCodes.failed;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return output.fail(exitCodes.unreachable, `${error.message}.`);
  }
}
