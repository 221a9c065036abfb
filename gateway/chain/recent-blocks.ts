/** What a gateway keeps in memory of the blocks that it has followed. They hold no private data. */

import { EventEmitter, once } from "node:events";
import { createCache } from "../../lib/cache.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { PendingPayment, SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";

/** Outcomes kept for readers of feeds, at about 600 bytes each. */
const MAX_OUTCOMES = 20_000;
/** Message ids in each of two generations. */
const MAX_IDS = 250_000;

/** 30 bits, which a Set holds without allocating. A collision costs one lookup on the chain. */
const fingerprintOf = (institution: number, idHash: Uint8Array): number =>
  ((idHash[0]! | (idHash[1]! << 8) | (idHash[2]! << 16) | (idHash[3]! << 24)) ^ institution) & 0x3fff_ffff;

const weightOf = ({ messages, resolutions, notifications }: SettledBlock): number =>
  messages.reduce((sum, { reasons }) => sum + 1 + (reasons.length >> 9), 2 + resolutions.length + notifications.length);

/** The end of a pending payment in a settled block. `time` and `payment` are known while the block is recent. */
export interface Resolved {
  readonly kind: "resolved";
  readonly height: number;
  readonly time?: number | undefined;
  /** Receipt code, and the ISO reason of the bank that ended it, or "". */
  readonly code: number;
  readonly reasonCode: string;
  readonly payment?: PendingPayment | undefined;
}

export class RecentBlocks {
  /** Every block with messages from `first` to `height` is here. */
  first = 1;
  height = 0;
  /** Of the newest block, ms since the Unix epoch; 0 before the first. */
  time = 0;
  /** Where consensus was when it made the newest block; undefined before the first. */
  position: Pick<SettledBlock, "epoch" | "view"> | undefined;
  /** Open holds whose requests were built here, by pending id, so that deciding them needs no lookup. */
  readonly requested = createCache<string, Pick<PendingPayment, "record" | "receiver" | "reason">>(MAX_OUTCOMES);
  private readonly resolved = new Map<string, Resolved>();
  private readonly waiting = new Map<string, Set<() => void>>();
  private blocks: SettledBlock[] = [];
  private weight = 0;
  private ids = { all: new Set<number>(), since: 0 };
  private olderIds = this.ids;
  private readonly events = new EventEmitter().setMaxListeners(0);

  /** Continues after blocks that were not followed. `now`: ms since the Unix epoch. */
  skipTo(height: number, now: number): void {
    if (height === this.height) return;
    this.first = height + 1;
    this.height = height;
    this.blocks = [];
    this.weight = 0;
    this.resolved.clear();
    this.requested.clear();
    this.ids.since = now;
    this.olderIds.since = now;
  }

  private noteIds({ messages, time, epoch, view }: SettledBlock): void {
    this.time = Number(time);
    this.position = { epoch, view };
    for (const { institution, messageIdHash } of messages) this.ids.all.add(fingerprintOf(institution, messageIdHash));
    if (this.ids.all.size > MAX_IDS) {
      this.olderIds = this.ids;
      this.ids = { all: new Set(), since: Number(time) };
    }
  }

  /** False if no block can have had this message of a file that was created at that time, ms since the Unix epoch. */
  mayHave(institution: number, idHash: Uint8Array, created: number): boolean {
    const fingerprint = fingerprintOf(institution, idHash);
    return created < this.olderIds.since || this.ids.all.has(fingerprint) || this.olderIds.all.has(fingerprint);
  }

  /** Makes the next block visible to readers. */
  publish(block: SettledBlock): void {
    this.noteIds(block);
    while (this.weight > MAX_OUTCOMES) {
      const oldest = this.blocks.shift()!;
      this.weight -= weightOf(oldest);
      this.first = Number(oldest.height) + 1;
      for (const { payment } of oldest.resolutions) this.resolved.delete(toHex(payment!.id));
    }
    if (block.messages.length + block.resolutions.length + block.notifications.length > 0) {
      this.blocks.push(block);
      this.weight += weightOf(block);
    }
    this.height = Number(block.height);
    for (const { payment, code, reasonCode } of block.resolutions) {
      const id = toHex(payment!.id);
      this.resolved.set(id, {
        kind: "resolved",
        height: this.height,
        time: Number(block.time),
        code,
        reasonCode,
        payment,
      });
      this.requested.delete(id);
      for (const wake of this.waiting.get(id) ?? []) wake();
    }
    this.events.emit("block", block);
  }

  /** Returns the resolution of a pending id, hexadecimal, if one of these blocks has it. */
  resolutionOf(id: string): Resolved | undefined {
    return this.resolved.get(id);
  }

  /** Like `resolutionOf`, but waits up to this time for the block. */
  awaitResolution(id: string, timeoutMs: number): Promise<Resolved | undefined> {
    return new Promise((resolve) => {
      if (this.resolved.has(id)) return resolve(this.resolved.get(id));
      const waiters = this.waiting.get(id) ?? new Set();
      const wake = () => {
        clearTimeout(timer);
        waiters.delete(wake);
        if (waiters.size === 0) this.waiting.delete(id);
        resolve(this.resolved.get(id));
      };
      const timer = setTimeout(wake, timeoutMs).unref();
      this.waiting.set(id, waiters.add(wake));
    });
  }

  from(height: number): readonly SettledBlock[] {
    return this.blocks.slice(this.blocks.findLastIndex((block) => block.height < height) + 1);
  }

  /** Calls back after each block. Returns the function that ends this. */
  onBlock(listener: (block: SettledBlock) => void): () => void {
    this.events.on("block", listener);
    return () => this.events.off("block", listener);
  }

  /** Resolves when the block at this height is published, or the signal aborts. */
  async waitFor(height: number, signal: AbortSignal): Promise<void> {
    while (this.height < height && !signal.aborted) await once(this.events, "block", { signal }).catch(() => {});
  }
}
