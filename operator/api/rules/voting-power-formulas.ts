/** Computes voting power from a spec, in TypeScript and in CEL. */
import { maxRegions } from "../spec/regions.ts";
import type { ValidatorSwarmSpec } from "../spec/spec.ts";

type PowerSpec = Pick<ValidatorSwarmSpec, "regions" | "faultModel">;

/** F, the largest power that may fail, and Q, the power that a decision needs (docs/decisions/consensus.md). */
export function faultBudget(total: number, faultModel: ValidatorSwarmSpec["faultModel"]): { F: number; Q: number } {
  const F = Math.floor((total - 1) / (faultModel === "Byzantine" ? 3 : 2));
  return { F, Q: total - F };
}

/** F of all regions in the spec. */
export const faultOf = (spec: PowerSpec) =>
  faultBudget(
    regionNames(spec).reduce((sum, name) => sum + powerOf(spec, name), 0),
    spec.faultModel,
  ).F;

/** Power of a region in the spec. */
export const powerOf = ({ regions }: PowerSpec, name: string) =>
  regions.find((each) => each.name === name)?.weight ?? 0;

export const regionNames = ({ regions }: PowerSpec): readonly string[] => regions.map(({ name }) => name);

/** Number of seats of the region at this position: the first regions take one more when seats do not divide evenly. */
export function seatsOf(region: number, replicas: number, regions: number): number {
  return Math.floor(replicas / regions) + (region < replicas % regions ? 1 : 0);
}

/** Power of the lightest seat; a region's weight is split evenly among its seats. */
export const minSeatPower = ({ regions, replicas }: Pick<ValidatorSwarmSpec, "regions" | "replicas">) =>
  Math.min(...regions.map(({ weight }, i) => Math.floor(weight / Math.max(1, seatsOf(i, replicas, regions.length)))));

/**
 * Positions of the listed regions, as a literal list as long as `spec.regions` can be, because an API server cannot
 * bound the cost of `indexOf` or of counting.
 */
const positions = `[${Array.from({ length: maxRegions }, (_, i) => i).join(", ")}].filter(i, i < size(self.regions))`;
/** CEL for the number of seats of a region. `i` is a CEL expression for its position, `seats` one for the total. */
const celSeatsOf = (i: string, seats = "self.replicas") =>
  `(${seats} / size(self.regions) + (${i} < ${seats} % size(self.regions) ? 1 : 0))`;

/**
 * CEL for the weights in a list of entries of `spec.regions`. It fills in the default, because an API server does not
 * do that inside lists.
 */
const celWeights = (regions = "self.regions") => `${regions}.map(r, has(r.weight) ? r.weight : 1)`;

/** CEL equivalents of the functions above; `self` is the spec. */
export const cel = {
  /** `i` is a CEL expression for the position of a listed region. */
  weight: (i: string) => `${celWeights()}[${i}]`,
  fault: `(${celWeights()}.sum() - 1) / (self.faultModel == 'Byzantine' ? 3 : 2)`,
  regionNames: "self.regions.map(r, r.name)",
  /** `name` is a CEL expression of type string. */
  powerOf: (name: string) => `${celWeights(`self.regions.filter(r, r.name == ${name})`)}.sum()`,
  positions,
  seatsOf: celSeatsOf,
  lightestSeat: `${positions}.map(i, ${celWeights()}[i] / (${celSeatsOf("i")} > 0 ? ${celSeatsOf("i")} : 1)).min()`,
} as const;
