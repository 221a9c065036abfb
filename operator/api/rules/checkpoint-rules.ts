/** Rules about several fields of a SwarmCheckpoint. */
import { isDeepStrictEqual } from "node:util";
import type { z } from "zod";
import type { destination as destinationSchema } from "../spec/storage.ts";
import type { ChangeRule, Rule } from "./rule.ts";

/** The fields of a SwarmCheckpoint's spec that the rules read. */
interface Spec {
  readonly swarm: string;
  readonly height?: number | undefined;
  readonly destination?: z.infer<ReturnType<typeof destinationSchema>> | undefined;
}

/** Rules about one spec, checked at admission. */
export const checkpointRules: readonly Rule<Spec>[] = [
  {
    field: "destination",
    cel: "!has(self.destination) || has(self.destination.pvc) != has(self.destination.s3)",
    sentence: "Set exactly one of pvc and s3, or remove destination to use the swarm's.",
    holds: ({ destination }) => !destination || (destination.pvc !== undefined) !== (destination.s3 !== undefined),
  },
  {
    field: "destination.s3",
    cel: "!has(self.destination) || !has(self.destination.s3) || has(self.destination.s3.endpoint) || self.destination.s3.region != ''",
    sentence: "The store has no address. Set region for AWS, or endpoint for another store.",
    holds: ({ destination }) =>
      destination?.s3 === undefined || destination.s3.endpoint !== undefined || destination.s3.region !== "",
  },
];

const immutableMessage =
  "This cannot change: a checkpoint has one swarm, height and destination. Create another SwarmCheckpoint.";

function immutableRule(field: "swarm" | "height" | "destination", optional: boolean): ChangeRule<Spec> {
  const equal = `self.${field} == oldSelf.${field}`;
  return {
    field,
    cel: optional ? `has(self.${field}) == has(oldSelf.${field}) && (!has(self.${field}) || ${equal})` : equal,
    sentence: immutableMessage,
    holds: (now, before) => isDeepStrictEqual(now[field], before[field]),
  };
}

/** Rules about a change of the spec, checked at admission. */
export const checkpointChangeRules: readonly ChangeRule<Spec>[] = [
  immutableRule("swarm", false),
  immutableRule("height", true),
  immutableRule("destination", true),
];
