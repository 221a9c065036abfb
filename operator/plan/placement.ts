/**
 * Places the seats and gives them power. A region's power is its weight, split among its seats, so that scaling moves
 * power inside a region and never between regions. An impossible request is refused with the numbers and the nearest
 * request that is possible.
 */

import type { FaultModel } from "../../protocol/consensus/types.ts";
import { power } from "../../protocol/consensus/types.ts";
import { computeThresholds, coversResidency } from "../../protocol/consensus/voting-power.ts";
import { countOf, tolerableLoss } from "../api/wording.ts";
import type { PodLocation } from "./actions.ts";
import { type Desired, seatName, seatsOf, splitPower } from "./desired-state.ts";
import type { Node } from "./observed-state-types.ts";

/** One seat of the layout. */
export interface SeatPlan {
  readonly id: string;
  readonly region: string;
  readonly power: number;
  readonly zones: readonly string[];
  readonly place: PodLocation;
}

export type Layout =
  | { readonly kind: "placed"; readonly seats: readonly SeatPlan[]; readonly message: string }
  | { readonly kind: "refused"; readonly reason: string; readonly message: string };

interface WeightedMember {
  readonly id: string;
  readonly power: number;
  readonly region: string;
}

interface Zoned {
  readonly zones: readonly string[];
}

export const powerOf = (members: readonly { readonly power: number }[]): number =>
  members.reduce((sum, { power }) => sum + power, 0);

/** Power that the members hold in the region. */
export const regionPower = (members: readonly WeightedMember[], region: string): number =>
  powerOf(members.filter((member) => member.region === region));

/** F of these powers, in whole units. */
export function faultPower(members: readonly { readonly power: number }[], faultModel: FaultModel): number {
  return computeThresholds(
    members.map((member) => ({ power: power(member.power) })),
    faultModel,
  ).fault;
}

type Placed = WeightedMember & Zoned;

/** Places every seat, or says why that is impossible. `others`: the members that run elsewhere. */
export function solveLayout(desired: Desired, nodes: readonly Node[] | undefined, others?: readonly Placed[]): Layout {
  return findRefusal(desired, nodes) ?? placeSeats(desired, nodes, others);
}

function placeSeats(desired: Desired, nodes: readonly Node[] | undefined, others?: readonly Placed[]): Layout {
  const seats = desired.regions.flatMap((region, i) => {
    const count = seatsOf(i, desired.replicas, desired.regions.length);
    const places = spreadSeats(region.name, count, nodes);
    return splitPower(region.weight, count).map(
      (share, n): SeatPlan => ({
        id: seatName(desired.seatPrefix, region.name, n),
        region: region.name,
        power: share,
        zones: region.zones,
        place: places[n] ?? { region: region.name, zone: undefined, node: undefined },
      }),
    );
  });
  const message =
    desired.site && !others
      ? `${countOf(seats.length, "seat")} in ${countOf(desired.regions.length, "region")}; \`swarm site found\` checks the whole chain.`
      : describeLayout([...seats, ...(others ?? [])], desired.faultModel);
  return { kind: "placed", seats, message };
}

/** Says which failures the members of a chain survive. */
export function describeLayout(all: readonly Placed[], faultModel: FaultModel): string {
  const fault = faultPower(all, faultModel);
  const [heaviestName, heaviest] = regionPowers(all).toSorted((a, b) => b[1] - a[1])[0] ?? ["", 0];
  const seat = all.find((each) => each.power > fault);
  const shape = `${countOf(all.length, "seat")} in ${countOf(regionPowers(all).length, "region")}`;
  if (seat)
    return `${shape}; payments stop without ${seat.id}, so the operator cannot replace it: for development only.`;
  return heaviest <= fault
    ? `${shape}; any one region may be lost, at the cost of a short pause.${describeZoneRisks(all)}`
    : `${shape}; losing region ${heaviestName} stops payments until it is back.${describeZoneRisks(all)}`;
}

/**
 * Warns of residency zones that one seat or one region can halt: a zone's payments are ordered only with the
 * signatures of more than two thirds of its power.
 */
