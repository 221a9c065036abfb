/** Judges whether a gateway is near the chain's head. Heights say nothing about that: a block may take 5 ms or a minute. */
import type { RecentBlocks } from "./recent-blocks.ts";

/** A gateway is late if it lacks a block that validators had this long ago, ms. */
const MAX_LAG_MS = 5_000;

export class HeadWatch {
  private readonly recent: Pick<RecentBlocks, "height">;
  private readonly clock: () => number;
  /** The heights that validators have reported and the gateway may lack, oldest first, each with when it is due. */
  private seen: { readonly height: number; readonly dueAt: number }[] = [];
  private isFirst = true;

  constructor(recent: Pick<RecentBlocks, "height">, clock = () => performance.now()) {
    this.recent = recent;
    this.clock = clock;
  }

  /** Notes a height that a quorum has settled. The first is due at once, since nothing shows yet that blocks arrive. */
  note(height: number): void {
    const [oldest] = this.seen.filter((one) => one.height > this.recent.height);
    const now = this.clock();
    // An overdue height is enough to be late, and the newest must be reached to be current again.
    const isLate = oldest !== undefined && oldest.dueAt <= now;
    this.seen = [...(oldest ? [oldest] : []), { height, dueAt: this.isFirst || isLate ? now : now + MAX_LAG_MS }];
    this.isFirst = false;
  }

  /** Returns why the gateway is late; undefined if it is not. */
  lagging(): string | undefined {
    const { height } = this.recent;
    const missed = this.seen.findLast((one) => one.height > height && one.dueAt <= this.clock());
    return missed && `this gateway is at block ${height}, and the chain at ${missed.height} or later`;
  }
}
