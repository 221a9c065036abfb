/** `swarm proof refresh FILE` */

import { Code, ConnectError } from "@connectrpc/connect";
import type { Connection } from "../../client/connect.ts";
import { type TrustedChain, verifyOffline } from "../../client/trusted-chain.ts";
import { handleOf, type ShownIds, shownIdsOf } from "../../gateway/iso20022/shown-ids.ts";
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { parseNettedProof, verifyNettedProof } from "../../protocol/ledger/proofs/netting-proof.ts";
import { checkPaths, decodeProof, encodeProof } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { checkExpiry } from "../../protocol/ledger/proofs/trust-anchor.ts";
import type { RefreshProofResponse } from "../../protocol/proto/validator/v1/validator_pb.js";
import { verifySealedNettedProof } from "../../protocol/seals/sealed-cycle.ts";
import { isSealedProof, withoutSeal } from "../../protocol/seals/sealed-proof.ts";
import { tryReadFile } from "../client/read-file.ts";
import { tryReplaceFile } from "../client/replace-file.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import type { OpenAccess, ValidatorOptions } from "../cluster/find-swarm-endpoints.ts";
import { loadTrust, remedies, type TrustOptions } from "../cluster/trusted-chain.ts";
import { connectValidators } from "../cluster/validator-client.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import type { ProofResult } from "./json-output-schemas.ts";

export interface RefreshOptions extends ValidatorOptions, TrustOptions {
  readonly out?: string;
}

interface SavedProof {
  readonly ids?: ShownIds;
  readonly isSealed: boolean;
  readonly request: { readonly proof: Uint8Array; readonly height?: bigint };
  /** Returns the verified content of the new file, or what is wrong with it. */
  accept(response: RefreshProofResponse, chain: TrustedChain, options: TrustOptions): Uint8Array | string;
}

const timeoutMs = 5_000;
/** A chain of seals may have 12 MiB. */
const sealedTimeoutMs = 30_000;

/** Writes nothing until the new proof is verified: the file may be the only evidence of its payment. */
export async function refreshProofFile(
  open: OpenAccess,
  input: string,
  given: RefreshOptions,
  output: Output,
): Promise<ExitCode> {
  const bytes = tryReadFile(input);
  if (!bytes) return output.fail(exitCodes.usage, `${input} cannot be read.`);
  const saved = readOrdinary(bytes) ?? readNetted(Buffer.from(bytes).toString("utf8"));
  if (!saved) return output.fail(exitCodes.usage, `${input} is not a proof, or is damaged.`);
  // A refresh never drops a seal.
  const options = { ...given, sealed: given.sealed || saved.isSealed };
  const trusted = await loadTrust(open, options);
  if (trusted.kind === "failed") return output.fail(trusted.code, trusted.reason);
  const expired = checkExpiry(trusted.genesis.anchor, { trustingPeriod: options.trustingPeriod, now: Date.now() });
  if (expired) return output.fail(exitCodes.refused, `Not refreshed: ${expired.reason}. ${remedies["anchor-expired"]}`);
  const found = await connectValidators(open, options);
  if (found.kind === "failed") return output.fail(found.code, found.reason);

  const failures: Failed[] = [];
  for (const validator of [...found.validators, ...found.archives]) {
    const fresh = await refreshAt(validator, saved, trusted.genesis, options);
    if (!(fresh instanceof Uint8Array)) {
      failures.push(fresh);
      continue;
    }
    const file = options.out ?? input;
    const problem = tryReplaceFile(file, fresh);
    if (problem !== "") return output.fail(exitCodes.usage, problem);
    const { ids } = saved;
    if (output.json) writeJson(output, { ...ids, file, bytes: fresh.length } satisfies ProofResult);
    else
      output.line(
        `${file}: the proof of ${ids ? `payment ${handleOf(ids)}` : "the netted payment"} is refreshed and verified.`,
      );
    return exitCodes.ok;
  }
  const code = failures.find((each) => each.code !== exitCodes.unreachable)?.code ?? exitCodes.unreachable;
  return output.fail(code, ["Not refreshed.", ...failures.map(({ reason }) => reason)].join("\n  "));
}

async function refreshAt(
  { url, settlement }: Connection,
  saved: SavedProof,
  chain: TrustedChain,
  options: TrustOptions,
): Promise<Uint8Array | Failed> {
  const { sealed = false } = options;
  const request = { ...saved.request, sealed, fromEpoch: BigInt(chain.anchor.config.epoch) };
  const answer = await settlement
    .refreshProof(request, { timeoutMs: sealed ? sealedTimeoutMs : timeoutMs })
    .catch(ConnectError.from);
  if (answer instanceof ConnectError)
    return failed(
      [Code.NotFound, Code.FailedPrecondition].includes(answer.code) ? exitCodes.notFound : exitCodes.unreachable,
      `${url}: ${answer.rawMessage}`,
    );
  const fresh = saved.accept(answer, chain, options);
  return typeof fresh === "string" ? failed(exitCodes.failed, `${url}: its proof is ${fresh}`) : fresh;
}

function readOrdinary(bytes: Uint8Array): SavedProof | undefined {
  const saved = decodeProof(withoutSeal(bytes));
  if (saved.kind === "refused" || checkPaths(saved.value) !== undefined) return undefined;
  const { height, record } = saved.value;
  return {
    ids: shownIdsOf(readRecord(record, 0)),
    isSealed: isSealedProof(bytes),
    request: { proof: encodeProof({ ...saved.value, handovers: [] }) },
    accept({ proof }, chain, { trustingPeriod, sealed }) {
      const verdict = verifyOffline(proof, chain, trustingPeriod, sealed);
      if (verdict.kind === "refused") return `refused: ${verdict.reason}`;
      const fresh = decodeProof(withoutSeal(proof));
      const isSame = fresh.kind === "ok" && fresh.value.height === height && bytesEqual(fresh.value.record, record);
      return isSame ? proof : "of another payment";
    },
  };
}

function readNetted(text: string): SavedProof | undefined {
  const saved = parseNettedProof(text)?.cycle;
  if (!saved) return undefined;
  return {
    isSealed: saved.seal !== undefined,
    request: { proof: Buffer.from(saved.block, "hex"), height: BigInt(saved.height) },
    accept({ proof, handovers, seal }, { anchor }, { trustingPeriod, sealed }) {
      const cycle = {
        ...saved,
        block: toHex(proof),
        handovers: handovers.map((each) => toHex(each)),
        ...(sealed && { seal: Buffer.from(seal).toString("hex") }),
      };
      const fresh = JSON.stringify({ ...JSON.parse(text), cycle });
      const verify = sealed ? verifySealedNettedProof : verifyNettedProof;
      const verdict = verify(fresh, anchor, { now: Date.now(), trustingPeriod });
      return verdict.kind === "refused" ? `refused: ${verdict.reason}` : Buffer.from(fresh);
    },
  };
}
