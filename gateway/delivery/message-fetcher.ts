/** Fetches settled messages once for all feeds that need them, and retries while no validator serves them. */

import { pause } from "../../lib/async/sleep.ts";
import { toHex } from "../../protocol/codec/bytes.ts";
import type { MessageOutcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Validator } from "../chain/client.ts";
import type { Directory } from "../chain/directory.ts";
import { FETCHED_AT_ONCE, fetchMessages, type OpenedMessage } from "../chain/private-payloads.ts";

/** The pause between rounds over all validators grows up to this many times the first. */
const LONGEST_PAUSE = 20;
/** Messages are lost after this many rounds in a row in which those who may hold them denied it. */
const DENIED_ROUNDS = 4;
/** The log tells after this many rounds, about a minute, that feeds wait. */
const LOGGED_ROUND = 20;
/** Most payments that one feed has open, unless one message has more; also the most that are fetched ahead in all. */
const MOST_OPEN = 20_000;

export interface SearchOptions {
  readonly validators: readonly Validator[];
  readonly directory: () => Directory | undefined;
  /** Milliseconds. */
  readonly submitTimeout: number;
  /** Pause before validators are asked again, ms; it grows with each round. */
  readonly retryMs: number;
  readonly signal: AbortSignal;
  /** Reports a message (hexadecimal name) that no validator has any more: it is not delivered. */
  readonly onLost: (message: string) => void;
  /** Reports, once, how many messages of the block at this height feeds have been waiting for. */
  readonly onWaiting: (messages: number, height: bigint) => void;
}

/** Rejection of a search when the gateway stops; the block is taken again after the restart. */
export class Stopped extends Error {}

/** A message, or undefined if it is lost. */
type Found = OpenedMessage | undefined;

export interface Search {
  /** Opens up to one group of `groupsOf`, from the block at this height. Rejects with `Stopped`. */
  open(outcomes: readonly MessageOutcome[], height: bigint): Promise<readonly Found[]>;
  /** Releases messages that the feed no longer needs. */
  close(outcomes: readonly MessageOutcome[]): void;
  /** Fetches ahead what a feed will open, unless too much is fetched already. Call the result once the feed is done. */
  ahead(outcomes: readonly MessageOutcome[], height: bigint): () => void;
}

export function createSearch(options: SearchOptions): Search {
  const shared = new Map<string, { readonly opened: Promise<Found>; feeds: number }>();
  let paymentsAhead = 0;
  const search: Search = {
    open(outcomes, height) {
      const missing = outcomes.filter(({ message }) => !shared.has(toHex(message)));
      const sought = new Map(missing.map(({ message }) => [toHex(message), Promise.withResolvers<Found>()]));
      for (const [name, { promise }] of sought) shared.set(name, { opened: promise, feeds: 0 });
      fetchAll(options, missing, height, (name, found) => sought.get(name)?.resolve(found)).catch((error) => {
        for (const { reject } of sought.values()) reject(error);
      });
      return Promise.all(
        outcomes.map(({ message }) => {
          const one = shared.get(toHex(message))!;
          one.feeds += 1;
          return one.opened;
        }),
      );
    },
    close(outcomes) {
      for (const name of outcomes.map(({ message }) => toHex(message))) {
        const one = shared.get(name);
        if (one !== undefined && --one.feeds === 0) shared.delete(name);
      }
    },
    ahead(outcomes, height) {
      const payments = outcomes.reduce((sum, outcome) => sum + paymentsOf(outcome), 0);
      if (paymentsAhead + payments > MOST_OPEN) return () => {};
      paymentsAhead += payments;
      // Errors reach the feed when it opens the messages itself.
      search.open(outcomes, height).catch(() => {});
      return () => {
        paymentsAhead -= payments;
        search.close(outcomes);
      };
    },
  };
  return search;
}

const paymentsOf = ({ settled, rejected }: MessageOutcome): number => settled + rejected;

/** Splits messages into the groups that a feed opens at once: many small messages, or few large ones. */
export function* groupsOf<Item extends { readonly outcome: MessageOutcome }>(
  items: readonly Item[],
): Generator<readonly Item[]> {
  let group: Item[] = [];
  let payments = 0;
  for (const item of items) {
    payments += paymentsOf(item.outcome);
    if (group.length === FETCHED_AT_ONCE || (group.length > 0 && payments > MOST_OPEN)) {
      yield group;
      group = [];
      payments = paymentsOf(item.outcome);
    }
    group.push(item);
  }
  if (group.length > 0) yield group;
}

/**
 * Fetches messages of one block, asking all validators again and again: they may be away for long, and what is not
 * delivered now never will be. Only messages that validators deny having are lost.
 */
async function fetchAll(
  { validators, submitTimeout, retryMs, signal, directory, onLost, onWaiting }: SearchOptions,
  outcomes: readonly MessageOutcome[],
  height: bigint,
  found: (name: string, message: Found) => void,
): Promise<void> {
  let missing = outcomes;
  let denied = 0;
  for (let round = 1; denied < DENIED_ROUNDS; round++) {
    const { opened, absentAt } = await fetchMessages(validators, missing, height, submitTimeout);
    for (const [name, message] of opened) found(name, message);
    missing = missing.filter(({ message }) => !opened.has(toHex(message)));
    if (missing.length === 0) return;
    denied = isDenied(directory(), absentAt) ? denied + 1 : 0;
    if (round === LOGGED_ROUND) onWaiting(missing.length, height);
    await pause(Math.min(round, LONGEST_PAUSE) * retryMs, signal);
    if (signal.aborted) throw new Stopped();
  }
  for (const name of missing.map(({ message }) => toHex(message))) {
    onLost(name);
    found(name, undefined);
  }
}

/**
 * True when no honest validator has a message, if these seats deny it. Members with more than the faulty power hold
 * each message, and members with more than a third of a residency zone's power hold those of the zone. The gateway does
 * not know a message's zone, so it may be any.
 */
function isDenied(directory: Directory | undefined, absentAt: ReadonlySet<string>): boolean {
  if (directory === undefined) return false;
  const { powers, zones, zonesOf, faultPower } = directory;
  const powerOf = (seats: readonly string[]) => seats.reduce((sum, seat) => sum + (powers.get(seat) ?? 0), 0);
  const others = (seats: readonly string[]) => powerOf(seats.filter((seat) => !absentAt.has(seat)));
  const all = [...powers.keys()];
  if (others(all) > faultPower) return false;
  return zones.every((zone) => {
    const members = all.filter((seat) => zonesOf.get(seat)?.includes(zone));
    return others(members) === 0 || others(members) * 3 < powerOf(members);
  });
}
