/** Follows the chain through all validators, and passes each block on once a quorum has sent the same bytes. */

import { hash } from "node:crypto";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { Code, ConnectError } from "@connectrpc/connect";
import { anySignal } from "../lib/async/any-signal.ts";
import { sleep } from "../lib/async/sleep.ts";
import { type SettledBlock, SettledBlockSchema } from "../protocol/proto/validator/v1/validator_pb.js";
import { type BlockQuorum, createBlockQuorum } from "./block-quorum.ts";
import { decodeSettledBlock } from "./settled-block.ts";
import type { Trust } from "./trust.ts";
import type { Validator } from "./validator-pool.ts";

export interface FollowOptions {
  /** A live array: its entries change while the gateway runs. */
  readonly validators: readonly Validator[];
  /** The newest height that was acted on before. */
  readonly height: number;
  /** Institution whose settlements to watch; 0xffffffff for all of `bics`. */
  readonly institution: number;
  readonly bics?: string[];
  /** Returns the chain's present powers. */
  readonly directory: () => Trust;
  /** Acts on an agreed block and is awaited before the next. A rejection stops the follower. */
  readonly onBlock: (block: SettledBlock) => Promise<void>;
  readonly onStream?: (seat: string, open: boolean) => void;
  /** Reports, for the log, that a validator's settlements cannot be followed. */
  readonly onWarning?: (seat: string, message: string) => void;
  /** Reports blocks that too few validators keep, before they are skipped. */
  readonly onGap: (first: number, last: number) => void;
  /** Returns how long a gap may stay the same before that, ms: validators may still be fetching its blocks. */
  readonly gapDeadlineMs: () => number;
  /** Returns whether something waits for a later block time. An idle chain is then kept from resting. */
  readonly awaitsBlocks?: () => boolean;
  readonly signal: AbortSignal;
}

/** How far a stream may be ahead of the agreed height before it is paused, in blocks. */
const MAX_AHEAD_BLOCKS = 512;

/** The same limit in bytes of one seat's reports. The report that crosses it is kept, so a block of any size passes. */
const MAX_AHEAD_BYTES = 16 << 20;

/** Interval between checks of the validators and their powers while nothing settles, ms. */
const REFRESH_INTERVAL_MS = 1_000;

/** Delay before a lost stream is opened again, ms. */
const RETRY_MS = 500;

/** Value of `WatchSettlementsRequest.institution` that asks for every settlement. */
export const ALL_INSTITUTIONS = 0xffff_ffff;

/** Follows until aborted, or until `onBlock` rejects. */
export async function followSettlements(options: FollowOptions): Promise<void> {
  const quorum = createBlockQuorum<Uint8Array>(options.height);
  const changes = createNotifier();
  const stop = new AbortController();
  const signal = anySignal(options.signal, stop.signal);
  signal.addEventListener("abort", changes.notify);
  const requestBlocks = createBlockRequester(options, quorum);
  const refreshTimer = setInterval(() => {
    changes.notify();
    requestBlocks();
  }, REFRESH_INTERVAL_MS);
  const streams = new Map<Validator, Promise<void>>();
  /** The last block that too few validators retain, and when that height last changed. */
  let missing: { readonly last: number | undefined; readonly since: number } = { last: undefined, since: 0 };
  try {
    while (!signal.aborted) {
      for (const validator of options.validators)
        if (!streams.has(validator))
          streams.set(
            validator,
            streamFromValidator(options, quorum, validator, changes, signal).finally(() => streams.delete(validator)),
          );
      quorum.setTrust(options.directory());
      const changed = changes.next();
      const last = quorum.missingUpTo();
      if (last !== missing.last) missing = { last, since: performance.now() };
      if (last !== undefined && performance.now() - missing.since >= options.gapDeadlineMs()) {
        options.onGap(quorum.height + 1, last);
        quorum.skipTo(last);
      }
      for (let block = quorum.next(); block !== undefined && !signal.aborted; block = quorum.next()) {
        await options.onBlock(decodeSettledBlock(block));
        changes.notify();
      }
      await changed;
    }
  } finally {
    clearInterval(refreshTimer);
    stop.abort();
    await Promise.all(streams.values());
  }
}

