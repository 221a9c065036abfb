/** Computes voting power: the fault budget of a total, and the terms in CEL from which rules about a spec are built. */
import { maxRegions } from "../spec/regions.ts";
import type { ValidatorSwarmSpec } from "../spec/spec.ts";

/** F, the largest power that may fail, and Q, the power that a decision needs (docs/decisions/consensus.md). */
export function faultBudget(total: number, faultModel: ValidatorSwarmSpec["faultModel"]): { F: number; Q: number } {
  const F = Math.floor((total - 1) / (faultModel === "Byzantine" ? 3 : 2));
  return { F, Q: total - F };
}

/**
 * Positions of the listed regions, as a literal list as long as `spec.regions` can be, because an API server cannot
 * bound the cost of `indexOf` or of counting.
 */
const positions = `[${Array.from({ length: maxRegions }, (_, i) => i).join(", ")}].filter(i, i < size(self.regions))`;
/**
 * CEL for the number of seats of a region: the first regions take one more when seats do not divide evenly. `i` is a
 * CEL expression for the region's position, `seats` one for the total.
 */
const celSeatsOf = (i: string, seats = "self.replicas") =>
  `(${seats} / size(self.regions) + (${i} < ${seats} % size(self.regions) ? 1 : 0))`;

/**
 * CEL for the weights in a list of entries of `spec.regions`. It fills in the default, because an API server does not
 * do that inside lists.
 */
const celWeights = (regions = "self.regions") => `${regions}.map(r, has(r.weight) ? r.weight : 1)`;

/** Terms in CEL; `self` is the spec. */
export const cel = {
  /** `i` is a CEL expression for the position of a listed region. */
  weight: (i: string) => `${celWeights()}[${i}]`,
  /** F of all regions together. */
  fault: `(${celWeights()}.sum() - 1) / (self.faultModel == 'Byzantine' ? 3 : 2)`,
  regionNames: "self.regions.map(r, r.name)",
  /** `name` is a CEL expression of type string. */
  powerOf: (name: string) => `${celWeights(`self.regions.filter(r, r.name == ${name})`)}.sum()`,
  positions,
  seatsOf: celSeatsOf,
  /** Power of the lightest seat; a region's weight is split evenly among its seats. */
  lightestSeat: `${positions}.map(i, ${celWeights()}[i] / (${celSeatsOf("i")} > 0 ? ${celSeatsOf("i")} : 1)).min()`,
} as const;
