/**
 * A review's records on the chain. Each is a message whose id derives from the pending id, so the ledger executes one
 * of those that gateways race to write. Its private payload names the people, and no other bank's gateway reads it.
 *
 * The decision ends the review. An approval or release that still needs another person is a step: a refused record,
 * which moves nothing. Steps are numbered, so whoever writes one has read all before it.
 */

import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { decisionRecord } from "../../protocol/codec/decision-record.ts";
import {
  creditTransfer,
  type PaymentRecord,
  readRecord,
  recordLength,
  writeRecord,
} from "../../protocol/codec/payment-message.ts";
import { privateLeaf } from "../../protocol/codec/private-payload.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { PendingPayment } from "../../protocol/proto/validator/v1/validator_pb.js";
import { decisionIdHash } from "../chain/decision-ids.ts";
import { fetchSettled } from "../chain/message-fetcher.ts";
import { readProgress, type SettledMessage } from "../chain/message-lookup.ts";
import { isAllRejected } from "../chain/message-outcome.ts";
import { reasonOf } from "../chain/receipt-reason-codes.ts";
import { refusedRecord, signMessage, zoneIndex } from "../chain/signed-message-builder.ts";
import { submitWithFailover } from "../chain/validator-client.ts";
import type { View } from "../history/views.ts";
import { type ClientInstitution, signingKeysOf, validatorsFor } from "../submission/attempt.ts";
import { type ReviewDecision, type ReviewStep, reviewDecision, reviewStep } from "./schema.ts";

/** How long a record may wait for its block, ms. */
const LIFETIME_MS = 30_000;
/** How long a request waits for that, ms. */
const WAIT_MS = 10_000;
/** Two steps suffice, unless their people lose their roles or several approve. */
export const MAX_STEPS = 16;

const decisionId = (id: string) => decisionIdHash(`review/${id}`);
const stepId = ({ id }: PendingPayment, number: number) => decisionIdHash(`review/${toHex(id)}/${number}`);

/** `gone`: no source keeps it, or another program wrote it. Undefined: none serves it now. */
async function readItem<Item>(view: View, message: SettledMessage, schema: z.ZodType<Item>) {
  const fetched = await fetchSettled(() => view, [message], AbortSignal.timeout(view.timeoutMs));
  const opened = fetched?.get(toHex(message.outcome.message));
  if (opened === undefined || opened === "delayed") return undefined;
  const item = opened === "erased" ? undefined : opened.items?.[0];
  return (item && schema.safeParse(tryParseJson(Buffer.from(item.content).toString())).data) ?? "gone";
}

/** Returns the applied decision on a pending id, hexadecimal; `forgotten` if it is not kept. */
export async function readDecision(view: View, id: string) {
  const found = await view.messages.find(view, decisionId(id), 0);
  if (found === undefined) return "unknown";
  if (found === "pruned") return "forgotten";
  // A decision that validators hold is about to be applied, so it must not read as none.
  if (typeof found === "string") return (await readProgress(view, decisionId(id))) === undefined ? "none" : "unknown";
  if (isAllRejected(found.outcome)) return "none";
  const decision = await readItem(view, found, reviewDecision);
  if (decision === undefined) return "unknown";
  return decision === "gone" ? "forgotten" : { ...decision, height: found.height };
}

export interface Steps {
  readonly steps: readonly ReviewStep[];
  /** The first number that is free; `MAX_STEPS` if none is. */
  readonly next: number;
}

/** Undefined while a source does not answer. A step that is no longer kept does not count, and can be taken again. */
export async function readSteps(view: View, payment: PendingPayment): Promise<Steps | undefined> {
  const steps: ReviewStep[] = [];
  for (let next = 0; next < MAX_STEPS; next++) {
    const found = await view.messages.find(view, stepId(payment, next), Number(payment.time));
    if (found === "none" || found === "forgotten") return { steps, next };
    const step = found === "pruned" ? "gone" : found && (await readItem(view, found, reviewStep));
    if (step === undefined) return undefined;
    if (step !== "gone") steps.push(step);
  }
  return { steps, next: MAX_STEPS };
}

/** A bank's view of its home, with its key. */
export interface Writer {
  readonly view: View;
  readonly client: ClientInstitution;
}

/** `written`: a block has this record, or another with its id. */
type Written = "written" | "unknown" | { readonly refusal: string };

export async function writeDecision(
  writer: Writer,
  payment: PendingPayment,
  decision: ReviewDecision,
): Promise<Written> {
  const verdict = decision.action === "reject" ? "reject" : "accept";
  const record = decisionRecord({ pendingId: payment.id, record: readRecord(payment.record, 0), verdict });
  const result = await write(writer, payment, decisionId(toHex(payment.id)), record, decision);
  if (typeof result === "string" || "refusal" in result) return result;
  return isAllRejected(result.outcome) ? { refusal: reasonOf(result.outcome.reasons[0]!).message } : "written";
}

export async function writeStep(
  writer: Writer,
  payment: PendingPayment,
  number: number,
  step: ReviewStep,
): Promise<Written> {
  const record = refusedRecord({}, "notice", dateAt(Math.max(Date.now(), writer.view.recent.time)));
  const result = await write(writer, payment, stepId(payment, number), record, step);
  return typeof result === "string" || "refusal" in result ? result : "written";
}

/** Resolves with the message that has used up the id, or with why validators refuse this one. */
async function write(
  writer: Writer,
  payment: PendingPayment,
  idHash: Uint8Array,
  record: Omit<PaymentRecord, "commitment">,
  content: ReviewStep,
): Promise<SettledMessage | Exclude<Written, "written">> {
  const { view, client } = writer;
  const signed = await sign(writer, idHash, record, content);
  if (signed === undefined) return "unknown";
  const signal = AbortSignal.timeout(WAIT_MS);
  // A retry has another hash, and so gets past a validator that loses messages.
  const options = { timeoutMs: view.timeoutMs, first: signed.hash[0]!, signal };
  const answer = await submitWithFailover(validatorsFor(view, client), signed.message, signed.privatePayload, options);
  if (answer.kind === "refused" && answer.code !== "DU01") return { refusal: answer.reason };
  for (; !signal.aborted; await delay(50)) {
    const found = await view.messages.find(view, idHash, Number(payment.time));
    if (typeof found === "object") return found;
  }
  return "unknown";
}

/** Uses the bank's own key, since the ledger takes no release from a delegate. */
function sign(
  { view: { directory, institution }, client }: Writer,
  idHash: Uint8Array,
  record: Omit<PaymentRecord, "commitment">,
  content: ReviewStep,
) {
  const item = { salt: randomBytes(16), content: Buffer.from(JSON.stringify(content)) };
  const leaves = privateLeaf(item, sha256);
  const records = Buffer.alloc(recordLength);
  writeRecord(records, 0, { ...record, commitment: leaves });
  const expiry = Date.now() + Math.min(LIFETIME_MS, directory.maxLifetime);
  const zone = zoneIndex({ zone: client.zone, directory });
  const chainId = directory.chainDigest;
  const fields = { kind: creditTransfer, atomic: false, messageIdHash: idHash, institution, zone, chainId, expiry };
  const [own] = signingKeysOf({ client, directory, institution });
  return (
    own &&
    signMessage({ idHash, count: 1, fingerprint: "", expiry, fields, records, leaves, items: [item] }, own.signer)
  );
}
