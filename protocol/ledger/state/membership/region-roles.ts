/**
 * Selects the seats that lead most views, from the regions' roles (internals/leader-reputation.md, Region roles). Whether
 * a seat is absent follows from the views of final blocks alone, so no member's report can feign or hide it.
 */
import { electLeader, isPreferred } from "../../../consensus/leader-election.ts";
import { type EpochConfig, type Header, type Member, view } from "../../../consensus/types.ts";
import { demotedIn, minChangeIntervalMs, minEpochBlocks, type Standing } from "./leader-reputation.ts";

/** Names of regions. One without seats has no effect. */
export interface Roles {
  readonly primary: string;
  readonly secondary?: string | undefined;
}

/** Turns in a row without a block after which a seat is absent. */
export const maxMissedTurns = 3;
const minHoldMs = 15_000;
/** A seat that fails within this time after the last hold gets a hold twice as long. */
const relapseMs = 3_600_000;

export interface Attendance {
  /** Preferred seats whose last turns have no block, with the number of these. */
  readonly missed: readonly { readonly id: string; readonly turns: number }[];
  /** Block time before which no absent seat returns, ms. Each return ends an epoch, so a flapping seat has to wait. */
  readonly heldUntil: number;
  /** Length of the last hold, ms. */
  readonly holdMs: number;
}

interface Seats {
  readonly members: readonly Member[];
  readonly offenders: readonly string[];
  readonly standings?: readonly Standing[] | undefined;
  readonly roles?: Roles | undefined;
  readonly absent?: readonly string[] | undefined;
}

interface Attended<S extends Seats = Seats> {
  readonly set: S;
  readonly attendance?: Attendance | undefined;
}

/**
 * Returns the primary's seats that are fit to lead, or else the secondary's. Empty if neither has any, or if no other
 * seat could take the remaining turns: leaders are then drawn as without roles.
 */
export function preferredSeats(set: Seats): readonly Member[] {
  const { members, roles, offenders, absent = [] } = set;
  if (!roles) return [];
  const demoted = demotedIn(set);
  const eligible = members.filter(({ id, power }) => power > 0 && !offenders.includes(id));
  const fit = eligible.filter(({ id }) => !demoted.has(id) && !absent.includes(id));
  const byRole = [roles.primary, roles.secondary].map((name) => fit.filter(({ region }) => region === name));
  const preferred = byRole.find((seats) => seats.length > 0) ?? [];
  return preferred.length < eligible.length ? preferred : [];
}

/** Applies what a final header shows: its proposer is present, and the leader before it may have missed its turn. */
export function recordAttendance(
  known: Attendance | undefined,
  config: EpochConfig,
  header: Header,
): Attendance | undefined {
  const attendance = known && withPresent(known, config.members[header.proposer]?.id ?? "", header.time);
  if (!config.preferred || header.parentView >= header.view - 1) return attendance;
  const leader = electLeader(config, view(header.view - 1));
  if (leader === header.proposer || !isPreferred(config, leader)) return attendance;
  return withMissed(attendance ?? fullAttendance, config.members[leader]?.id ?? "", header.time);
}

const fullAttendance: Attendance = { missed: [], heldUntil: 0, holdMs: 0 };

function withPresent(attendance: Attendance, id: string, time: number): Attendance {
  const own = attendance.missed.find((each) => each.id === id);
  if (!own || (own.turns === maxMissedTurns && time < attendance.heldUntil)) return attendance;
  return { ...attendance, missed: attendance.missed.filter((each) => each !== own) };
}

function withMissed(attendance: Attendance, id: string, time: number): Attendance {
  const own = attendance.missed.find((each) => each.id === id);
  if (own?.turns === maxMissedTurns) return attendance;
  const turns = (own?.turns ?? 0) + 1;
  const missed = [...attendance.missed.filter((each) => each !== own), { id, turns }];
  if (turns < maxMissedTurns) return { ...attendance, missed };
  // Seats that fail together are one outage.
  if (absentIn(attendance).length > 0 && time < attendance.heldUntil) return { ...attendance, missed };
  const doubled = time - attendance.heldUntil < relapseMs ? 2 * attendance.holdMs : 0;
  const holdMs = Math.min(Math.max(doubled, minHoldMs), minChangeIntervalMs);
  return { missed, heldUntil: time + holdMs, holdMs };
}

export const absentIn = (attendance: Attendance | undefined): readonly string[] =>
  attendance?.missed.filter(({ turns }) => turns === maxMissedTurns).map(({ id }) => id) ?? [];

/** Returns whether the epoch should end to change the preferred seats. `blocks`: its length. */
export function isLeadChangeDue({ set, attendance }: Attended, blocks: number): boolean {
  if (!attendance || blocks < minEpochBlocks) return false;
  const next = new Set(preferredSeats({ ...set, absent: absentIn(attendance) }));
  return next.symmetricDifference(new Set(preferredSeats(set))).size > 0;
}

/** Records the absent seats in the next epoch's set, and forgets those that have left or lost their role. */
export function applyAttendance<S extends Seats>({ set, attendance }: Attended<S>): Attended<S> {
  if (!attendance) return { set };
  const regions = [set.roles?.primary, set.roles?.secondary];
  const seats = set.members.filter(({ power, region }) => power > 0 && regions.includes(region));
  const kept = { ...attendance, missed: attendance.missed.filter((each) => seats.some(({ id }) => id === each.id)) };
  const absent = absentIn(kept);
  return { set: { ...set, absent: absent.length > 0 ? absent : undefined }, attendance: kept };
}
