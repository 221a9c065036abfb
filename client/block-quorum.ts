/**
 * Accepts a settled block once validators with more than F voting power report the same content. Pure. Validators
 * report in chain order and may omit blocks without messages, so a seat that passes a height without reporting it
 * attests that the block was empty.
 */
import { agreedHeight, believedReplies, isBelieved, type Trust } from "./trust.ts";

/** One validator's report of a settled block. */
interface Report<Block> {
  readonly seat: string;
  readonly height: number;
  /** Equal for matching reports. */
  readonly identity: string;
  /** Its size, for `pendingBytes`. */
  readonly bytes?: number;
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
  setTrust(trust: Trust): void;
  /** Number of reported heights that are not agreed on yet. */
  readonly pending: number;
  /** Returns the size of the seat's reports that are not agreed on yet. */
  pendingBytes(seat: string): number;
}

/** Creates a block quorum that starts above the given height. */
export function createBlockQuorum<Block>(above: number): BlockQuorum<Block> {
  let height = above;
  let trust: Trust = { powers: new Map(), faultPower: 0 };
  const reports = new Map<number, Map<string, Report<Block>>>();
  /** The size of each seat's `reports`. */
  const bytesOf = new Map<string, number>();
  /** The highest height each seat has reported. */
  const passed = new Map<string, number>();
  /** The lowest height that each seat still has; 0 when it has all. */
  const retainedFrom = new Map<string, number>();

  const account = ({ seat, bytes = 0 }: Report<Block>, sign: 1 | -1): void => {
    bytesOf.set(seat, (bytesOf.get(seat) ?? 0) + sign * bytes);
  };
  const forget = (at: number): void => {
    for (const report of reports.get(at)!.values()) account(report, -1);
    reports.delete(at);
  };
  const lowest = (): number | undefined => {
    let found: number | undefined;
    for (const reported of reports.keys()) if (found === undefined || reported < found) found = reported;
    return found;
  };
  /** True when more than the faulty power is past the height without a report: the block is invented, or was empty. */
  const isSkippedByQuorum = (at: number, bySeat: ReadonlyMap<string, Report<Block>>): boolean => {
    const denying = passed.keys().filter((seat) => !bySeat.has(seat) && passed.get(seat)! > at);
    return isBelieved(trust, denying);
  };

  return {
    get height() {
      return height;
    },
    get pending() {
      return reports.size;
    },
    pendingBytes: (seat) => bytesOf.get(seat) ?? 0,
    report(report) {
      passed.set(report.seat, Math.max(passed.get(report.seat) ?? 0, report.height));
      if (report.height <= height) return;
      const bySeat = reports.get(report.height) ?? new Map<string, Report<Block>>();
      const replaced = bySeat.get(report.seat);
      if (replaced) account(replaced, -1);
      account(report, 1);
      bySeat.set(report.seat, report);
      reports.set(report.height, bySeat);
    },
    next() {
      for (let at = lowest(); at !== undefined; at = lowest()) {
        const bySeat = reports.get(at)!;
        const [report] = believedReplies(trust, bySeat.values());
        if (report === undefined && !isSkippedByQuorum(at, bySeat)) return undefined;
        forget(at);
        height = at;
        if (report !== undefined) return report.block;
      }
      return undefined;
    },
    setRetainedFrom: (seat, from) => void retainedFrom.set(seat, from),
    missingUpTo() {
      // Negated, because the lowest height that enough seats keep is wanted.
      const negated = new Map(trust.powers.keys().map((seat) => [seat, -(retainedFrom.get(seat) ?? 0)]));
      const keptFrom = -(agreedHeight(trust, negated) ?? 0);
      return keptFrom - 1 > height ? keptFrom - 1 : undefined;
    },
    skipTo(upTo) {
      for (const reported of [...reports.keys()]) if (reported <= upTo) forget(reported);
      height = Math.max(height, upTo);
    },
    setTrust(next) {
      trust = next;
    },
  };
}
