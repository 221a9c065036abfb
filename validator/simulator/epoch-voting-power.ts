/** The power by which an epoch counts votes, computed by the checkers independently of the members. */

import { type FaultModel, power } from "../../protocol/consensus/types.ts";
import { computeThresholds } from "../../protocol/consensus/voting-power.ts";

export interface Electorate {
  /** Power by seat. */
  readonly powers: readonly number[];
  /** Power that may be faulty. */
  readonly fault: number;
  readonly quorum: number;
}

export function electorateOf(powers: readonly number[], faultModel?: FaultModel): Electorate {
  const fault = faultPower(powers, faultModel);
  return { powers, fault, quorum: powers.reduce((sum, units) => sum + units, 0) - fault };
}

export function hasQuorum(electorate: Electorate | undefined, seats: Iterable<number>): boolean {
  if (!electorate) return false;
  let signed = 0;
  for (const seat of seats) signed += electorate.powers[seat] ?? 0;
  return signed >= electorate.quorum;
}

export function faultPower(powers: readonly number[], faultModel: FaultModel = "Byzantine"): number {
  return computeThresholds(
    powers.map((units) => ({ power: power(units) })),
    faultModel,
  ).fault;
}
