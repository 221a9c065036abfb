/**
 * The members' unsettled journals. The chain's heads alone decide what has settled, so the agent records no proposal or
 * submission, and may crash at any point of a cycle.
 */
import { settledCycleDigest } from "../protocol/netting/digests.ts";
import { fieldToHex, type SettledCycle } from "../protocol/netting/group.ts";
import { placeSegment, type Refusal, type Summary, sumOf } from "./admission.ts";
import type { GroupView } from "./chain.ts";
import { type HeldSegment, type Store, segmentOverheadBytes } from "./store.ts";

/** Free space that appends leave, so that cycles can still be recorded and pruned. */
export const reservedBytes = 256 << 20;

const byDebtor = (store: Store) => Map.groupBy(store.segments(null), ({ debtor }) => debtor);

/** Returns the cycle's segments; none unless all are here, as when another agent settled it. */
function segmentsOf(store: Store, { cycle, positions }: SettledCycle): HeldSegment[] {
  const before = store.cycle(cycle - 1);
  if (!before && cycle > 1) return [];
  const journals = byDebtor(store);
  const parts = positions.map(({ head }, member) => {
    const from = before?.positions[member]?.head ?? fieldToHex(0n);
    const journal = journals.get(member) ?? [];
    const part = journal.slice(0, journal.findIndex((segment) => segment.head === head) + 1);
    return (part[0]?.from ?? head) === from ? part : undefined;
  });
  return parts.every((part) => part !== undefined) ? parts.flat() : [];
}

/** A restored chain lacks the cycles after its checkpoint, and voids every signature. */
function rewind(store: Store, { chainId, group }: GroupView): void {
  const common = group.cycles.findLast((cycle) => {
    const stored = store.cycle(cycle.cycle);
    return !stored || settledCycleDigest(stored) === settledCycleDigest(cycle);
  });
  store.dropCyclesAfter(common?.cycle ?? 0);
  store.setFact("chainId", chainId);
  store.setFact("openedAt", group.openedAt);
}

function catchUp(store: Store, view: GroupView) {
  const { group } = view;
  if ((store.fact("openedAt") ?? group.openedAt) !== group.openedAt)
    throw new Error(`the volume belongs to an earlier group named ${group.name}; the agent needs an empty one`);
  const isNewChain = store.fact("chainId") !== view.chainId;
  if (isNewChain) rewind(store, view);
  const recorded = store.lastCycle();
  const settled = group.cycles
    .filter(({ cycle }) => cycle > recorded)
    .map((cycle) => {
      const segments = segmentsOf(store, cycle);
      store.settle(cycle, segments);
      return { cycle: cycle.cycle, proven: cycle.proven, entries: sumOf(segments, "entries") };
    });
  for (const [debtor, journal] of byDebtor(store)) {
    const member = group.members[debtor];
    const first = journal[0]!;
    if (isNewChain || first.generation !== member?.generation || first.from !== member.head) store.drop(journal);
  }
  return settled;
}

export function openJournals(store: Store) {
  let journals = byDebtor(store);
  const of = (member: number): readonly HeldSegment[] => journals.get(member) ?? [];
  return {
    of,
    /** Records and returns the cycles that have settled, and drops segments that never can. */
    follow(view: GroupView) {
      const settled = store.transaction(() => catchUp(store, view));
      journals = byDebtor(store);
      return settled;
    },
    /** Stores a member's verified segments in one commit, up to the first that is refused. */
    append(
      view: GroupView,
      member: number,
      verified: readonly { summary: Summary; body: Uint8Array }[],
      now: number,
    ): Refusal | undefined {
      if (store.freeBytes() < reservedBytes) return "backlog-full";
      // A member leaves as much free as it takes, so those that have taken less always have room.
      let allowed = Math.max(0, (store.headroom(member) - reservedBytes) / 2);
      const journal = [...of(member)];
      const refusal = store.transaction(() => {
        for (const { summary, body } of verified) {
          const at = placeSegment(view, journal, summary, now);
          if (typeof at === "string") return at;
          allowed -= summary.bytes - (journal[at]?.bytes ?? -segmentOverheadBytes);
          if (allowed < 0) return "over-quota";
          const { id = null, acceptedAt = now } = journal[at] ?? {};
          journal[at] = store.put({ ...summary, acceptedAt }, body, id);
        }
        return undefined;
      });
      journals.set(member, journal);
      return refusal;
    },
  };
}