/** Returns a function that asks for blocks if one is awaited and none has come since it was last called. */
function createBlockRequester({ validators, awaitsBlocks, signal }: FollowOptions, quorum: BlockQuorum<Uint8Array>) {
  let before = { height: quorum.height, isAwaited: false };
  return (): void => {
    const now = { height: quorum.height, isAwaited: awaitsBlocks?.() ?? false };
    const isLate = now.isAwaited && before.isAwaited && now.height === before.height;
    before = now;
    if (!isLate) return;
    // All are asked, because the one that accepted a message may be the one that withholds it.
    for (const { client } of validators)
      client.requestBlocks({}, { signal, timeoutMs: REFRESH_INTERVAL_MS }).catch(() => {});
  };
}

/** Keeps one validator's stream open, starting above the agreed height. */
async function streamFromValidator(
  options: FollowOptions,
  quorum: BlockQuorum<Uint8Array>,
  validator: Validator,
  changes: Notifier,
  signal: AbortSignal,
): Promise<void> {
  const { seat, client } = validator;
  let lastFailure = "";
  while (!signal.aborted && options.validators.includes(validator)) {
    try {
      const request = {
        fromHeight: BigInt(quorum.height + 1),
        institution: options.institution,
        bics: options.bics ?? [],
      };
      for await (const { value: block } of client.undecoded.watchSettlements(request, {
        signal,
        onHeader: () => {
          quorum.setRetainedFrom(seat, 0);
          options.onStream?.(seat, true);
        },
      })) {
        lastFailure = "";
        const height = heightOf(block);
        quorum.report({ seat, height, identity: hash("sha256", block, "base64"), bytes: block.length, block });
        changes.notify();
        // Waiting here stops reading the stream, so a validator cannot fill this process's memory.
        const isFarAhead = () =>
          height > quorum.height + MAX_AHEAD_BLOCKS || quorum.pendingBytes(seat) > MAX_AHEAD_BYTES;
        while (isFarAhead() && !signal.aborted) await changes.next();
      }
    } catch (error) {
      if (signal.aborted) break;
      const failure = ConnectError.from(error);
      if (failure.code === Code.OutOfRange) {
        quorum.setRetainedFrom(seat, Number(failure.metadata.get("kept-from") ?? 0));
        changes.notify();
        options.onWarning?.(seat, "it no longer keeps the blocks this gateway needs next");
      } else if (failure.message !== lastFailure) {
        // Own validators restart in every rollout. Why another site's cannot be reached is known only here.
        const isRoutine = !validator.isRemote && [Code.Unavailable, Code.Aborted, Code.Canceled].includes(failure.code);
        if (!isRoutine) options.onWarning?.(seat, failure.message);
      }
      lastFailure = failure.message;
    }
    options.onStream?.(seat, false);
    await sleep(RETRY_MS, signal);
  }
  options.onStream?.(seat, false);
}

/** A correct validator writes the height first. Returns 0, which is ignored, for any other report. */
function heightOf(report: Uint8Array): number {
  const reader = new BinaryReader(report);
  try {
    const [field] = reader.tag();
    return field === SettledBlockSchema.field.height.number ? Number(reader.uint64()) : 0;
  } catch {
    return 0;
  }
}

interface Notifier {
  notify(): void;
  /** Resolves at the next `notify`. */
  next(): Promise<void>;
}

function createNotifier(): Notifier {
  let current = Promise.withResolvers<void>();
  return {
    notify() {
      current.resolve();
      current = Promise.withResolvers<void>();
    },
    next: () => current.promise,
  };
}
