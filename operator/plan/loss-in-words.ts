/** Says why a validator counts as lost. */
import type { LossReason } from "./observed-state-types.ts";

/** Each is a clause about the validator, without a full stop. */
export const lossInWords: Readonly<Record<LossReason, string>> = {
  "volume-gone": "its volume is gone",
  "keys-differ": "its volume contains other keys than it was created with",
  retired: "its record of past votes is missing or outdated",
  quarantined: "its ledger differs from that of the other validators",
  "node-unreachable": "its node does not answer",
  unscheduled: "no node can run its pod",
  corrupt: "its volume is damaged",
  replaced: "it is marked for replacement",
  "rolled-back": "its rollout was rolled back",
};
