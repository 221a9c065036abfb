/**
 * Accepts a settled block once validators with more than F voting power report the same content. Pure. Validators
 * report in chain order and may omit blocks without messages, so a seat that passes a height without reporting it
 * attests that the block was empty.
 */

/** One validator's report of a settled block. */
interface Report<Block> {
  readonly seat: string;
  readonly height: number;
  /** Digest of all fields that the gateway relies on: equal for matching reports. */
  readonly identity: string;
  readonly block: Block;
}

export interface BlockQuorum<Block> {
  /** The newest height agreed on. */
  readonly height: number;
  /** Adds a report. Reports at or below `height` are ignored; a seat's newer report for a height replaces the old. */
  report(report: Report<Block>): void;
  /** Returns the lowest reported block above `height` once agreed on, and moves on to it; undefined until then. */
  next(): Block | undefined;
  /** Records that the seat has no blocks below this height. */
  setRetainedFrom(seat: string, height: number): void;
  /** Returns the last height above `height` that too few validators still have; undefined when enough have the next. */
  missingUpTo(): number | undefined;
  /** Skips every height up to and including this one. */
  skipTo(upTo: number): void;
  /** Sets the voting powers, which may change with each epoch. */
  setPowers(powers: ReadonlyMap<string, number>, faultPower: number): void;
  /** Number of reported heights that are not agreed on yet. */
  readonly pending: number;
}

/** Creates a block quorum that starts above the given height. */
export function createBlockQuorum<Block>(above: number): BlockQuorum<Block> {
  let height = above;
  let powers: ReadonlyMap<string, number> = new Map();
  let faultPower = Number.POSITIVE_INFINITY;
  const reports = new Map<number, Map<string, Report<Block>>>();
  /** The highest height each seat has reported. */
  const passed = new Map<string, number>();

  /** The lowest height that each seat still has; 0 when it has all. */
  const retainedFrom = new Map<string, number>();

  const lowest = (): number | undefined => {
    let found: number | undefined;
    for (const reported of reports.keys()) if (found === undefined || reported < found) found = reported;
    return found;
  };
  const agreedAt = (bySeat: ReadonlyMap<string, Report<Block>>): Report<Block> | undefined => {
    const power = new Map<string, number>();
    for (const report of bySeat.values()) {
      const sum = (power.get(report.identity) ?? 0) + (powers.get(report.seat) ?? 0);
      if (sum > faultPower) return report;
      power.set(report.identity, sum);
    }
    return undefined;
  };
  /** True when more than the faulty power is past the height without a report: the block is invented, or was empty. */
  const isSkippedByQuorum = (at: number, bySeat: ReadonlyMap<string, Report<Block>>): boolean => {
    let denying = 0;
    for (const [seat, power] of powers) if (!bySeat.has(seat) && (passed.get(seat) ?? 0) > at) denying += power;
    return denying > faultPower;
  };

  return {
    get height() {
      return height;
    },
    get pending() {
      return reports.size;
    },
    report(report) {
      passed.set(report.seat, Math.max(passed.get(report.seat) ?? 0, report.height));
      if (report.height <= height) return;
      const bySeat = reports.get(report.height) ?? new Map<string, Report<Block>>();
      bySeat.set(report.seat, report);
      reports.set(report.height, bySeat);
    },
    next() {
      for (let at = lowest(); at !== undefined; at = lowest()) {
        const bySeat = reports.get(at)!;
        const report = agreedAt(bySeat);
        if (report === undefined && !isSkippedByQuorum(at, bySeat)) return undefined;
        reports.delete(at);
        height = at;
        if (report !== undefined) return report.block;
      }
      return undefined;
    },
    setRetainedFrom: (seat, from) => void retainedFrom.set(seat, from),
    missingUpTo() {
      let power = 0;
      const byReach = [...powers].sort(([a], [b]) => (retainedFrom.get(a) ?? 0) - (retainedFrom.get(b) ?? 0));
      for (const [seat, units] of byReach) {
        power += units;
        if (power <= faultPower) continue;
        const last = (retainedFrom.get(seat) ?? 0) - 1;
        return last > height ? last : undefined;
      }
      return undefined;
    },
    skipTo(upTo) {
      for (const reported of [...reports.keys()]) if (reported <= upTo) reports.delete(reported);
      height = Math.max(height, upTo);
    },
    setPowers(newPowers, newFaultPower) {
      powers = newPowers;
      faultPower = newFaultPower;
    },
  };
}
