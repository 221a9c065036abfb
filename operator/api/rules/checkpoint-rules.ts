/** Rules about several fields of a SwarmCheckpoint. */
import type { ChangeRule, Rule } from "./rule.ts";

/** Rules about one spec, checked at admission. */
export const checkpointRules: readonly Rule[] = [
  {
    field: "destination",
    cel: "!has(self.destination) || has(self.destination.pvc) != has(self.destination.s3)",
    sentence: "Set exactly one of pvc and s3, or remove destination to use the swarm's.",
  },
  {
    field: "destination.s3",
    cel: "!has(self.destination) || !has(self.destination.s3) || has(self.destination.s3.endpoint) || self.destination.s3.region != ''",
    sentence: "The store has no address. Set region for AWS, or endpoint for another store.",
  },
];

const immutableMessage =
  "This cannot change: a checkpoint has one swarm, height and destination. Create another SwarmCheckpoint.";

function immutableRule(field: "swarm" | "height" | "destination", optional: boolean): ChangeRule {
  const equal = `self.${field} == oldSelf.${field}`;
  return {
    field,
    cel: optional ? `has(self.${field}) == has(oldSelf.${field}) && (!has(self.${field}) || ${equal})` : equal,
    sentence: immutableMessage,
  };
}

/** Rules about a change of the spec, checked at admission. */
export const checkpointChangeRules: readonly ChangeRule[] = [
  immutableRule("swarm", false),
  immutableRule("height", true),
  immutableRule("destination", true),
];