function describeZoneRisks(all: readonly (WeightedMember & Zoned)[]): string {
  const zones = [...byZone(all)];
  const haltedBy = (held: (inside: readonly WeightedMember[]) => readonly number[]) =>
    zones.flatMap(([zone, inside]) => {
      const powers = held(inside);
      const total = powers.reduce((sum, each) => sum + each, 0);
      return powers.some((each) => !coversResidency(total - each, total)) ? [zone] : [];
    });
  const bySeat = haltedBy((inside) => inside.map((each) => each.power));
  const byRegion = haltedBy((inside) => regionPowers(inside).map(([, held]) => held));
  const warn = (halted: readonly string[], why: string) =>
    halted.length === 0 ? "" : ` Payments private to ${halted.join(" and ")} wait while ${why}.`;
  const seatWarning = warn(bySeat, "one of its seats does not sign; with four equal seats they would not");
  const byRegionOnly = byRegion.filter((zone) => !bySeat.includes(zone));
  return seatWarning + warn(byRegionOnly, "a region of it is away");
}

/** Spreads the seats of one region over its zones and their nodes: the least used first, ties by name. */
function spreadSeats(region: string, count: number, nodes: readonly Node[] | undefined): readonly PodLocation[] {
  const own = (nodes ?? []).filter((node) => node.region === region);
  const usable = own.filter((node) => node.reachable && !node.cordoned);
  const from = (usable.length > 0 ? usable : own).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const zones = [...new Set(from.map((node) => node.zone))].sort();
  const used = new Map<string, number>();
  return Array.from({ length: count }, (_, i) => {
    const zone = zones[i % Math.max(1, zones.length)];
    const node = from
      .filter((each) => each.zone === zone)
      .reduce<Node | undefined>(
        (best, each) => (best === undefined || usedBy(used, each) < usedBy(used, best) ? each : best),
        undefined,
      );
    if (node) used.set(node.name, usedBy(used, node) + 1);
    return { region, zone, node: node?.name };
  });
}
const usedBy = (used: ReadonlyMap<string, number>, node: Node) => used.get(node.name) ?? 0;

type Rule = (desired: Desired, nodes: readonly Node[] | undefined) => Layout | undefined;
const refuse = (reason: string, message: string): Layout => ({ kind: "refused", reason, message });

/** Rules in order; the first that refuses names the reason. */
const rules: readonly Rule[] = [
  function everyRegionHasASeat({ replicas, regions }) {
    if (regions.length === 0)
      return refuse("NoRegion", "The spec names no region that the chain grants. Name at least one.");
    if (replicas >= regions.length) return undefined;
    return refuse(
      "TooFewSeats",
      `${replicas} seats cannot fill ${regions.length} regions. Set replicas to at least ${regions.length}, or name ${replicas} regions.`,
    );
  },
  function everySeatHasPower({ replicas, regions }) {
    for (const [i, region] of regions.entries()) {
      const seats = seatsOf(i, replicas, regions.length);
      if (region.weight < seats)
        return refuse(
          "WeightTooSmall",
          `Region ${region.name} has weight ${region.weight} for ${seats} seats: one would have no voting power. Multiply every weight by ${Math.ceil(seats / Math.max(1, region.weight))}, or ask for at most ${region.weight * regions.length} replicas.`,
        );
    }
    return undefined;
  },
  function everyRegionMayBeLost(desired) {
    if (!desired.surviveRegionLoss) return undefined;
    const all = weights(desired);
    const fault = faultPower(all, desired.faultModel);
    const regions = regionPowers(all);
    const heavy = regions.filter(([, held]) => held > fault);
    if (heavy.length === 0) return undefined;
    const [, first] = heavy[0] ?? ["", 0];
    const equal = regions.length > 1 && regions.every(([, held]) => held === first);
    const held = equal
      ? `${regions.length} equal regions hold ${first} voting power each`
      : `${heavy.map(([name, its]) => `${name} holds ${its}`).join(", ")} voting power`;
    return refuse(
      "RegionTooHeavy",
      `${held}, more than ${tolerableLoss(fault)}. ${suggestFeasibleSpec(desired, regions, heavy)}`,
    );
  },
  function everyRegionHasNodes(desired, nodes) {
    if (!nodes) return undefined;
    const empty = desired.regions.find((region) => !nodes.some((node) => node.region === region.name));
    return empty
      ? refuse(
          "RegionWithoutNodes",
          `No node is in region ${empty.name}. Add one, correct the region's node selector, or remove the region. A node belongs only to the first region that selects it.`,
        )
      : undefined;
  },
];

