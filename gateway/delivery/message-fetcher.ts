/** Fetches settled messages for a feed, and retries while neither validators nor archives serve them. */

import { powerOf } from "../../client/trust.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { isReceived } from "../../protocol/ledger/payments/receipt-codes.ts";
import type { MessageOutcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import { type LookupScope, payloadSources } from "../chain/message-lookup.ts";
import { HELD, receiptAt, recordCount } from "../chain/message-outcome.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { fetchMessages, MAX_FETCH_MESSAGES, type MessageWithPayload } from "../chain/private-payload-fetcher.ts";

/** The delay between rounds over all validators grows to this multiple of the first. */
const MAX_BACKOFF_FACTOR = 20;
/** While some validators do not answer, the others must deny a message in this many consecutive rounds. */
const DENIED_ROUNDS = 4;
/** Maximum payments of a group, unless one message has more. */
const MAX_GROUP_PAYMENTS = 4_000;

/** "delayed": only a residency zone that does not answer may have the message. "erased": no source has it any more. */
export type FetchedMessage = MessageWithPayload | "delayed" | "erased";

/** Splits messages into the groups that are fetched at once: many small messages, or few large ones. */
export function groupMessages<Item extends { readonly outcome: MessageOutcome }>(items: readonly Item[]) {
  const groups: { readonly group: Item[]; payments: number }[] = [];
  for (const item of items) {
    const last = groups.at(-1);
    const payments = recordCount(item.outcome);
    if (last && last.group.length < MAX_FETCH_MESSAGES && last.payments + payments <= MAX_GROUP_PAYMENTS) {
      last.group.push(item);
      last.payments += payments;
    } else groups.push({ group: [item], payments });
  }
  return groups;
}

/**
 * Returns a group of one block's messages by their names, hexadecimal; undefined if they exceed `maxBytes`. Some are
 * missing only if the signal aborts or `isWanted` returns false. `isRecipient`: only the payments to
 * the scope's institution are needed. `patienceMs`: how long a validator is waited for at most.
 * `awaitsZone`: retries instead of returning "delayed".
 */
export async function fetchSettled(
  scopeOf: () => LookupScope,
  outcomes: readonly MessageOutcome[],
  height: bigint,
  signal: AbortSignal,
  {
    isRecipient = false,
    awaitsZone = false,
    maxBytes = 0,
    retryMs = 250,
    patienceMs = Number.POSITIVE_INFINITY,
    isWanted = (): boolean => true,
  } = {},
): Promise<ReadonlyMap<string, FetchedMessage> | undefined> {
  const found = new Map<string, FetchedMessage>();
  let missing = outcomes;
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
      height,
      Math.min(scope.timeoutMs, patienceMs),
      options,
    );
    if (isTooLarge) return undefined;
    // The directory is polled, so it may lack an account that was just opened. Its payments would not be delivered.
    if (isRecipient && missing.some((one) => hasUnknownAccount(scope.directory, one, opened.get(toHex(one.message)))))
      continue;
    for (const [name, message] of opened) found.set(name, message);
    missing = missing.filter(({ message }) => !opened.has(toHex(message)));
    const holders = possibleHolders(scope.directory, absentAt);
    const archives = scope.archives?.filter(({ seat }) => !absentAt.has(seat)) ?? [];
    // An archive that is unreachable or damaged denies nothing. One that is behind may be waiting for this very message.
    const mayBeArchived = holders === "none" && archives.some(({ seat }) => !behindAt.has(seat));
    denied = holders === "any" || mayBeArchived ? 0 : denied + 1;
    gone = holders === "none" && archives.length === 0 ? gone + 1 : 0;
    const isErased = gone >= (scope.directory.powers.keys().every((seat) => absentAt.has(seat)) ? 1 : DENIED_ROUNDS);
    if (!isErased && (awaitsZone || denied < DENIED_ROUNDS)) continue;
    for (const { message } of missing) found.set(toHex(message), isErased ? "erased" : "delayed");
    break;
  }
  return found;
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
