/**
 * Hands signed messages to validators, and watches the blocks for their ids. A validator's acceptance promises nothing:
 * it may be faulty, and the ledger passes some messages over without a receipt. So a message that later blocks lack is
 * given up, and its requests decide what to do next.
 */

import type { Validator } from "../../client/validator-pool.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { consumesNoId } from "../../protocol/ledger/state/receipt-codes.ts";
import type { SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";
import { avoidMaker } from "../chain/batch-makers.ts";
import type { LookupScope, SettledMessage } from "../chain/message-lookup.ts";
import { readProgress } from "../chain/message-lookup.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { SubmitOptions, SubmitResult } from "../chain/validator-client.ts";
import { submitWithFailover } from "../chain/validator-client.ts";
import type { SentMessage, SentMessages } from "../outcomes/sent-messages.ts";
import type { Metrics } from "../runtime/metrics.ts";

/** A block made this long after a message's acceptance should have it, ms. Each round of a request doubles it. */
const INCLUSION_MS = 1_000;

/** Blocks may be full, so a message that other validators hold gets longer. They may hold a forgery with its id, ms. */
const HELD_MS = 5_000;

/** One id that a request waits for: that of a message, or of an entry of a bundle. */
export interface AwaitedId {
  readonly institution: number;
  readonly idHash: Uint8Array;
  /** Hash of the request's own message, hexadecimal. */
  readonly name: string;
  readonly sent: SentMessage;
  /** What has used up the id, once a block shows it. That may be another gateway's copy, or another file. */
  executed: SettledMessage | undefined;
}

/** A signed message or bundle. */
export interface Parcel extends Pick<SubmitOptions, "traces" | "first" | "timeoutMs"> {
  readonly message: Uint8Array;
  readonly privatePayload: Uint8Array;
  /** Those that may see it. */
  readonly validators: readonly Validator[];
  /** Under which validators know it. */
  readonly id: Pick<AwaitedId, "institution" | "idHash">;
  readonly awaited: readonly AwaitedId[];
  readonly round: number;
}

/**
 * Why a parcel is no longer waited for. `executed`: a block has had it, and has passed over those of its ids that are
 * still open. `missing`: the chain goes on without it. `timeout`: the chain does not go on.
 */
export type ParcelEnd = "executed" | "missing" | "timeout";

/** A parcel that validators have. */
export interface Dispatched {
  readonly kind: "dispatched";
  readonly ended: Promise<ParcelEnd>;
  /** See `SubmitResult`. */
  readonly gatherMs: number | undefined;
}

interface Flight {
  readonly parcel: Parcel;
  readonly keys: readonly string[];
  readonly end: (why: ParcelEnd) => void;
  /** Number of its ids that no block has had. */
  open: number;
  /** Who accepted it, and when, in ms since the Unix epoch. */
  seat: string | undefined;
  acceptedAt: number;
  /** Block time from which validators are asked about it; infinite while they have it, or are being asked. */
  dueAt: number;
}

interface CourierOptions {
  readonly scopeOf: (institution: number) => LookupScope;
  readonly recent: RecentBlocks;
  readonly sent: SentMessages;
  readonly metrics: Pick<Metrics, "gateway_missing_messages_total" | "gateway_submissions_total">;
  readonly now: () => number;
  readonly signal: AbortSignal;
}

const keyOf = (institution: number, idHash: Uint8Array): string => `${institution}/${toHex(idHash)}`;

export class Courier {
  private readonly options: CourierOptions;
  private readonly flights = new Set<Flight>();
  private readonly waiting = new Map<string, { readonly awaited: AwaitedId; readonly flight: Flight }[]>();

  constructor(options: CourierOptions) {
    this.options = options;
    options.recent.onBlock((block) => this.readBlock(block));
    options.signal.addEventListener("abort", () => {
      for (const { end } of this.flights) end("timeout");
    });
  }

  /** True while a message waits for a block. */
  get isWaiting(): boolean {
    return this.flights.size > 0;
  }

  /** Resolves once a validator has the parcel, or with why none takes it. */
  async send(parcel: Parcel): Promise<Dispatched | Exclude<SubmitResult, { kind: "accepted" }>> {
    const { scopeOf, recent, sent, metrics, now } = this.options;
    const { message, privatePayload, validators, traces, first, timeoutMs, round } = parcel;
    const { flight, ended, signal } = this.watch(parcel);
    sent.keep(parcel.awaited, ended);
    const routing = { traces, first, timeoutMs, signal, directory: scopeOf(0).directory, position: recent.position };
    const answer = await submitWithFailover(validators, message, privatePayload, routing);
    metrics.gateway_submissions_total.inc({ outcome: answer.kind }, parcel.awaited.length);

    const isFresh = answer.kind === "accepted" && answer.height === 0;
    const isUsed =
      !isFresh && (answer.kind === "accepted" || (answer.kind === "refused" && answer.code.startsWith("DU0")));
    if (answer.kind !== "accepted" && !isUsed && flight.open > 0) {
      flight.end("missing");
      return answer;
    }
    // Validators also call an id used while another message with it waits. The lookup after round 0 tells which it is.
    if (isUsed && round === 0) flight.end("executed");
    flight.seat = isFresh ? answer.seat : undefined;
    flight.acceptedAt = now();
    flight.dueAt = flight.acceptedAt + INCLUSION_MS * 2 ** round;
    return { kind: "dispatched", ended, gatherMs: isFresh ? answer.gatherMs : undefined };
  }

  private watch(parcel: Parcel) {
    const { promise: ended, resolve } = Promise.withResolvers<ParcelEnd>();
    const stop = new AbortController();
    const timer = setTimeout(() => {
      stop.abort();
      // A faulty validator may have accepted it just too late for blocks to show the loss.
      avoidMaker(
        parcel.validators.filter(({ seat }) => seat === flight.seat),
        "declined",
      );
      end("timeout");
    }, parcel.timeoutMs);
    const end = (why: ParcelEnd): void => {
      if (!this.flights.delete(flight)) return;
      clearTimeout(timer);
      for (const key of flight.keys) {
        const others = this.waiting.get(key)?.filter((one) => one.flight !== flight);
        if (others?.length) this.waiting.set(key, others);
        else this.waiting.delete(key);
      }
      resolve(why);
    };
    const keys = parcel.awaited.map(({ institution, idHash }) => keyOf(institution, idHash));
    const never = Number.POSITIVE_INFINITY;
    const flight: Flight = { parcel, keys, end, open: keys.length, seat: undefined, acceptedAt: 0, dueAt: never };
    this.flights.add(flight);
    for (const [at, key] of keys.entries()) {
      const waiter = { awaited: parcel.awaited[at]!, flight };
      if (!this.waiting.get(key)?.push(waiter)) this.waiting.set(key, [waiter]);
    }
    if (this.options.signal.aborted) stop.abort();
    return { flight, ended, signal: stop.signal };
  }

  private readBlock(block: SettledBlock): void {
    if (this.flights.size === 0) return;
    const height = Number(block.height);
    const time = Number(block.time);
    const executed = new Set<Flight>();
    const touched = new Set<Flight>();
    for (const outcome of block.messages) {
      const waiters = this.waiting.get(keyOf(outcome.institution, outcome.messageIdHash));
      if (waiters === undefined || consumesNoId(outcome.reasons[0] ?? 0)) continue;
      for (const { awaited, flight } of waiters) {
        if (awaited.executed) continue;
        awaited.executed = { kind: "settled", height, time, outcome };
        flight.open -= 1;
        if (flight.open === 0) executed.add(flight);
        else if (!touched.has(flight) && awaited.name === toHex(outcome.message)) touched.add(flight);
      }
    }
    // A message is not missing while the chain still includes those that were accepted before it.
    const includedUpTo =
      executed
        .union(touched)
        .values()
        .reduce((last, { acceptedAt }) => Math.max(last, acceptedAt), 0) || time;
    for (const { end } of executed) end("executed");
    for (const flight of touched.difference(executed)) void this.endIfExecuted(flight);
    for (const flight of this.flights) if (flight.dueAt <= includedUpTo) void this.inquire(flight, includedUpTo);
  }

  /** A block has some entries of this bundle. It has passed the others over, unless those were in another bundle too. */
  private async endIfExecuted(flight: Flight): Promise<void> {
    const progress = await this.progressOf(flight);
    if (typeof progress === "number" && progress <= this.options.recent.height) flight.end("executed");
  }

  private progressOf({ parcel: { id, validators } }: Flight) {
    return readProgress({ ...this.options.scopeOf(id.institution), validators }, id.idHash);
  }

  /** Asks validators about an overdue parcel, and gives it up unless they have it on its way. */
  private async inquire(flight: Flight, includedUpTo: number): Promise<void> {
    const { recent, metrics } = this.options;
    const { validators } = flight.parcel;
    flight.dueAt = Number.POSITIVE_INFINITY;
    const progress = await this.progressOf(flight);
    if (!this.flights.has(flight)) return;
    const isComing = progress === "held" ? includedUpTo < flight.acceptedAt + HELD_MS : (progress ?? 0) > recent.height;
    if (isComing) flight.dueAt = includedUpTo + INCLUSION_MS;
    else if (typeof progress === "number") flight.end("executed");
    else {
      const { seat } = flight;
      if (seat !== undefined && progress === undefined) metrics.gateway_missing_messages_total.inc({ seat });
      avoidMaker(
        validators.filter((each) => each.seat === seat),
        progress === "held" ? "declined" : "lost",
      );
      flight.end("missing");
    }
  }
}
