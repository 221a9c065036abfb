/**
 * A queue that serves next the party that was served least: start-time fair queueing (Goyal, Vin and Cheng, 1996). A
 * new party is next, however much others have queued, and idle time earns no credit.
 */

interface Share<Item> {
  /** Service received, in the unit of `charge`, counted as if the party had always taken its share. */
  served: number;
  readonly waiting: Item[];
}

export class FairQueue<Who, Item> {
  private readonly shares = new Map<Who, Share<Item>>();
  /** `served` of the party served last, before that service. */
  private now = 0;

  /** Adds an item behind those of the same party. */
  add(who: Who, item: Item): void {
    const share = this.shares.get(who) ?? { served: this.now, waiting: [] };
    if (share.waiting.length === 0) share.served = Math.max(share.served, this.now);
    share.waiting.push(item);
    this.shares.set(who, share);
  }

  /** Returns the item that `next` would take out. */
  first(): Item | undefined {
    return this.least()?.waiting[0];
  }

  /** Returns whether the party has something that waits. */
  has(who: Who): boolean {
    return (this.shares.get(who)?.waiting.length ?? 0) > 0;
  }

  /** Takes out the first item of the party that was served least. */
  next(): Item | undefined {
    const least = this.least();
    if (least === undefined) return undefined;
    this.now = least.served;
    return least.waiting.shift();
  }

  private least(): Share<Item> | undefined {
    let least: Share<Item> | undefined;
    for (const [who, share] of this.shares) {
      if (share.waiting.length > 0) {
        if (least === undefined || share.served < least.served) least = share;
        // A party that is not ahead can be forgotten: it would return like a new one.
      } else if (share.served <= this.now) this.shares.delete(who);
    }
    return least;
  }

  /** Adds the cost of serving an item of `who`. Call it before another item is taken out. */
  charge(who: Who, cost: number): void {
    const share = this.shares.get(who) ?? { served: this.now, waiting: [] };
    share.served = Math.max(share.served, this.now) + cost;
    this.shares.set(who, share);
  }

  /** Returns how much more `who` was served than the party served last, in the unit of `charge`. */
  ahead(who: Who): number {
    return Math.max(0, (this.shares.get(who)?.served ?? this.now) - this.now);
  }
}
