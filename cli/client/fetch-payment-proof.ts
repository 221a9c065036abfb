/** Fetches a payment's proof from validators by UETR. */

import { Code, ConnectError } from "@connectrpc/connect";
import type { SettlementClient } from "../../client/connect.ts";
import { believedReplies, equalTrust, type Reply } from "../../client/trust.ts";
import { ledgerIdsOf, type UetrKind } from "../../gateway/iso20022/shown-ids.ts";
import { uuidToBytes } from "../../gateway/iso20022/uetr.ts";
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { checkPaths, decodeProof } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { hasLinks } from "../../protocol/ledger/state/links/peer.ts";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";

export type FetchedProof =
  | { readonly kind: "proof"; readonly bytes: Uint8Array }
  /**
   * Not exactly one settled payment has this UETR, or validators do not find it; `reason` is a sentence.
   * `mayBeElsewhere`: another validator, an archive or another shard may still have it.
   */
  | { readonly kind: "none"; readonly reason: string; readonly mayBeElsewhere?: true }
  | { readonly kind: "unreachable" };

/** Tells apart the payments that share a UETR. */
export interface ProofChoice {
  /** The sender's BIC, with eleven letters. */
  readonly from?: string | undefined;
  /** Default: the first of `UETR_KINDS` that has settled. */
  readonly type?: UetrKind | undefined;
}

const idsOf = (uetr: string, { type }: ProofChoice) => ledgerIdsOf(uetr, type).map((id) => uuidToBytes(id.uetr));

const callTimeoutMs = 5_000;

/**
 * Asks one validator after another. A UETR is unique only for one sender, so every institution is tried, unless the
 * choice names one. `uetr` may be a `paymentId`. There is no anchor to verify with here, so enough validators must agree. If the
 * others are down or have pruned the payment, one validator's well-formed proof is returned.
 */
export async function fetchProof(
  validators: readonly SettlementClient[],
  uetr: string,
  choice: ProofChoice = {},
): Promise<FetchedProof> {
  const ids = idsOf(uetr, choice);
  const seats = validators.map((_, index) => String(index));
  const replies: (Reply & { readonly answer: FetchedProof })[] = [];
  const believed = (kind: FetchedProof["kind"]) => {
    const ofKind = replies.filter(({ answer }) => answer.kind === kind);
    return believedReplies(equalTrust(seats), ofKind)[0]?.answer;
  };
  for (const [index, validator] of validators.entries()) {
    const answer = await fetchProofFrom(validator, ids, choice.from).catch(explainFailure);
    replies.push({ seat: seats[index]!, identity: identityOf(answer, ids), answer });
    const proof = believed("proof");
    if (proof) return proof;
  }
  const denial = believed("none");
  if (denial?.kind === "none" && !denial.mayBeElsewhere) return denial;
  const lone = replies.find(({ answer, identity }) => answer.kind === "proof" && identity !== "");
  return lone?.answer ?? denial ?? { kind: "unreachable" };
}

/** Equal for answers that mean the same. Empty for a proof that is malformed or of another payment. */
function identityOf(answer: FetchedProof, ids: readonly Uint8Array[]): string {
  if (answer.kind === "unreachable") return "";
  // Each validator prunes at its own time.
  if (answer.kind === "none") return answer.mayBeElsewhere ? "elsewhere" : answer.reason;
  const decoded = decodeProof(answer.bytes);
  if (decoded.kind === "refused" || checkPaths(decoded.value) !== undefined) return "";
  const { record, height, position, receiptsRoot } = decoded.value;
  const isAsked = ids.some((id) => bytesEqual(readRecord(record, 0).uetr, id));
  return isAsked ? `${height} ${position} ${toHex(receiptsRoot)}` : "";
}

function explainFailure(error: unknown): FetchedProof {
  const { code, rawMessage } = ConnectError.from(error);
  const isDenial = code === Code.NotFound || code === Code.PermissionDenied;
  return isDenial ? { kind: "none", reason: rawMessage, mayBeElsewhere: true } : { kind: "unreachable" };
}

