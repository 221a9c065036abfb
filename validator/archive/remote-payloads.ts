/**
 * Fetches the private payloads of this site's own banks from other sites' validators: those that only validators of
 * another residency zone hold, such as New York's deliveries from the EU, and those that the own validators missed.
 */

import { setMaxListeners } from "node:events";
import { type Client, Code, ConnectError } from "@connectrpc/connect";
import { matchesAt, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { hashEntry } from "../../protocol/codec/payment-bundle.ts";
import {
  commitmentLength,
  creditBundle,
  entryLength,
  messageHash,
  readRecord,
  recordOffset,
} from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, privateLeaf } from "../../protocol/codec/private-payload.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { isPending, isReceived } from "../../protocol/ledger/payments/receipt-codes.ts";
import type { RangeBlock } from "../../protocol/ledger/proofs/block-range-codec.ts";
import type { ProvenDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import type { SettlementService } from "../../protocol/proto/validator/v1/validator_pb.js";
import { mapConcurrently } from "../checkpoint/object-store.ts";
import { withheld } from "../rpc/access/payload-redaction.ts";
import type { DecidedPayment } from "./block-contents.ts";
import { dataOwner, type PrivateWriter } from "./personal-data.ts";

export interface RemoteSource {
  readonly name: string;
  readonly zones: readonly string[];
  readonly settlement: Pick<Client<typeof SettlementService>, "getPrivate">;
}

export interface OtherSites {
  readonly sources: Iterable<RemoteSource>;
  /** BICs of this site's institutions. */
  readonly institutions: readonly string[];
}

/** The decided payments of one message in one block. */
export interface MessageUse {
  readonly block: RangeBlock;
  readonly zone: string;
  readonly payments: readonly DecidedPayment[];
}

const timeoutMs = 30_000;
const maxMessagesPerCall = 100;
/**
 * Age of a block after which it is archived without what other sites withhold. Validators keep unarchived blocks for
 * about a day before they refuse payments, so waiting for ever would let one site stop all that it pays.
 */
const maxWaitMs = 4 * 3_600_000;
/** Overdue blocks get one more attempt, which takes less time than the chain needed for them. */
const lastAttemptMs = (spanMs: number) => Math.min(timeoutMs, Math.max(2_000, Math.ceil(spanMs / 4)));

const nameOf = (signed: Uint8Array) => (signed.length === entryLength ? hashEntry(signed) : messageHash(signed));

/** Splits a message as validators serve it: whole, or entry by entry if it is a bundle. */
function servedParts(use: MessageUse) {
  const { header, bytes, records } = use.payments[0]!.message.signed;
  if (header.kind !== creditBundle) return [{ ...use, signed: bytes }];
  return use.payments.map((payment) => {
    return {
      ...use,
      payments: [payment],
      signed: records.subarray(payment.offset * entryLength).subarray(0, entryLength),
    };
  });
}

/**
 * Stores the own banks' items. Returns the number of their messages that are still missing, and the failed calls that
 * are worth waiting for. `spanMs`: the block time that the range covers.
 */
export async function fetchFromOtherSites(
  { sources, institutions }: OtherSites,
  uses: readonly MessageUse[],
  directory: ProvenDirectory,
  writer: Pick<PrivateWriter, "add">,
  spanMs: number,
): Promise<{ readonly missing: number; readonly failures: readonly string[] }> {
  const isOwnBank = (index = -1) => institutions.includes(directory.institutions[index]?.bic ?? "");
  const isOwn = ({ sender, code, record }: DecidedPayment) =>
    isOwnBank(sender) ||
    ((isReceived(code) || isPending(code)) && isOwnBank(directory.owners[readRecord(record, 0).creditor]));
  const wanted = new Set(uses.flatMap(servedParts).filter(({ payments }) => payments.some(isOwn)));
  let writing: Promise<void> = Promise.resolve();
  const waitMs = maxWaitMs - wanted.values().reduce((age, { block }) => Math.max(age, Date.now() - block.time), 0);
  const complete = new AbortController();
  const { signal } = complete;
  setMaxListeners(0, signal);
  using _ = setTimeout(() => complete.abort(), Math.max(waitMs, lastAttemptMs(spanMs)));

  /** Returns false if the payload does not match the payments' commitments. */
  async function store(part: Part, content: Uint8Array): Promise<boolean> {
    const { block, payments } = part;
    const items = decodePrivatePayload(content);
    if (items.kind === "refused" || items.value.length !== payments.length) return false;
    const isForged = (payment: DecidedPayment, at: number) =>
      isOwn(payment) &&
      !matchesAt(payment.record, recordOffset.commitment, privateLeaf(items.value[at]!, sha256), commitmentLength);
    if (payments.some(isForged)) return false;
    if (!wanted.delete(part)) return true;
    if (wanted.size === 0) complete.abort();
    // The writer takes one item at a time.
    writing = writing.then(async () => {
      for (const [at, payment] of payments.entries()) {
        const owner = dataOwner(block.time, payment.sender, directory);
        await writer.add(owner, block.height, payment.position, isOwn(payment) ? items.value[at]! : withheld);
      }
    });
    return writing.then(() => true);
  }

  const failed = new Map<RemoteSource, string>();
  const heldBy = ({ zones }: RemoteSource) => [...wanted].filter(({ zone }) => zone === "" || zones.includes(zone));
  const ask = (source: RemoteSource) =>
    mapConcurrently([...Map.groupBy(heldBy(source), ({ block }) => block.height)], async ([height, parts]) => {
      if (failed.has(source)) return;
      await fetchBlock(source, height, parts, store, signal).catch((error: unknown) => {
        if (!(error instanceof ConnectError)) throw error;
        failed.set(source, `${source.name}: ${error.rawMessage}`);
      });
    });
  if (waitMs <= 0) {
    // All at once, so that seats that hang cannot use up the time of one that answers.
    await mapConcurrently([...sources], ask);
    return { missing: wanted.size, failures: [] };
  }
  for (const source of sources) await ask(source);
  return {
    missing: wanted.size,
    failures: [...failed].flatMap(([source, why]) => (heldBy(source).length > 0 ? why : [])),
  };
}

type Part = ReturnType<typeof servedParts>[number];

async function fetchBlock(
  { settlement }: RemoteSource,
  height: number,
  parts: readonly Part[],
  store: (part: Part, content: Uint8Array) => Promise<boolean>,
  signal: AbortSignal,
): Promise<void> {
  const left = new Map(parts.map((part) => [toHex(nameOf(part.signed)), part]));
  while (left.size > 0) {
    const asked = left.keys().take(maxMessagesPerCall).toArray();
    const request = { height: BigInt(height), messages: asked.map((name) => Buffer.from(name, "hex")) };
    const answer = await settlement.getPrivate(request, { timeoutMs, signal }).catch((error: unknown) => {
      const failure = ConnectError.from(error);
      if (failure.code !== Code.NotFound && failure.code !== Code.FailedPrecondition) throw failure;
    });
    const before = left.size;
    for (const [at, signed] of answer?.signed.slice(0, asked.length).entries() ?? []) {
      const name = toHex(nameOf(signed));
      if (left.has(name) && (await store(left.get(name)!, answer?.contents[at] ?? new Uint8Array()))) left.delete(name);
    }
    if (left.size === before) for (const name of asked) left.delete(name);
  }
}
