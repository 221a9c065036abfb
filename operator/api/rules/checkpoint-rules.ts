/** Rules about several fields of a SwarmCheckpoint. */
import type { ChangeRule, Rule } from "./rule.ts";

/** Rules about one spec, checked at admission. */
export const checkpointRules: readonly Rule[] = [
  {
    field: "destination",
    cel: "!has(self.destination) || has(self.destination.pvc) != has(self.destination.s3)",
    sentence: "Set exactly one of pvc and s3, or remove destination to use the swarm's.",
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
