/**
 * Fetches the private payloads of this site's own banks from other sites' validators: those that only validators of
 * another residency zone hold, such as New York's deliveries from the EU, and those that the own validators missed.
 */

import { setMaxListeners } from "node:events";
import { type Client, Code, ConnectError } from "@connectrpc/connect";
import { anySignal } from "../../lib/async/any-signal.ts";
import { matchesAt, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { hashEntry } from "../../protocol/codec/payment-bundle.ts";
import {
  commitmentLength,
  creditBundle,
  entryLength,
  messageHash,
  recordOffset,
} from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, maxPrivateQueries, privateLeaf } from "../../protocol/codec/private-payload.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { RangeBlock } from "../../protocol/ledger/proofs/block-range-codec.ts";
import type { ProvenDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import { isPending, isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import type { SettlementService } from "../../protocol/proto/validator/v1/validator_pb.js";
import { withheld } from "../../validator/rpc/access/payload-redaction.ts";
import { mapConcurrently } from "../stores/object-store.ts";
import { type DecidedPayment, recordOf } from "./block-contents.ts";
import { ownedItems, type PrivateWriter } from "./personal-data.ts";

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

/** Limits the time that other sites can take. What they withhold is listed as missing, and asked for again later. */
export interface Attempt {
  /** For asking the seats one by one, and again for asking all at once. */
  readonly patienceMs: number;
  /** The reason for each seat that has failed, by name. These are not asked again. */
  readonly failed: Map<string, string>;
}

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

function isPaymentOf(institutions: readonly string[], directory: ProvenDirectory) {
  const isOwnBank = (index = -1) => institutions.includes(directory.institutions[index]?.bic ?? "");
  return ({ sender, code, creditor }: DecidedPayment) =>
    isOwnBank(sender) || ((isReceived(code) || isPending(code)) && isOwnBank(directory.owners[creditor]));
}

/** Stores the own banks' items. Returns their messages that are still missing. */
export async function fetchFromOtherSites(
  { sources, institutions }: OtherSites,
  uses: readonly MessageUse[],
  directory: ProvenDirectory,
  writer: PrivateWriter,
  { patienceMs, failed }: Attempt,
): Promise<readonly MessageUse[]> {
  const isOwn = isPaymentOf(institutions, directory);
  const wanted = new Set(uses.flatMap(servedParts).filter(({ payments }) => payments.some(isOwn)));
  let writing: Promise<void> = Promise.resolve();
  const complete = new AbortController();

  /** Returns false if the payload does not match the payments' commitments. */
  async function store(part: Part, content: Uint8Array): Promise<boolean> {
    const { block, payments } = part;
    const items = decodePrivatePayload(content);
    if (items.kind === "refused" || items.value.length !== payments.length) return false;
    const isForged = (payment: DecidedPayment, at: number) =>
      isOwn(payment) &&
      !matchesAt(recordOf(payment), recordOffset.commitment, privateLeaf(items.value[at]!, sha256), commitmentLength);
    if (payments.some(isForged)) return false;
    if (!wanted.delete(part)) return true;
    if (wanted.size === 0) complete.abort();
    const owned = ownedItems(block, payments, directory, (payment, at) =>
      isOwn(payment) ? items.value[at]! : withheld,
    );
    // The writer takes one call at a time.
    writing = writing.then(() => writer.add(owned));
    return writing.then(() => true);
  }

  /** Returns why the source failed, if it did. */
  async function ask(source: RemoteSource, signal: AbortSignal): Promise<string | undefined> {
    if (failed.has(source.name) || signal.aborted) return undefined;
    const held = [...wanted].filter(({ zone }) => zone === "" || source.zones.includes(zone));
    const blocks = [...Map.groupBy(held, ({ block }) => block.height)];
    try {
      await mapConcurrently(blocks, ([height, parts]) => fetchBlock(source, height, parts, store, signal));
      return undefined;
    } catch (error) {
      if (!(error instanceof ConnectError)) throw error;
      return error.rawMessage;
    }
  }

  const unanswered: RemoteSource[] = [];
  await withDeadline(patienceMs, complete.signal, async (signal) => {
    for (const source of sources)
      if ((await ask(source, signal)) !== undefined || signal.aborted) unanswered.push(source);
  });
  // All at once, so that seats that hang cannot use up the time of one that answers.
  await withDeadline(patienceMs, complete.signal, (signal) =>
    mapConcurrently(unanswered, async (source) => {
      const reason = await ask(source, signal);
      if (reason !== undefined && wanted.size > 0) failed.set(source.name, reason);
    }),
  );
  await writing;
  return [...wanted];
}

async function withDeadline(ms: number, early: AbortSignal, work: (signal: AbortSignal) => Promise<unknown>) {
  const late = new AbortController();
  using _ = setTimeout(() => late.abort("it did not answer in time"), ms);
  const signal = anySignal(early, late.signal);
  setMaxListeners(0, signal);
  await work(signal);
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
    const asked = left.keys().take(maxPrivateQueries).toArray();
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
