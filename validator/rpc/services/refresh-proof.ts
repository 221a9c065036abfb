/** Answers `RefreshProof`, for the proof of a payment and for that of a whole block. */
import { Code, ConnectError } from "@connectrpc/connect";
import { decodeRangeProof, encodeRangeProof } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import { checkPaths, decodeProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import { encodeHandover } from "../../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { encodeSealedRoot, sealProof } from "../../../protocol/seals/sealed-proof.ts";
import type { SealServices, ValidatorServices } from "../../driver/service-interfaces.ts";
import { invalid } from "../errors.ts";

type Services = Pick<ValidatorServices, "refreshProof" | "refreshBlockProof"> & {
  readonly seals?: Pick<SealServices, "cover"> | undefined;
};

interface Query {
  readonly proof: Uint8Array;
  /** The epoch whose set the reader trusts. */
  readonly from: number;
  readonly sealed: boolean;
}

const notSealed = () =>
  new ConnectError("no seal covers the payment yet: ask again in a minute", Code.FailedPrecondition);

export async function refreshPayment(services: Services, query: Query) {
  const saved = decodeProof(query.proof);
  if (saved.kind === "refused") throw invalid("proof", saved.error.reason);
  const broken = checkPaths(saved.value);
  if (broken !== undefined) throw invalid("proof", broken);
  const proof = await services.refreshProof(saved.value, query.from);
  if (proof.kind === "none") throw new ConnectError(proof.reason, Code.NotFound);
  if (!query.sealed) return { proof: proof.bytes };
  const fresh = decodeProof(proof.bytes);
  const root = fresh.kind === "ok" && (await services.seals?.cover(fresh.value, query.from));
  const sealed = root && sealProof(fresh.value, root);
  if (!sealed) throw notSealed();
  return { proof: sealed };
}

/** The response has only hashes, headers and sets, so any known caller may ask for any height. */
export async function refreshBlock(services: Services, query: Query, height: number) {
  const saved = decodeRangeProof(query.proof);
  if (!saved) throw invalid("proof", "is not the proof of a block");
  const fresh = await services.refreshBlockProof({ ...saved, height }, query.from);
  if (!fresh) throw new ConnectError("no path from its block to a settled header is kept here", Code.NotFound);
  const response = { proof: encodeRangeProof(fresh), handovers: fresh.handovers.map(encodeHandover) };
  if (!query.sealed) return response;
  const root = await services.seals?.cover({ ...fresh, height }, query.from);
  if (!root) throw notSealed();
  return { ...response, seal: encodeSealedRoot(root) };
}
