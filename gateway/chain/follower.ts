/**
 * Follows the chain through every validator at once and acts on a block once enough of them agree on it: deliveries to
 * the feeds first, then the outcome in the record. Each step can be repeated, so a crash between two loses nothing.
 */
import { createHash } from "node:crypto";
import { create, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { pause } from "../../lib/async/sleep.ts";
import { type SettledBlock, SettledBlockSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import { type Agreement, agreement } from "./block-quorum.ts";
import type { Validator } from "./client.ts";
import type { Directory } from "./directory.ts";

export interface FollowOptions {
  /** A live array: its entries change while the gateway runs. */
  readonly validators: readonly Validator[];
  /** The newest height that was acted on before. */
  readonly height: number;
  /** Institution whose settlements to watch; 0xffffffff for all, which validators allow to their operators only. */
  readonly institution: number;
  readonly directory: () => Directory;
  /** Acts on an agreed block and is awaited before the next. A rejection stops the follower. */
  readonly onBlock: (block: SettledBlock) => Promise<void>;
  readonly onStream: (seat: string, open: boolean) => void;
  /** Reports, for the log, that a validator's settlements cannot be followed. */
  readonly onWarning: (seat: string, message: string) => void;
  /** Reports blocks that no validator has any more: their payments are in no feed of this gateway. */
  readonly onGap: (first: number, last: number) => Promise<void>;
  /** Delay before a lost stream is opened again, ms. */
  readonly retryMs: number;
  readonly signal: AbortSignal;
}

/** How far a stream may be ahead of the agreed height before it is paused, in blocks. */
const MAX_AHEAD = 512;

/** Interval between checks of the validators and their powers while nothing settles, ms. */
const LOOK_INTERVAL = 1_000;

/** How long a gap in the validators' blocks may stay the same before the gateway continues without them, ms. */
const GAP_PATIENCE = 600_000;

/** Value of `WatchSettlementsRequest.institution` that asks for every settlement. */
export const ALL_INSTITUTIONS = 0xffff_ffff;

/** Follows until aborted, or until `onBlock` rejects. */
export async function followSettlements(options: FollowOptions): Promise<void> {
  const agreed = agreement<SettledBlock>(options.height);
  const changes = notifier();
  const stop = new AbortController();
  const signal = AbortSignal.any([options.signal, stop.signal]);
  const ended = (): void => changes.notify();
  signal.addEventListener("abort", ended);
  const looking = setInterval(() => changes.notify(), LOOK_INTERVAL);
  const streams = new Map<Validator, Promise<void>>();
  /** The last block that too few validators have, and since when it is that one. */
  let missing: { readonly last: number | undefined; readonly since: number } = { last: undefined, since: 0 };
  try {
    while (!signal.aborted) {
      for (const validator of options.validators)
        if (!streams.has(validator)) streams.set(validator, watch(options, agreed, validator, changes, signal));
      const { powers, faultPower } = options.directory();
      agreed.weigh(powers, faultPower);
      const changed = changes.next();
      const last = agreed.missingUpTo();
      if (last !== missing.last) missing = { last, since: performance.now() };
      // A new gateway needs no earlier blocks. For others, validators may still be fetching the missing ones.
      if (last !== undefined && (agreed.height === 0 || performance.now() - missing.since > GAP_PATIENCE)) {
        await options.onGap(agreed.height + 1, last);
        agreed.leaveOut(last);
      }
      let block = agreed.next();
      for (; block !== undefined && !signal.aborted; block = agreed.next()) {
        await options.onBlock(block);
        changes.notify();
      }
      await changed;
    }
  } finally {
    clearInterval(looking);
    stop.abort();
    await Promise.all(streams.values());
  }
}

/** Keeps one validator's stream open, starting above the agreed height. */
async function watch(
  options: FollowOptions,
  agreed: Agreement<SettledBlock>,
  validator: Validator,
  changes: Notifier,
  signal: AbortSignal,
): Promise<void> {
  const { seat, client } = validator;
  while (!signal.aborted && options.validators.includes(validator)) {
    try {
      const request = { fromHeight: BigInt(agreed.height + 1), institution: options.institution };
      for await (const block of client.watchSettlements(request, {
        signal,
        onHeader: () => {
          agreed.keepsFrom(seat, 0);
          options.onStream(seat, true);
        },
      })) {
        const height = Number(block.height);
        agreed.report({ seat, height, identity: identityOf(block), block });
        changes.notify();
        // Waiting here stops reading the stream, so a validator cannot fill this process's memory.
        while (height > agreed.height + MAX_AHEAD && !signal.aborted) await changes.next();
      }
    } catch (error) {
      if (signal.aborted) break;
      const failure = ConnectError.from(error);
      if (failure.code === Code.OutOfRange) {
        agreed.keepsFrom(seat, Number(failure.metadata.get("kept-from") ?? 0));
        changes.notify();
        options.onWarning(seat, "it no longer keeps the blocks this gateway needs next");
      } else if (failure.code !== Code.Unavailable && failure.code !== Code.Aborted && failure.code !== Code.Canceled) {
        options.onWarning(seat, failure.message);
      }
    }
    options.onStream(seat, false);
    await pause(options.retryMs, signal);
  }
  options.onStream(seat, false);
}

/** Returns a digest of everything in a report that is believed. */
function identityOf({ height, time, block, receiptsRoot, messages }: SettledBlock): string {
  const believed = create(SettledBlockSchema, { height, time, block, receiptsRoot, messages });
  return createHash("sha256").update(toBinary(SettledBlockSchema, believed)).digest("base64");
}

interface Notifier {
  notify(): void;
  /** Resolves at the next `notify`. */
  next(): Promise<void>;
}

function notifier(): Notifier {
  let current = Promise.withResolvers<void>();
  return {
    notify() {
      current.resolve();
      current = Promise.withResolvers<void>();
    },
    next: () => current.promise,
  };
}
