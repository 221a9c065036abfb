/** What is fixed about a world before anything runs. */
import type { FaultModel } from "../../protocol/consensus/types.ts";
import type { RuleBook } from "../../protocol/ledger/rules-by-version.ts";
import type { Roles } from "../../protocol/ledger/state/membership/region-roles.ts";
import type { Layout } from "./other-chains.ts";
import type { SimClockOptions } from "./ports/sim-clock.ts";
import type { Strategy } from "./strategies/strategy.ts";
import { zoneBlocking } from "./strategies/zone-blocking.ts";

export interface Scenario {
  readonly seed: number;
  /** Names of the features that were drawn (`features/all.ts`). */
  readonly features: readonly string[];
  readonly powers: readonly number[];
  /** `Crash`: no Byzantine members, and a quorum is a majority. */
  readonly faultModel: FaultModel;
  /** Strategies of the faulty members, by seat. Their power is at most F. */
  readonly faulty: ReadonlyMap<number, Strategy>;
  /** Region of each member. */
  readonly regions: readonly string[];
  readonly roles?: Roles;
  /** Members of the residency zone at the chain's beginning; empty if there is no zone. */
  readonly zone: readonly number[];
  /** True if each process of a twin reaches only its own side, false if both reach everyone. */
  readonly divided: boolean;
  readonly clocks: readonly SimClockOptions[];
  /** Longest sync of each member's disk during the hostile phase, virtual ms. */
  readonly syncDelays: readonly number[];
  readonly parameters: Record<string, number | string>;
  readonly segmentBytes: number;
  /** Number of rounds of load and faults. */
  readonly rounds: number;
  /** Round in which a learner named in genesis starts with an empty volume; undefined if there is none. */
  readonly newcomer: number | undefined;
  /** True if the chain grows before the first round until members have dropped the blocks of its first epochs. */
  readonly aged: boolean;
  /** True if each seat is a site, with an owner and an operator. */
  readonly sites?: boolean;
  /** Member whose site governance wants to expel. */
  readonly leaver?: number;
  /** Size of the governance set; absent: one key. */
  readonly governors?: { readonly threshold: number; readonly keys: number };
  readonly links?: Layout;
  readonly seals?: boolean;
  readonly secondKeys?: boolean;
  /** The protocol versions that members know; absent: this release's. */
  readonly rules?: RuleBook;
  /** True if members keep audit trails. */
  readonly trails: boolean;
  /** True if a disk fails for moments at random writes during the hostile phase: the newcomer's, if there is one. */
  readonly flakyDisk: boolean;
}

/** Returns one line that names the features, the faulty members and their strategies. */
export function describeScenario(scenario: Scenario): string {
  const { powers, faultModel, faulty, zone, parameters, divided, newcomer, aged } = scenario;
  const mix = [...faulty].map(
    ([seat, { name, twin }]) => `${seat} ${name}${twin ? (divided ? " (divided)" : " (heard by all)") : ""}`,
  );
  const words = Object.entries(parameters).map(([name, value]) => `${name} ${value}`);
  const parts = [
    `with ${scenario.features.join(",") || "no feature"}`,
    `powers ${powers.join(" ")}`,
    faultModel === "Crash" && "majorities decide",
    `faulty: ${mix.join(", ") || "none"}`,
    scenario.roles && `primary ${scenario.roles.primary}`,
    scenario.links && `chain ${scenario.links.here}, homes ${scenario.links.homes.join(" ")}`,
    zone.length > 0 && `zone of ${zone.join(" ")}`,
    newcomer !== undefined && `a learner comes ${aged ? "late, " : ""}in round ${newcomer}`,
    words.join(", "),
  ];
  return parts.filter(Boolean).join("; ");
}

/** Name of the zone, which has index 1 in messages. */
export const zoneName = "EU";

export const isZoneBlocked = ({ faulty }: Scenario): boolean => faulty.values().some((each) => each === zoneBlocking);