function findRefusal(desired: Desired, nodes: readonly Node[] | undefined): Layout | undefined {
  for (const rule of rules) {
    const layout = rule(desired, nodes);
    if (layout) return layout;
  }
  return undefined;
}

const weights = ({ regions }: Desired): readonly WeightedMember[] =>
  regions.map((region) => ({ id: region.name, power: region.weight, region: region.name }));

/** Power by region, in the order in which members first name it. */
export function regionPowers(members: readonly WeightedMember[]): readonly (readonly [string, number])[] {
  const held = new Map<string, number>();
  for (const member of members) held.set(member.region, (held.get(member.region) ?? 0) + member.power);
  return [...held];
}

/** The members in each residency zone, by its name. */
export function byZone<Seat extends Zoned>(seats: readonly Seat[]): ReadonlyMap<string, readonly Seat[]> {
  const names = [...new Set(seats.flatMap(({ zones }) => zones))].sort();
  return new Map(names.map((name) => [name, seats.filter(({ zones }) => zones.includes(name))]));
}

/** Suggests the nearest request that could be granted. */
function suggestFeasibleSpec(
  { faultModel, regions: own }: Desired,
  regions: readonly (readonly [string, number])[],
  heavy: readonly (readonly [string, number])[],
): string {
  const minRegions = faultModel === "Byzantine" ? 4 : 3;
  const words = ["", "one region", "two regions", "three regions", "four regions"];
  const options: string[] = [];
  if (regions.length < minRegions) options.push(`use ${words[minRegions]} of equal weight`);
  const total = regions.reduce((sum, [, held]) => sum + held, 0);
  const [name, held] = heavy[0] ?? ["", 0];
  const rest = total - held;
  // Largest x with x <= F(rest + x): 3x <= rest + x - 1, or 2x <= rest + x - 1.
  const maxWeight = faultModel === "Byzantine" ? Math.floor((rest - 1) / 2) : rest - 1;
  const others = regions.filter(([other]) => other !== name);
  const shrunk = faultPower([{ power: maxWeight }, ...others.map(([, its]) => ({ power: its }))], faultModel);
  const shrinks = own.some((region) => region.name === name);
  if (shrinks && maxWeight > 0 && others.every(([, its]) => its <= shrunk))
    options.push(`lower the weight of ${name} to at most ${maxWeight}`);
  options.push("set placement.surviveRegionLoss to false");
  const sentence = options.join(", or ");
  return `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}.`;
}

/**
 * Says in a sentence which guarantee holds for `from` but not for `to`; undefined when none lapses. A guarantee that
 * did not hold before cannot lapse, so that a swarm that lacks one can improve step by step.
 */
export function findLostGuarantee(
  from: readonly WeightedMember[],
  to: readonly WeightedMember[],
  { faultModel, surviveRegionLoss, requiredRegions }: Desired,
): string | undefined {
  const before = faultPower(from, faultModel);
  const after = faultPower(to, faultModel);
  if (from.every((member) => member.power <= before)) {
    const heavy = to.find((member) => member.power > after);
    if (heavy)
      return `${heavy.id} would hold ${heavy.power} voting power, more than ${tolerableLoss(after)}, so it could not be replaced`;
  }
  const held = regionPowers(from);
  const next = regionPowers(to);
  if (surviveRegionLoss && held.every(([, power]) => power <= before)) {
    const heavy = next.find(([, power]) => power > after);
    if (heavy) return `region ${heavy[0]} would hold ${heavy[1]} voting power, more than ${tolerableLoss(after)}`;
  }
  for (const [region, required] of Object.entries(requiredRegions)) {
    const had = held.find(([name]) => name === region)?.[1] ?? 0;
    const has = next.find(([name]) => name === region)?.[1] ?? 0;
    if (had >= required && has < required)
      return `region ${region} would hold ${has} of the ${required} voting power that settlement requires of it`;
  }
  return undefined;
}
