/** Changes of seats as differences, so that a transaction's size does not depend on the size of the set. */
import { z } from "zod";
import type { Member } from "../../../consensus/types.ts";
import { canonicalJson } from "../../canonical-json.ts";
import { memberSchema } from "../genesis.ts";
import { maxMembers } from "../membership/seat-limits.ts";

const { id, zones } = memberSchema.shape;

export const seatChangesSchema = z.strictObject({
  /** New seats with all their fields, and existing seats with the fields that change. */
  members: z
    .array(memberSchema.partial().extend({ id, zones: zones.unwrap().optional() }))
    .max(maxMembers)
    .default([]),
  remove: z.array(id).max(maxMembers).default([]),
});

export type SeatChanges = z.output<typeof seatChangesSchema>;
export type SeatDocument = z.output<typeof memberSchema>;

/** Returns the set's members with their proofs of possession and their sites. */
export function seatDocuments(set: {
  readonly members: readonly Member[];
  readonly possession: readonly string[];
  readonly siteOf: Readonly<Record<string, string>>;
}): readonly SeatDocument[] {
  return set.members.map((member, i) => ({
    ...member,
    zones: [...member.zones],
    proofOfPossession: set.possession[i] ?? "",
    site: set.siteOf[member.id],
  }));
}

/**
 * Returns the seats after the changes, or the reason why the changes do not fit them. New seats take the positions of
 * removed ones, and otherwise come last.
 */
export function applySeatChanges(
  seats: readonly SeatDocument[],
  { members, remove }: SeatChanges,
): readonly SeatDocument[] | string {
  const named = [...members.map((each) => each.id), ...remove];
  const repeated = named.find((name, i) => named.indexOf(name) < i);
  if (repeated !== undefined) return `${repeated} is named twice`;
  const byName = new Map(seats.map((seat) => [seat.id, seat]));
  const unknown = remove.find((name) => !byName.has(name));
  if (unknown !== undefined) return `no seat ${unknown}`;
  const added: SeatDocument[] = [];
  for (const change of members) {
    const { data, error } = memberSchema.safeParse({ ...byName.get(change.id), ...change });
    if (!data) return `${change.id} needs ${error.issues.map(({ path }) => path[0]).join(", ")}`;
    if (byName.has(change.id)) byName.set(change.id, data);
    else added.push(data);
  }
  const kept = [...byName.values()].flatMap((seat) => (remove.includes(seat.id) ? (added.shift() ?? []) : seat));
  return [...kept, ...added];
}

type SeatInput = z.input<typeof memberSchema>;

/** Returns the smallest changes that lead from one list of seats to another. */
export function diffSeats(from: readonly SeatInput[], to: readonly SeatInput[]) {
  const before = new Map<string, Readonly<Record<string, unknown>>>(from.map((seat) => [seat.id, seat]));
  const members = to.flatMap((seat): (Partial<SeatInput> & Pick<SeatInput, "id">)[] => {
    const changed = Object.entries(seat).filter(
      ([field, value]) =>
        value !== undefined && canonicalJson(value) !== canonicalJson(before.get(seat.id)?.[field] ?? null),
    );
    return changed.length > 0 ? [{ ...Object.fromEntries(changed), id: seat.id }] : [];
  });
  return { members, remove: [...before.keys()].filter((name) => to.every((seat) => seat.id !== name)) };
}
