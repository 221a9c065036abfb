/** `swarm refresh-proof FILE` */
import { Code, ConnectError } from "@connectrpc/connect";
import { uuidFromBytes } from "../../gateway/iso20022/uetr.ts";
import { type TrustedChain, verifyOffline } from "../../operator/settlement-proof-verification.ts";
import { bytesEqual } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { checkPaths, decodeProof, encodeProof, type Proof } from "../../protocol/ledger/settlement-proof.ts";
import { checkExpiry } from "../../protocol/ledger/trust-anchor.ts";
import { tryReadFile } from "../client/read-file.ts";
import { tryReplaceFile } from "../client/replace-file.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import type { OpenAccess, ValidatorOptions } from "../cluster/find-swarm-endpoints.ts";
import { loadTrust, remedies, type TrustOptions } from "../cluster/trusted-chain.ts";
import { connectValidators, type ValidatorClient } from "../cluster/validator-client.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import type { ProofResult } from "./json-output-schemas.ts";

export interface RefreshOptions extends ValidatorOptions, TrustOptions {
  readonly out?: string;
}

const timeoutMs = 5_000;

/** Writes nothing until the new proof is verified: the file may be the only evidence of its payment. */
export async function refreshProofFile(
  open: OpenAccess,
  input: string,
  options: RefreshOptions,
  output: Output,
): Promise<ExitCode> {
  const bytes = tryReadFile(input);
  if (!bytes) return output.fail(exitCodes.usage, `${input} cannot be read.`);
  const saved = decodeProof(bytes);
  if (saved.kind === "refused" || checkPaths(saved.value) !== undefined)
    return output.fail(exitCodes.usage, `${input} is not a proof, or is damaged.`);
  const trusted = await loadTrust(open, options);
  if (trusted.kind === "failed") return output.fail(trusted.code, trusted.reason);
  const expired = checkExpiry(trusted.genesis.anchor, { ...options, now: Date.now() });
  if (expired) return output.fail(exitCodes.refused, `Not refreshed: ${expired.reason}. ${remedies["anchor-expired"]}`);
  const found = await connectValidators(open, options);
  if (found.kind === "failed") return output.fail(found.code, found.reason);

  const failures: Failed[] = [];
  for (const validator of [...found.validators, ...found.archives]) {
    const fresh = await refreshAt(validator, saved.value, trusted.genesis, options);
    if (!(fresh instanceof Uint8Array)) {
      failures.push(fresh);
      continue;
    }
    const file = options.out ?? input;
    const problem = tryReplaceFile(file, fresh);
    if (problem !== "") return output.fail(exitCodes.usage, problem);
    const uetr = uuidFromBytes(readRecord(saved.value.record, 0).uetr);
    if (output.json) writeJson(output, { uetr, file, bytes: fresh.length } satisfies ProofResult);
    else output.line(`${file}: the proof of payment ${uetr} is refreshed and verified.`);
    return exitCodes.ok;
  }
  const code = failures.find((each) => each.code !== exitCodes.unreachable)?.code ?? exitCodes.unreachable;
  return output.fail(code, ["Not refreshed.", ...failures.map(({ reason }) => reason)].join("\n  "));
}

async function refreshAt(
  { url, settlement }: ValidatorClient,
  saved: Proof,
  chain: TrustedChain,
  { trustingPeriod }: TrustOptions,
): Promise<Uint8Array | Failed> {
  const request = { proof: encodeProof({ ...saved, handovers: [] }), fromEpoch: BigInt(chain.anchor.config.epoch) };
  const answer = await settlement.refreshProof(request, { timeoutMs }).catch(ConnectError.from);
  if (answer instanceof ConnectError)
    return failed(
      answer.code === Code.NotFound ? exitCodes.notFound : exitCodes.unreachable,
      `${url}: ${answer.rawMessage}`,
    );
  const verdict = verifyOffline(answer.proof, chain, trustingPeriod);
  if (verdict.kind === "refused") return failed(exitCodes.failed, `${url}: its proof is refused: ${verdict.reason}`);
  const fresh = decodeProof(answer.proof);
  const isSame =
    fresh.kind === "ok" && fresh.value.height === saved.height && bytesEqual(fresh.value.record, saved.record);
  return isSame ? answer.proof : failed(exitCodes.failed, `${url}: its proof is of another payment`);
}
