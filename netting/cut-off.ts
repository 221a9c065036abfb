/** Selects and nets the segments of the next cycle. */

import { nextCycle } from "../protocol/netting/digests.ts";
import { type Cycle, fieldFromHex, lastCycle, type NettingGroup } from "../protocol/netting/group.ts";
import { buildCycleTree } from "../protocol/netting/journal.ts";
import { sharesRootOf } from "../protocol/netting/share-tree.ts";
import type { Summary } from "./admission.ts";

/**
 * Takes one segment of each journal in turn, within cycle limits and `capacity` entries. The first turn rotates with
 * the cycle, so that no member starves. Returns them by debtor, then in journal order.
 */
export function selectSegments<Held extends Summary>(
  group: NettingGroup,
  journals: readonly (readonly Held[])[],
  capacity: number,
): Held[] {
  const budgets = group.members.map(({ cycleLimit }) => cycleLimit);
  const selected: Held[] = [];
  let room = capacity;
  let open = journals.map((_, turn) => (turn + lastCycle(group)) % journals.length);
  for (let depth = 0; open.length > 0; depth++)
    open = open.filter((member) => {
      const segment = journals[member]![depth];
      if (!segment || segment.entries > room || segment.total > budgets[member]!) return false;
      room -= segment.entries;
      budgets[member]! -= segment.total;
      selected.push(segment);
      return true;
    });
  return selected.sort((a, b) => a.debtor - b.debtor);
}

/** Returns the cycle that settles these segments. Takes 0.1 ms an entry, and yields often. */
export function* netSegments<Held extends Summary>(
  group: NettingGroup,
  segments: readonly Held[],
  leavesOf: (segment: Held) => readonly bigint[],
): Generator<void, Cycle> {
  const heads = group.members.map(({ head }) => fieldFromHex(head));
  const nets = heads.map(() => 0n);
  const paid = heads.map(() => 0n);
  const leaves: bigint[] = [];
  for (const segment of segments) {
    heads[segment.debtor] = fieldFromHex(segment.head);
    nets[segment.debtor]! -= BigInt(segment.total);
    paid[segment.debtor]! += BigInt(segment.total);
    for (const [creditor, total] of segment.totals.entries()) nets[creditor]! += BigInt(total);
    leaves.push(...leavesOf(segment));
    yield;
  }
  const { root } = yield* buildCycleTree(leaves);
  return nextCycle(group, {
    root,
    sharesRoot: sharesRootOf(segments.map(({ sharesLeaf }) => sharesLeaf)),
    heads,
    nets,
    paid,
  });
}
