/**
 * A queue that serves next the party that was served least: start-time fair queueing (Goyal, Vin and Cheng, 1996). A
 * new party is next, however much others have queued, and idle time earns no credit.
 */

interface PartyQueue<Party, Item> {
  readonly party: Party;
  /** Service received, in the unit of `charge`, counted as if the party had always taken its share. */
  served: number;
  readonly waiting: Item[];
}

export class FairQueue<Party, Item> {
  private readonly queues = new Map<Party, PartyQueue<Party, Item>>();
  /** `served` of the party served last, before that service. */
  private virtualTime = 0;

  /** Adds an item behind those of the same party. */
  add(party: Party, item: Item): void {
    const share = this.queues.get(party) ?? { party, served: this.virtualTime, waiting: [] };
    if (share.waiting.length === 0) share.served = Math.max(share.served, this.virtualTime);
    share.waiting.push(item);
    this.queues.set(party, share);
  }

  /** Returns the item that `next` would take out. */
  first(): Item | undefined {
    return this.leastServed()?.waiting[0];
  }

  /** Returns whether the party has queued items. */
  has(party: Party): boolean {
    return (this.queues.get(party)?.waiting.length ?? 0) > 0;
  }

  /** Counts the parties that have queued items. */
  waitingParties(): number {
    let count = 0;
    for (const { waiting } of this.queues.values()) if (waiting.length > 0) count += 1;
    return count;
  }

  /** Takes out the first item of the party that was served least. */
  next(): Item | undefined {
    const least = this.leastServed();
    if (least === undefined) return undefined;
    this.virtualTime = least.served;
    return least.waiting.shift();
  }

  private leastServed(): PartyQueue<Party, Item> | undefined {
    let least: PartyQueue<Party, Item> | undefined;
    for (const share of this.queues.values()) {
      if (share.waiting.length > 0) {
        if (least === undefined || share.served < least.served) least = share;
        // A party that is not ahead can be forgotten: it would return like a new one.
      } else if (share.served <= this.virtualTime) this.queues.delete(share.party);
    }
    return least;
  }

  /** Adds the cost of serving an item of `party`. Call it before another item is dequeued. */
  charge(party: Party, cost: number): void {
    const share = this.queues.get(party) ?? { party, served: this.virtualTime, waiting: [] };
    share.served = Math.max(share.served, this.virtualTime) + cost;
    this.queues.set(party, share);
  }

  /** Returns how much more service `party` received than the party served last, in the unit of `charge`. */
  ahead(party: Party): number {
    return Math.max(0, (this.queues.get(party)?.served ?? this.virtualTime) - this.virtualTime);
  }
}
