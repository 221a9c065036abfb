/** The members that cycles leave out for a while, so that none can stop the others' payments. */
import type { Summary } from "./admission.ts";

/** `absent`: it did not co-sign. `barred`: its payments made a cycle fail. */
type Exclusion = "absent" | "barred";

/** A member is left out for this multiple of the time that it has cost the group. */
const penaltyFactor = 5;

/** `minMs`: the shortest exclusion. Members are indexes in the group. */
export function createExclusions(isSilent: (member: number) => boolean, minMs: number) {
  const ends = { absent: new Map<number, number>(), barred: new Map<number, number>() };
  return {
    add(exclusion: Exclusion, member: number, lostMs: number): void {
      ends[exclusion].set(member, performance.now() + Math.max(minMs, penaltyFactor * lostMs));
    },
    list(exclusion: Exclusion): number[] {
      for (const [member, end] of ends[exclusion]) {
        const isStillDown = exclusion === "absent" && isSilent(member);
        if (end <= performance.now() && !isStillDown) ends[exclusion].delete(member);
      }
      return [...ends[exclusion].keys()];
    },
  };
}

const involves = ({ debtor, totals }: Summary, members: readonly number[]) =>
  members.some((member) => member === debtor || totals[member]! > 0);

/** Returns the start of a journal that needs no signature of these members. */
export function prefixWithout<Held extends Summary>(
  journal: readonly Held[],
  absent: readonly number[],
): readonly Held[] {
  const end = journal.findIndex((segment) => involves(segment, absent));
  return end < 0 ? journal : journal.slice(0, end);
}

/** Returns whether the journal has a payment between two other members. */
export const paysOthers = (journal: readonly Summary[], absent: readonly number[]): boolean =>
  journal.some(
    ({ debtor, totals }) =>
      !absent.includes(debtor) && totals.some((total, creditor) => total > 0 && !absent.includes(creditor)),
  );