/** Like `fetchProof`, and asks the archives if validators may no longer keep the payment. `unknown`: they all failed. */
export async function fetchProofWithArchives(
  validators: readonly SettlementClient[],
  uetr: string,
  choice: ProofChoice,
  archives: typeof validators,
): Promise<FetchedProof | { readonly kind: "unknown"; readonly reason: string }> {
  const recent = await fetchProof(validators, uetr, choice);
  if (archives.length === 0 || recent.kind === "proof" || (recent.kind === "none" && !recent.mayBeElsewhere))
    return recent;
  let reason = "";
  for (const archive of archives) {
    try {
      const archived = await fetchProofFrom(archive, idsOf(uetr, choice), choice.from);
      // The archive lacks the newest blocks, so its denial alone proves nothing.
      if (archived.kind !== "none") return archived;
      return recent.kind === "none"
        ? { kind: "none", reason: `${recent.reason.replace(/\.$/, "")}. In the archive, ${archived.reason}` }
        : recent;
    } catch (error) {
      reason = `the archive failed: ${ConnectError.from(error).rawMessage}`;
    }
  }
  return recent.kind === "unreachable" ? recent : { kind: "unknown", reason };
}

async function fetchProofFrom(
  validator: SettlementClient,
  ids: readonly Uint8Array[],
  from: string | undefined,
): Promise<FetchedProof> {
  const directory = await validator.getDirectory({}, { timeoutMs: callTimeoutMs });
  const institutions = directory.institutions.filter(({ bic }) => bic === (from ?? bic));
  if (institutions.length === 0) return { kind: "none", reason: `${from} is not a participant.` };
  const ask = (institution: number, uetr: Uint8Array) =>
    validator.getPayment({ institution, uetr }, { timeoutMs: callTimeoutMs }).catch((error: unknown) => {
      // A bank's certificate reads only the payments that it sent or received.
      if (ConnectError.from(error).code === Code.PermissionDenied) return undefined;
      throw error;
    });
  const payments: Awaited<ReturnType<typeof ask>>[] = [];
  for (const uetr of ids) {
    const found = await Promise.all(institutions.map(({ index }) => ask(index, uetr)));
    const senders = institutions.filter((_, at) => found[at]?.state === State.SETTLED && found[at].reason === 0);
    if (senders.length > 1) {
      const bics = senders.map(({ bic }) => bic).join(" and ");
      return {
        kind: "none",
        reason: `${bics} each paid with this UETR. Choose one with: swarm proof fetch --from BIC`,
      };
    }
    if (senders[0]) {
      const { proof } = await validator.getProof({ institution: senders[0].index, uetr }, { timeoutMs: callTimeoutMs });
      return { kind: "proof", bytes: proof };
    }
    payments.push(...found);
  }
  // A payment settles in its sender's home, which may be another chain by now.
  const isLinked = hasLinks(directory);
  if (!isLinked && payments.some((payment) => payment?.state === State.SETTLED))
    return { kind: "none", reason: "the ledger rejected this payment, and what is rejected is not settled." };
  if (payments.some((payment) => payment?.state === State.PENDING || payment?.state === State.ORDERED))
    return { kind: "none", reason: "this payment is not settled yet." };
  if (isLinked) {
    const reason =
      "this chain keeps no settled payment with this UETR. Use --swarm to ask the chain that was the sender's home when it paid. The payment's status names it as its shard.";
    return { kind: "none", reason, mayBeElsewhere: true };
  }
  if (payments.includes(undefined))
    return {
      kind: "none",
      reason: "validators keep no payment with this UETR that your certificate may read.",
      mayBeElsewhere: true,
    };
  const forgottenUntil = Math.max(0, ...payments.map((payment) => Number(payment?.horizon?.forgottenUntil ?? 0)));
  if (forgottenUntil === 0) return { kind: "none", reason: "no payment has this UETR." };
  const since = new Date(forgottenUntil).toISOString();
  const reason = `no payment with this UETR settled after ${since}; whether one did before is no longer known.`;
  return { kind: "none", reason, mayBeElsewhere: true };
}
