/**
 * Records that a bank puts on the chain without a document, such as a review's decision. Each is a message of its own
 * with a derived id, so the ledger executes one of those that gateways race to write. Its private payload is a note in
 * JSON, which can name people: no other bank's gateway reads it.
 */

import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { creditTransfer, type PaymentRecord, recordLength, writeRecord } from "../../protocol/codec/payment-message.ts";
import { privateLeaf } from "../../protocol/codec/private-payload.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { fetchSettled } from "../chain/message-fetcher.ts";
import type { SettledMessage } from "../chain/message-lookup.ts";
import { signMessage, zoneIndex } from "../chain/signed-message-builder.ts";
import { submitWithFailover } from "../chain/validator-client.ts";
import type { View } from "../history/views.ts";
import { type ClientInstitution, signingKeysOf, validatorsFor } from "./attempt.ts";

/** How long a record may wait for its block, ms. */
const LIFETIME_MS = 30_000;
/** How long a request waits for that, ms. */
const WAIT_MS = 10_000;

/** A bank's view of its home, with its key. */
export interface Writer {
  readonly view: View;
  readonly client: ClientInstitution;
}

export interface OwnRecord {
  /** From `decisionIdHash`, so that feeds and searches pass over the message. */
  readonly idHash: Uint8Array;
  /** The earliest time at which that id may have been used, ms since the Unix epoch. */
  readonly since: number;
  readonly record: Omit<PaymentRecord, "commitment">;
  readonly note: object;
}

/** Resolves with the message that has used up the id, which may be another gateway's, or with why validators refuse it. */
export async function writeOwnRecord(
  writer: Writer,
  own: OwnRecord,
): Promise<SettledMessage | "unknown" | { readonly refusal: string }> {
  const { view, client } = writer;
  const signed = await sign(writer, own);
  if (signed === undefined) return "unknown";
  const signal = AbortSignal.timeout(WAIT_MS);
  // A retry has another hash, and so gets past a validator that loses messages.
  const options = { timeoutMs: view.timeoutMs, first: signed.hash[0]!, signal };
  const answer = await submitWithFailover(validatorsFor(view, client), signed.message, signed.privatePayload, options);
  if (answer.kind === "refused" && answer.code !== "DU01") return { refusal: answer.reason };
  for (; !signal.aborted; await delay(50)) {
    const found = await view.messages.find(view, own.idHash, own.since);
    if (typeof found === "object") return found;
  }
  return "unknown";
}

/** Returns a record's note. `gone`: no source keeps it, or another program wrote it. Undefined: none serves it now. */
export async function readNote<Note>(view: View, message: SettledMessage, schema: z.ZodType<Note>) {
  const fetched = await fetchSettled(() => view, [message], AbortSignal.timeout(view.timeoutMs));
  const opened = fetched?.get(toHex(message.outcome.message));
  if (opened === undefined || opened === "delayed") return undefined;
  const item = opened === "erased" ? undefined : opened.items?.[0];
  return (item && schema.safeParse(tryParseJson(Buffer.from(item.content).toString())).data) ?? "gone";
}

/** Uses the bank's own key, since the ledger takes no such record from a delegate. */
function sign({ view: { directory, institution }, client }: Writer, { idHash, record, note }: OwnRecord) {
  const item = { salt: randomBytes(16), content: Buffer.from(JSON.stringify(note)) };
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
