/** Derives validator set changes from the handovers that prove them. */
import type { Member } from "../consensus/types.ts";
import type { TrustAnchor } from "../ledger/settlement-proof.ts";
import { decodeHandover } from "../ledger/settlement-proof-codec.ts";
import { parseHandoverSet } from "../ledger/validator-set-handover.ts";
import type { Day } from "./daily-snapshot-schema.ts";

const dayMs = 86_400_000;

/** Returns the changes of the day that begins at `from`, ms since the Unix epoch. `handovers` are verified. */
export function listSetChangesOnDay(
  from: number,
  { config }: TrustAnchor,
  handovers: readonly { readonly bytes: Uint8Array }[],
): Day["changes"] {
  const later = handovers.flatMap(({ bytes }): SetInTime[] => {
    const handover = decodeHandover(bytes);
    const set = handover && parseHandoverSet(handover);
    return set ? [{ epoch: set.epoch, time: handover.header.time, members: set.members }] : [];
  });
  return listSetChanges([{ epoch: 0, time: 0, members: config.members }, ...later], from, from + dayMs);
}

interface SetInTime {
  readonly epoch: number;
  /** Time of a block that this set made final, ms since the Unix epoch. */
  readonly time: number;
  readonly members: readonly Member[];
}

/**
 * Returns the changes within a period, ms since the Unix epoch. `sets` begin with the one of genesis; an epoch may be
 * missing, whose changes then count with the next.
 */
export function listSetChanges(sets: readonly SetInTime[], from: number, until: number): Day["changes"] {
  return sets.flatMap(({ epoch, time, members }, i) => {
    const before = new Map(sets[i - 1]?.members.map((member) => [member.id, textOf(member)]));
    if (i === 0 || time < from || time >= until) return [];
    const now = new Map(members.map((member) => [member.id, textOf(member)]));
    const joined = [...now.keys()].filter((seat) => !before.has(seat));
    const left = [...before.keys()].filter((seat) => !now.has(seat));
    const changed = [...now].flatMap(([seat, text]) => (before.has(seat) && before.get(seat) !== text ? [seat] : []));
    return joined.length + left.length + changed.length === 0 ? [] : [{ epoch, time, joined, left, changed }];
  });
}

const textOf = ({ blsKey, peerKey, power, region, zones }: Member) =>
  JSON.stringify([blsKey, peerKey, power, region, zones]);
