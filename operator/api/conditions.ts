/** Conditions as in the Kubernetes API. */
import { z } from "zod";
import { type ConditionValue, progressConditions } from "./progress.ts";
import { anyText, listMap } from "./spec/schema-field-builders.ts";

/** Conditions of a ValidatorSwarm. Those about parts that the swarm does not have are absent, and so are routine ones. */
export const swarmConditions = {
  Ready:
    "Every desired seat is voting, and a gateway accepts payments. It stays true while the operator restarts a seat or hands it over. Absent in hibernation.",
  ...progressConditions,
  GenesisMatches: "Present, and false, when the chain did not start from the spec's `genesis`.",
  ValidatorsRunning:
    "Every seat votes, and every validator's pod runs, those of greens and canaries too. Absent while it holds.",
  PlacementSatisfied: "The current validator set satisfies `placement`. Absent while it holds.",
  QuorumAvailable: "Enough voting power is seen voting to form a quorum.",
  RolloutHealthy: "No rollout is halted or rolled back. Absent while there is none.",
  EvictionAllowed: "A seat's pod may be evicted now, for example by `kubectl drain`. Absent while it holds.",
  ZonesAvailable:
    "More than two thirds of each residency zone's power votes, so its payments can settle. Absent while it holds.",
  GatewaysAvailable:
    "A gateway of each group accepts payments, and no bank's controls forbid it to. The message says why others, or the netting writer, do not, and for which banks nobody can call. Absent while all is well.",
  ArchiversRunning: "Every archiver's pod is ready, and reaches its stores.",
  Linked:
    "At a shard, packets of the last minute have arrived in both directions, and no money is withheld. At a hub, that holds for every shard. The reason `AwaitsHub` means that a shard takes no payments, and `AwaitsShards` that a restored hub takes none.",
  AuditSealed: "Present, and false, when `audit.auditorKey` is missing or that of a sample.",
  HistoryKept: "Present, and false, when the swarm has no `archive`. The message says what it will forget.",
  CheckpointFresh:
    "The newest verified checkpoint is younger than `checkpoints.maxAgeSeconds`, and the newest run verified its checkpoint, stored the audit trails and removed old ones.",
  WrappingKeyAvailable:
    "The Secret has the key that opens validators' and archivers' volumes. Present during a rotation, and whenever that is not known to hold. With the reason `Rotated`, no volume needs the previous key.",
  CapacitySufficient:
    "The memory and volumes of the spec carry `capacity.paymentsPerDay`. If not, the swarm still runs. Absent while it holds.",
} as const;

/** The reasons with which a condition only says that all is as usual. */
const routineReasons: { readonly [Type in keyof typeof swarmConditions]?: readonly string[] } = {
  ValidatorsRunning: ["Running"],
  PlacementSatisfied: ["Placed"],
  RolloutHealthy: ["UpToDate"],
  EvictionAllowed: ["SufficientSeats", "NotRunning"],
  ZonesAvailable: ["ZonesVoting"],
  GatewaysAvailable: ["GatewaysServing"],
  CapacitySufficient: ["Sufficient"],
};

/** Whether a condition has nothing to report. The status leaves these out, and `swarm explain` shows them. */
export const isRoutine = ({ type, status, reason }: ConditionValue<keyof typeof swarmConditions>): boolean =>
  status === "True" && routineReasons[type]?.includes(reason) === true;

/** Conditions of a SwarmCheckpoint. */
export const checkpointConditions = {
  ...progressConditions,
  Complete: "The manifest and all chunks are written, and were read back.",
  Verified: "A scratch validator was restored from the checkpoint and reached a later certified state root.",
  TrailsStored: "The missing parts of the validators' audit trails were uploaded to the store.",
} as const;

/** Removes conditions that are not in the table from a stored status: a newer release may have written them. */
export function withoutUnknownConditions(status: unknown, table: Readonly<Record<string, string>>): unknown {
  const { conditions } = Object(status);
  if (!Array.isArray(conditions)) return status;
  return { ...Object(status), conditions: conditions.filter((each) => Object(each).type in table) };
}

/** Schema of a list of conditions, whose types are the table's keys. */
export function conditionsSchema<Type extends string>(table: Readonly<Record<Type, string>>) {
  const types = Object.keys(table) as [Type, ...Type[]];
  const condition = z.strictObject({
    type: z.enum(types).meta({ description: "Name of the condition." }),
    status: z.enum(["True", "False", "Unknown"]).meta({ description: "Whether the condition holds." }),
    reason: z
      .string()
      .regex(/^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$/)
      .min(1)
      .max(1_024)
      .meta({ description: "Why the condition has this status, one word in CamelCase." }),
    message: anyText(32_768).meta({ description: "What happened and, if needed, what to do next." }),
    observedGeneration: z.int().min(0).meta({ description: "Generation of the spec that the condition describes." }),
    lastTransitionTime: z.iso.datetime().meta({ description: "When `status` last changed." }),
  });
  const description = types.map((type) => `${type}: ${table[type]}`).join(" ");
  return listMap(condition, ["type"], types.length).default([]).meta({ description });
}
