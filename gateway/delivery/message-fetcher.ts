/** Fetches settled messages once for all feeds that need them, and retries while no validator serves them. */

import { sleep } from "../../lib/async/sleep.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { MessageOutcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Directory } from "../chain/participant-directory.ts";
import { fetchMessages, MAX_FETCH_MESSAGES, type MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import type { Validator } from "../chain/validator-client.ts";

/** The delay between rounds over all validators grows to this multiple of the first. */
const MAX_BACKOFF_FACTOR = 20;
/** A message is lost, or delayed, after validators deny it in this many consecutive rounds. */
const DENIED_ROUNDS = 4;
/** Rounds, about a minute, after which a warning reports that feeds are stalled. */
const WARN_AFTER_ROUNDS = 20;
/** Maximum payments that one feed holds, unless one message has more; also the total prefetch limit. */
const MAX_HELD_PAYMENTS = 20_000;

export interface MessageFetcherOptions {
  readonly validators: readonly Validator[];
  readonly directory: () => Directory | undefined;
  /** Milliseconds. */
  readonly submitTimeoutMs: number;
  /** Delay before validators are queried again; it grows with each round. */
  readonly retryMs: number;
  readonly signal: AbortSignal;
  /** True to wait for a residency zone, so that no message is "delayed". */
  readonly awaitsZones: boolean;
  /** Reports a message (hexadecimal name) that no validator has any more: it is not delivered. */
  readonly onLost: (message: string) => void;
  /** Reports, once, how many messages of the block at this height feeds have been waiting for. */
  readonly onWaiting: (messages: number, height: bigint) => void;
}

/** Rejects a fetch when the gateway stops; the block is reapplied after the restart. */
export class StoppedError extends Error {}

/** A message; "delayed" if only a residency zone that does not answer may have it; undefined if it is lost. */
export type FetchedMessage = MessageWithPayload | "delayed" | undefined;

export interface MessageFetcher {
  /** Fetches up to one group of `groupMessages`, from the block at this height. Rejects with `StoppedError`. */
  acquire(outcomes: readonly MessageOutcome[], height: bigint): Promise<readonly FetchedMessage[]>;
  /** Releases messages that the feed no longer needs. */
  release(outcomes: readonly MessageOutcome[]): void;
  /** Prefetches messages for a feed, within the limit. Call the result once the feed is done. */
  prefetch(outcomes: readonly MessageOutcome[], height: bigint): () => void;
}

export function createMessageFetcher(options: MessageFetcherOptions): MessageFetcher {
  const shared = new Map<string, { readonly opened: Promise<FetchedMessage>; feeds: number }>();
  let prefetchedPayments = 0;
  const fetcher: MessageFetcher = {
    acquire(outcomes, height) {
      const missing = outcomes.filter(({ message }) => !shared.has(toHex(message)));
      const pending = new Map(missing.map(({ message }) => [toHex(message), Promise.withResolvers<FetchedMessage>()]));
      for (const [name, { promise }] of pending) shared.set(name, { opened: promise, feeds: 0 });
      fetchAll(options, missing, height, (name, found) => pending.get(name)?.resolve(found)).catch((error) => {
        for (const { reject } of pending.values()) reject(error);
      });
      return Promise.all(
        outcomes.map(({ message }) => {
          const one = shared.get(toHex(message))!;
          one.feeds += 1;
          return one.opened;
        }),
      );
    },
    release(outcomes) {
      for (const name of outcomes.map(({ message }) => toHex(message))) {
        const one = shared.get(name);
        if (one !== undefined && --one.feeds === 0) shared.delete(name);
      }
    },
    prefetch(outcomes, height) {
      const payments = outcomes.reduce((sum, outcome) => sum + paymentsOf(outcome), 0);
      if (prefetchedPayments + payments > MAX_HELD_PAYMENTS) return () => {};
      prefetchedPayments += payments;
      // Errors reach the feed when it acquires the messages itself.
      fetcher.acquire(outcomes, height).catch(() => {});
      return () => {
        prefetchedPayments -= payments;
        fetcher.release(outcomes);
      };
    },
  };
  return fetcher;
}

const paymentsOf = ({ settled, rejected }: MessageOutcome): number => settled + rejected;

/** Splits messages into the groups that a feed acquires at once: many small messages, or few large ones. */
export function* groupMessages<Item extends { readonly outcome: MessageOutcome }>(
  items: readonly Item[],
): Generator<readonly Item[]> {
  let group: Item[] = [];
  let payments = 0;
  for (const item of items) {
    payments += paymentsOf(item.outcome);
    if (group.length === MAX_FETCH_MESSAGES || (group.length > 0 && payments > MAX_HELD_PAYMENTS)) {
      yield group;
      group = [];
      payments = paymentsOf(item.outcome);
    }
    group.push(item);
  }
  if (group.length > 0) yield group;
}

/**
 * Fetches one block's messages, retrying all validators indefinitely: an outage may be long, and a skipped message is
 * never delivered. Only messages that validators deny having are lost.
 */
async function fetchAll(
  { validators, submitTimeoutMs, retryMs, signal, directory, awaitsZones, onLost, onWaiting }: MessageFetcherOptions,
  outcomes: readonly MessageOutcome[],
  height: bigint,
  onResult: (name: string, message: FetchedMessage) => void,
): Promise<void> {
  let missing = outcomes;
  let [denied, outsideZones] = [0, 0];
  for (let round = 1; denied < DENIED_ROUNDS; round++) {
    const { opened, absentAt } = await fetchMessages(validators, missing, height, submitTimeoutMs);
    for (const [name, message] of opened) onResult(name, message);
    missing = missing.filter(({ message }) => !opened.has(toHex(message)));
    if (missing.length === 0) return;
    const holders = possibleHolders(directory(), absentAt);
    denied = holders === "none" ? denied + 1 : 0;
    outsideZones = holders === "any" ? 0 : outsideZones + 1;
    if (holders === "zone" && outsideZones >= DENIED_ROUNDS && !awaitsZones) {
      for (const { message } of missing) onResult(toHex(message), "delayed");
      return;
    }
    if (round === WARN_AFTER_ROUNDS) onWaiting(missing.length, height);
    await sleep(Math.min(round, MAX_BACKOFF_FACTOR) * retryMs, signal);
    if (signal.aborted) throw new StoppedError();
  }
  for (const name of missing.map(({ message }) => toHex(message))) {
    onLost(name);
    onResult(name, undefined);
  }
}

/**
 * Returns who may still have a message if these seats deny it. Members with more than the faulty power hold
 * each message, and members with more than a third of a residency zone's power hold those of the zone. The gateway does
 * not know a message's zone, so it may be any.
 */
function possibleHolders(directory: Directory | undefined, absentAt: ReadonlySet<string>): "any" | "zone" | "none" {
  if (directory === undefined) return "any";
  const { powers, zones, zonesOf, faultPower } = directory;
  const powerOf = (seats: readonly string[]) => seats.reduce((sum, seat) => sum + (powers.get(seat) ?? 0), 0);
  const others = (seats: readonly string[]) => powerOf(seats.filter((seat) => !absentAt.has(seat)));
  const all = [...powers.keys()];
  if (others(all) > faultPower) return "any";
  const isDenied = zones.every((zone) => {
    const members = all.filter((seat) => zonesOf.get(seat)?.includes(zone));
    return others(members) === 0 || others(members) * 3 < powerOf(members);
  });
  return isDenied ? "none" : "zone";
}
