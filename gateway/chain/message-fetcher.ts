/** Fetches settled messages for a feed, and retries while neither validators nor archives serve them. */

import { isFailing } from "../../client/failover.ts";
import { powerOf } from "../../client/trust.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { toHex, viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { creditorOf, debtorOf, readRecord, recordLength } from "../../protocol/codec/payment-message.ts";
import { maxPrivateQueries } from "../../protocol/codec/private-payload.ts";
import { isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import type { MessageOutcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import { expandExcerpt, fetchExcerpts } from "./excerpts.ts";
import { type LookupScope, payloadSources } from "./message-lookup.ts";
import { HELD, receiptAt, recordCount } from "./message-outcome.ts";
import type { Directory } from "./participant-directory.ts";
import { fetchMessages, type MessageWithPayload } from "./private-payload-fetcher.ts";

/** The delay between rounds over all validators grows to this multiple of the first. */
const MAX_BACKOFF_FACTOR = 20;
/** While some validators do not answer, the others must deny a message in this many consecutive rounds. */
const DENIED_ROUNDS = 4;

/** "delayed": only a residency zone that does not answer may have the message. "erased": no source has it any more. */
export type FetchedMessage = MessageWithPayload | "delayed" | "erased";

/** Maximum payments of a group, unless one message has more. */
export const MAX_GROUP_PAYMENTS = 4_000;
/** A group whose payloads are late delays all its senders for a moment. */
const MAX_GROUP_SENDERS = 64;

/**
 * Splits consecutive messages into the groups that are fetched at once: many small messages, or few large ones.
 * `origin`: the height of a message's block.
 */
export function groupMessages<Item extends { readonly outcome: MessageOutcome; readonly origin: number }>(
  items: readonly Item[],
  maxPayments = MAX_GROUP_PAYMENTS,
  maxBlocks = Number.POSITIVE_INFINITY,
) {
  const groups: { readonly group: Item[]; readonly senders: Set<number>; payments: number }[] = [];
  let blocks = 0;
  for (const item of items) {
    const payments = recordCount(item.outcome);
    const last = groups.at(-1);
    if (item.origin !== last?.group.at(-1)?.origin) blocks += 1;
    const hasRoom = last && last.group.length < maxPrivateQueries && last.senders.size < MAX_GROUP_SENDERS;
    if (!hasRoom || last.payments + payments > maxPayments || blocks > maxBlocks) {
      groups.push({ group: [], senders: new Set(), payments: 0 });
      blocks = 1;
    }
    const open = groups.at(-1)!;
    open.group.push(item);
    open.senders.add(item.outcome.institution);
    open.payments += payments;
  }
  return groups;
}

/**
 * Returns a group of messages by their names, hexadecimal; undefined if they exceed `maxBytes`. Some are
 * missing only if the signal aborts or `isWanted` returns false. `isRecipient`: only the payments to
 * the scope's institution are needed. `patienceMs`: how long a validator is waited for at most.
 * `awaitsZone`: retries instead of returning "delayed". `oldBelow`: the messages of lower heights are first sought in
 * the archive's list of the scope's institution, which must be their sender unless `isRecipient`.
 */
export async function fetchSettled(
  scopeOf: () => LookupScope,
  wanted: readonly { readonly outcome: MessageOutcome; readonly height: number | bigint }[],
  signal: AbortSignal,
  {
    isRecipient = false,
    awaitsZone = false,
    maxBytes = 0,
    oldBelow = 0,
    retryMs = 250,
    patienceMs = Number.POSITIVE_INFINITY,
    isWanted = (): boolean => true,
  } = {},
): Promise<ReadonlyMap<string, FetchedMessage> | undefined> {
  let missing = wanted.map(({ outcome, height }) => ({
    outcome,
    height,
    message: outcome.message,
    name: toHex(outcome.message),
  }));
  const old = missing.filter(({ height }) => height < oldBelow);
  const found = old.length > 0 ? await fetchListed(scopeOf(), old, maxBytes) : new Map<string, FetchedMessage>();
  if (!found) return undefined;
  if (found.size > 0) missing = missing.filter(({ name }) => !found.has(name));
  let denied = 0;
  let gone = 0;
  for (let round = 0; missing.length > 0; round++) {
    if (round > 0) await sleep(Math.min(round, MAX_BACKOFF_FACTOR) * retryMs, signal);
    if (signal.aborted || !isWanted()) break;
    const scope = scopeOf();
    const options = { recipient: isRecipient ? scope : undefined, maxBytes };
    const { opened, absentAt, behindAt, isTooLarge } = await fetchMessages(
      payloadSources(scope),
      missing,
      Math.min(scope.timeoutMs, patienceMs),
      options,
    );
    if (isTooLarge) return undefined;
    // The directory is polled, so it may lack an account that was just opened. Its payments would not be delivered.
    if (
      isRecipient &&
      missing.some(({ outcome, name }) => hasUnknownAccount(scope.directory, outcome, opened.get(name)))
    )
      continue;
    for (const [name, message] of opened) found.set(name, message);
    missing = missing.filter(({ name }) => !opened.has(name));
    if (missing.length === 0) break;
    const holders = possibleHolders(scope.directory, absentAt);
    const archives = scope.archives?.filter(({ seat }) => !absentAt.has(seat)) ?? [];
    // An archive that is unreachable or damaged denies nothing. One that is behind may be waiting for this very message.
    const mayBeArchived = holders === "none" && archives.some(({ seat }) => !behindAt.has(seat));
    denied = holders === "any" || mayBeArchived ? 0 : denied + 1;
    gone = holders === "none" && archives.length === 0 ? gone + 1 : 0;
    const isErased = gone >= (scope.directory.powers.keys().every((seat) => absentAt.has(seat)) ? 1 : DENIED_ROUNDS);
    if (!isErased && (awaitsZone || denied < DENIED_ROUNDS)) continue;
    for (const { name } of missing) found.set(name, isErased ? "erased" : "delayed");
    break;
  }
  return found;
}

/** Returns those of the messages that the bank's list has; undefined if they exceed `maxBytes`. */
async function fetchListed(scope: LookupScope, wanted: Parameters<typeof fetchExcerpts>[1], maxBytes: number) {
  const { accounts } = scope.directory;
  // Validators may still have the messages, so an archive that hangs is not waited for again and again.
  const archives = scope.archives?.filter((archive) => !isFailing(archive)) ?? [];
  const listed = await fetchExcerpts({ ...scope, archives }, wanted, maxBytes);
  if (!listed) return undefined;
  const found = new Map<string, FetchedMessage>();
  for (const [name, one] of listed) {
    if (one === "erased") found.set(name, one);
    // A payment to an account that the polled directory still lacks is left to the rounds that wait for it.
    else if (one.excerpt.sender === scope.institution || hasOnlyAccountsOf(accounts, one.excerpt.records))
      found.set(name, expandExcerpt(one));
  }
  return found;
}

function hasOnlyAccountsOf(accounts: Directory["accounts"], records: Uint8Array): boolean {
  const view = viewOf(records);
  for (let at = 0; at < records.length; at += recordLength)
    if (!accounts.has(debtorOf(view, at)) || !accounts.has(creditorOf(view, at))) return false;
  return true;
}

function hasUnknownAccount({ accounts }: Directory, outcome: MessageOutcome, opened?: MessageWithPayload): boolean {
  for (let at = 0; opened && at < opened.message.header.count; at++) {
    const { debtor, creditor } = readRecord(opened.message.records, at);
    const code = receiptAt(outcome, at);
    if ((isReceived(code) || code === HELD) && !(accounts.has(debtor) && accounts.has(creditor))) return true;
  }
  return false;
}

/**
 * Returns who may still have a message if these seats deny it. Members with more than the faulty power hold
 * each message, and members with more than a third of a residency zone's power hold those of the zone. The gateway does
 * not know a message's zone, so it may be any.
 */
function possibleHolders(directory: Directory, absentAt: ReadonlySet<string>): "any" | "zone" | "none" {
  const { powers, zones, zonesOf, faultPower } = directory;
  const others = (seats: readonly string[]) =>
    powerOf(
      directory,
      seats.filter((seat) => !absentAt.has(seat)),
    );
  const all = [...powers.keys()];
  if (others(all) > faultPower) return "any";
  const isDenied = zones.every((zone) => {
    const members = all.filter((seat) => zonesOf.get(seat)?.includes(zone));
    return others(members) === 0 || others(members) * 3 < powerOf(directory, members);
  });
  return isDenied ? "none" : "zone";
}
