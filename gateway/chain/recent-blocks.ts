/** What a gateway keeps in memory of the blocks that it has followed. They hold no private data. */
import { EventEmitter, once } from "node:events";
import type { SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";

/** Outcomes kept for readers of feeds, at about 600 bytes each. */
const MAX_OUTCOMES = 20_000;
/** Message keys in each of two generations. */
const MAX_KEYS = 250_000;

/** 30 bits, which a Set holds without allocating. A collision costs one lookup on the chain. */
const fingerprintOf = (institution: number, [a = 0, b = 0, c = 0, d = 0]: Uint8Array): number =>
  ((a | (b << 8) | (c << 16) | (d << 24)) ^ institution) & 0x3fff_ffff;

const weightOf = ({ messages }: SettledBlock): number =>
  messages.reduce((sum, { reasons }) => sum + 1 + (reasons.length >> 9), 2);

export class RecentBlocks {
  /** Every block with messages from `first` to `height` is here. */
  first = 1;
  height = 0;
  private blocks: SettledBlock[] = [];
  private weight = 0;
  private keys = { all: new Set<number>(), since: 0 };
  private olderKeys = this.keys;
  private readonly events = new EventEmitter().setMaxListeners(0);

  /** Continues after blocks that were not followed. `now`: ms since the Unix epoch. */
  skipTo(height: number, now: number): void {
    if (height === this.height) return;
    [this.first, this.height, this.blocks, this.weight] = [height + 1, height, [], 0];
    this.keys.since = now;
    this.olderKeys.since = now;
  }

  /** Notes a block's message keys, before its outcomes are applied. */
  noteKeys({ messages, time }: SettledBlock): void {
    for (const { institution, messageKey } of messages) this.keys.all.add(fingerprintOf(institution, messageKey));
    if (this.keys.all.size > MAX_KEYS)
      [this.olderKeys, this.keys] = [this.keys, { all: new Set(), since: Number(time) }];
  }

  /** False if no block can have had this message of a file that was created at that time, ms since the Unix epoch. */
  mayHave(institution: number, key: Uint8Array, created: number): boolean {
    const fingerprint = fingerprintOf(institution, key);
    return created < this.olderKeys.since || this.keys.all.has(fingerprint) || this.olderKeys.all.has(fingerprint);
  }

  /** Makes the next block visible to readers. */
  publish(block: SettledBlock): void {
    while (this.weight > MAX_OUTCOMES) {
      const oldest = this.blocks.shift()!;
      this.weight -= weightOf(oldest);
      this.first = Number(oldest.height) + 1;
    }
    if (block.messages.length > 0) {
      this.blocks.push(block);
      this.weight += weightOf(block);
    }
    this.height = Number(block.height);
    this.events.emit("block");
  }

  from(height: number): readonly SettledBlock[] {
    return this.blocks.slice(this.blocks.findLastIndex((block) => block.height < height) + 1);
  }

  /** Resolves when the block at this height is published, or the signal aborts. */
  async waitFor(height: number, signal: AbortSignal): Promise<void> {
    while (this.height < height && !signal.aborted) await once(this.events, "block", { signal }).catch(() => {});
  }
}
