/**
 * A compliance desk's decisions. Each is a message whose id derives from the pending id, so the ledger applies one.
 * Its private payload names the officer: that record is as durable as the payment's, and every gateway reads it.
 */

import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { tryParseJson } from "../../lib/json.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { decisionRecord } from "../../protocol/codec/decision-record.ts";
import { creditTransfer, readRecord, recordLength, writeRecord } from "../../protocol/codec/payment-message.ts";
import { privateLeaf } from "../../protocol/codec/private-payload.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { PendingPayment } from "../../protocol/proto/validator/v1/validator_pb.js";
import { decisionIdHash } from "../chain/decision-ids.ts";
import { findMessages, type LookupScope, payloadSources, readProgress } from "../chain/message-lookup.ts";
import { isAllRejected } from "../chain/message-outcome.ts";
import { fetchMessage } from "../chain/private-payload-fetcher.ts";
import { reasonOf } from "../chain/receipt-reason-codes.ts";
import { signMessage, zoneIndex } from "../chain/signed-message-builder.ts";
import { submitWithFailover } from "../chain/validator-client.ts";
import type { View } from "../history/views.ts";
import { type ClientInstitution, signingKeysOf, validatorsFor } from "./attempt.ts";
import { type ReviewDecision, reviewDecision } from "./review-decision-schema.ts";

/** How long a decision may wait for its block, ms. */
const LIFETIME_MS = 30_000;
/** How long a request waits for that, ms. */
const WAIT_MS = 10_000;

const reviewIdHash = (id: string) => decisionIdHash(`review/${id}`);

/** Returns the applied decision on a pending id, hexadecimal; `forgotten` if its block is not kept. */
export async function readReviewDecision(view: View, id: string) {
  const found = await view.messages.find(view, reviewIdHash(id), 0);
  if (found === undefined) return "unknown";
  if (found === "pruned") return "forgotten";
  // A decision that validators hold is about to be applied, so it must not read as none.
  if (typeof found === "string") return (await readProgress(view, reviewIdHash(id))) === undefined ? "none" : "unknown";
  if (isAllRejected(found.outcome)) return "none";
  const item = (await fetchMessage(payloadSources(view), found.outcome, BigInt(found.height), view.timeoutMs))
    ?.items?.[0];
  const decision = item && reviewDecision.safeParse(tryParseJson(Buffer.from(item.content).toString())).data;
  return decision ? { ...decision, height: found.height } : "unknown";
}

/** Resolves with `decided` once a block has applied this decision or another one, or with why the ledger refuses it. */
export async function submitReviewDecision(
  scope: LookupScope,
  client: ClientInstitution,
  payment: PendingPayment,
  decision: ReviewDecision,
): Promise<"decided" | "unknown" | { readonly refusal: string }> {
  const signed = await signDecision(scope, client, payment, decision);
  if (signed === undefined) return "unknown";
  const validators = validatorsFor(scope, client);
  const signal = AbortSignal.timeout(WAIT_MS);
  // A retry has another hash, and so gets past a validator that loses messages.
  const options = { timeoutMs: scope.timeoutMs, first: signed.hash[0]!, signal };
  const answer = await submitWithFailover(validators, signed.message, signed.privatePayload, options);
  if (answer.kind === "refused" && answer.code !== "DU01") return { refusal: answer.reason };
  for (; !signal.aborted; await delay(50)) {
    const [found] = await findMessages(scope, [reviewIdHash(toHex(payment.id))], 0);
    const outcome = found?.kind === "settled" && found.outcome;
    if (outcome) return isAllRejected(outcome) ? { refusal: reasonOf(outcome.reasons[0]!).message } : "decided";
  }
  return "unknown";
}

function signDecision(
  { directory, institution }: LookupScope,
  client: ClientInstitution,
  payment: PendingPayment,
  decision: ReviewDecision,
) {
  const item = { salt: randomBytes(16), content: Buffer.from(JSON.stringify(decision)) };
  const idHash = reviewIdHash(toHex(payment.id));
  const leaves = privateLeaf(item, sha256);
  const records = Buffer.alloc(recordLength);
  const verdict = decision.action === "release" ? "accept" : "reject";
  const record = decisionRecord({ pendingId: payment.id, record: readRecord(payment.record, 0), verdict });
  writeRecord(records, 0, { ...record, commitment: leaves });
  const expiry = Date.parse(decision.time) + Math.min(LIFETIME_MS, directory.maxLifetime);
  const zone = zoneIndex({ zone: client.zone, directory });
  const chainId = directory.chainDigest;
  const fields = { kind: creditTransfer, atomic: false, messageIdHash: idHash, institution, zone, chainId, expiry };
  const [own] = signingKeysOf({ client, directory, institution });
  return (
    own &&
    signMessage({ idHash, count: 1, fingerprint: "", expiry, fields, records, leaves, items: [item] }, own.signer)
  );
}
