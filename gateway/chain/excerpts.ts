/** Fetches messages from a bank's list in the archive, with only the bank's own records and private payloads. */

import { Code, ConnectError } from "@connectrpc/connect";
import { markUnresponsive } from "../../client/failover.ts";
import { matchesAt, toHex, viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { commitmentLength, recordLength, recordOffset } from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, type PrivateItem, privateLeaf } from "../../protocol/codec/private-payload.ts";
import { accountMask } from "../../protocol/codec/record-types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { type Excerpt, Excerpt_Payload } from "../../protocol/proto/validator/v1/validator_pb.js";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { LookupScope } from "./message-lookup.ts";
import type { MessageWithPayload } from "./private-payload-fetcher.ts";
import type { Archive } from "./validator-client.ts";

interface Wanted {
  readonly message: Uint8Array;
  readonly height: number | bigint;
}

export interface OpenedExcerpt {
  readonly excerpt: Excerpt;
  /** By the number of their record in the message; undefined if it has no private payload. */
  readonly items: ReadonlyMap<number, PrivateItem> | undefined;
}

/**
 * Returns those of up to `maxPrivateQueries` messages that the archives have for the scope's bank, by name in
 * hexadecimal; undefined if they exceed `maxBytes`, unless that is 0. A message is left out if no archive serves it
 * with its payload. Only the main archive is believed: a zone's payloads must match the records that it has given.
 */
export async function fetchExcerpts(
  scope: LookupScope,
  wanted: readonly Wanted[],
  maxBytes: number,
): Promise<Map<string, OpenedExcerpt | "erased"> | undefined> {
  const { main = [], zones = [] } = Object.groupBy(scope.archives ?? [], ({ zone }) => (zone ? "zones" : "main"));
  const found = new Map<string, OpenedExcerpt | "erased">();
  const listed = main[0] && wanted.length > 0 ? await askArchive(scope, main[0], wanted, maxBytes) : [];
  if (!listed) return undefined;
  let absent: (Wanted & { readonly excerpt: Excerpt })[] = [];
  for (const [at, excerpt] of listed.entries()) {
    const name = toHex(wanted[at]!.message);
    if (excerpt.payload === Excerpt_Payload.ERASED) found.set(name, "erased");
    else if (excerpt.payload === Excerpt_Payload.NONE) found.set(name, { excerpt, items: undefined });
    else if (excerpt.payload !== Excerpt_Payload.UNKNOWN) absent.push({ ...wanted[at]!, excerpt });
  }
  function* keepMatching(sources: readonly Excerpt[]) {
    const left: typeof absent = [];
    for (const [at, one] of absent.entries()) {
      const items = sources[at] && (yield* matchingItems(one.excerpt, sources[at].content));
      if (items) found.set(toHex(one.message), { excerpt: one.excerpt, items });
      else left.push(one);
    }
    absent = left;
  }
  await runCooperatively(keepMatching(absent.map(({ excerpt }) => excerpt)));
  for (const archive of zones) {
    if (absent.length === 0) break;
    const theirs = await askArchive(scope, archive, absent, maxBytes);
    if (!theirs) return undefined;
    await runCooperatively(keepMatching(theirs));
  }
  return found;
}

/** Returns an excerpt for each of the first messages: for fewer than all if the archive fails. */
async function askArchive(
  { institution, timeoutMs }: LookupScope,
  archive: Archive,
  wanted: readonly Wanted[],
  maxBytes: number,
): Promise<Excerpt[] | undefined> {
  const all: Excerpt[] = [];
  let bytes = 0;
  try {
    while (all.length < wanted.length) {
      const rest = wanted.slice(all.length);
      const names = { messages: rest.map(({ message }) => message), heights: rest.map(({ height }) => BigInt(height)) };
      const { excerpts } = await archive.client.readExcerpts({ institution, ...names, maxBytes }, { timeoutMs });
      if (excerpts.length === 0) break;
      for (const { records, content } of excerpts) bytes += records.length + content.length;
      if (maxBytes > 0 && bytes > maxBytes) return undefined;
      all.push(...excerpts.slice(0, rest.length));
    }
  } catch (error) {
    const { code } = ConnectError.from(error);
    if (code === Code.OutOfRange && maxBytes > 0) return undefined;
    if (code === Code.DeadlineExceeded) markUnresponsive(archive);
  }
  return all;
}

/** Returns the items of a payload if each is the one that its record commits to. */
function* matchingItems({ indexes, records }: Excerpt, content: Uint8Array) {
  const decoded = decodePrivatePayload(content);
  if (decoded.kind === "refused" || decoded.value.length !== indexes.length) return undefined;
  for (const [at, item] of decoded.value.entries()) {
    const start = at * recordLength + recordOffset.commitment;
    if (!matchesAt(records, start, privateLeaf(item, sha256), commitmentLength)) return undefined;
    yield;
  }
  return new Map(indexes.map((index, at) => [index, decoded.value[at]!]));
}

const noItem: PrivateItem = { salt: new Uint8Array(16), content: new Uint8Array(0) };

/** Returns the whole message. The records of other banks are blank, and credit an account that cannot exist. */
export function expandExcerpt({ excerpt, items }: OpenedExcerpt): MessageWithPayload {
  const { sender: institution, messageIdHash, expiry, count, indexes } = excerpt;
  const records = indexes.length === count ? excerpt.records : new Uint8Array(count * recordLength);
  if (records !== excerpt.records) {
    const view = viewOf(records);
    for (let at = recordOffset.creditor; at < records.length; at += recordLength) view.setUint32(at, accountMask, true);
    for (const [at, index] of indexes.entries())
      records.set(excerpt.records.subarray(at * recordLength, (at + 1) * recordLength), index * recordLength);
  }
  return {
    message: { header: { institution, messageIdHash, expiry: Number(expiry), count }, records },
    items: items && Array.from({ length: count }, (_, index) => items.get(index) ?? noItem),
  };
}
