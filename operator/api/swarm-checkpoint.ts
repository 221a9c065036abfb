/** `SwarmCheckpoint`, group `validatorswarm.io`, version `v1alpha1`: a checkpoint kept outside the validators' volumes. */
import { z } from "zod";
import { apiVersion, metadata, parseStored, withoutNulls } from "./common.ts";
import { checkpointConditions, conditionsSchema, withoutUnknownConditions } from "./conditions.ts";
import { checkpointChangeRules, checkpointRules } from "./rules/checkpoint-rules.ts";
import { evaluateChangeRules, evaluateRules } from "./rules/rule.ts";
import { anyText, integer, shortName } from "./spec/schema-field-builders.ts";
import { destination, resolvedDestination } from "./spec/storage.ts";
import { issueToProblems, type Problem } from "./validation-errors.ts";

/** Schema of the spec. */
export const checkpointSpec = z.strictObject({
  swarm: shortName().meta({ description: "ValidatorSwarm whose checkpoint this is, in the same namespace." }),
  height: integer(1, 9_007_199_254_740_991)
    .optional()
    .meta({ description: "Height of the checkpoint, blocks. Default: the newest when work on it begins." }),
  destination: destination.optional().meta({
    description:
      "Where the checkpoint is written: exactly one of pvc and s3. A bucket must lie in one of the swarm's `objectStores`. Default: the swarm's `checkpoints.destination`.",
  }),
  verifyByRestore: z.boolean().default(true).meta({
    description:
      "Whether the checkpoint is verified: restored into a scratch validator that replays blocks up to a later certified state root.",
  }),
  deletionPolicy: z.enum(["Retain", "Delete"]).default("Retain").meta({
    description: "What happens to the written checkpoint when this object is deleted. Object Lock takes precedence.",
  }),
});

const count = () => z.int().min(0);
const digest = () => anyText(64);

/** Schema of the status, which is absent until work on the checkpoint begins. */
export const checkpointStatus = z.strictObject({
  observedGeneration: count().default(0).meta({ description: "Generation of the spec that this status describes." }),
  conditions: conditionsSchema(checkpointConditions),
  chainId: digest().default("").meta({ description: "ID of the checkpoint's chain, hexadecimal." }),
  height: count().optional().meta({ description: "Height of the checkpoint, blocks." }),
  blockTime: z.iso.datetime().optional().meta({ description: "Time of the block at that height." }),
  epoch: count().optional().meta({ description: "Epoch of the checkpoint." }),
  stateRoot: digest().optional().meta({ description: "State root that a quorum certified, hexadecimal." }),
  attempts: count().default(0).meta({ description: "Attempts to write or verify the checkpoint so far." }),
  destination: resolvedDestination.optional().meta({
    description: "Where the checkpoint is written. A restore looks there, even if the swarm's destination has changed.",
  }),
  manifest: anyText(1_024).optional().meta({ description: "Key or path of the manifest at the destination." }),
  manifestDigest: digest().optional().meta({ description: "SHA-256 of the manifest, hexadecimal." }),
  chunks: count().optional().meta({ description: "Number of chunks written." }),
  bytes: count().optional().meta({ description: "Size of manifest and chunks, bytes." }),
  startedAt: z.iso.datetime().optional().meta({ description: "When work on the checkpoint began." }),
  completedAt: z.iso.datetime().optional().meta({ description: "When the checkpoint was written and read back." }),
  verification: z
    .strictObject({
      verifiedAt: z.iso.datetime().meta({ description: "When the checkpoint was verified." }),
      replayedTo: count().meta({ description: "Height that the scratch validator reached, blocks." }),
      stateRoot: digest().meta({ description: "Certified state root that it reached there, hexadecimal." }),
    })
    .optional()
    .meta({ description: "Proof that the checkpoint can be restored." }),
});

const swarmCheckpointSchema = z.strictObject({
  apiVersion: z.literal(apiVersion),
  kind: z.literal("SwarmCheckpoint"),
  metadata,
  spec: checkpointSpec,
  status: z.unknown().optional(),
});

/** Spec of a checkpoint, with every default filled in. */
type SwarmCheckpointSpec = z.infer<typeof checkpointSpec>;
/** Progress and result of a checkpoint. */
export type SwarmCheckpointStatus = z.infer<typeof checkpointStatus>;
/** A checkpoint with every default filled in. */
export type SwarmCheckpoint = Omit<z.infer<typeof swarmCheckpointSchema>, "status"> & {
  readonly status?: SwarmCheckpointStatus;
};

export type CheckpointResult =
  | { readonly kind: "ok"; readonly checkpoint: SwarmCheckpoint }
  | { readonly kind: "invalid"; readonly problems: readonly Problem[] };

/** Reads an object's status; undefined before work on the checkpoint begins, and when the status is damaged. */
export const readCheckpointStatus = (written: unknown): SwarmCheckpointStatus | undefined =>
  parseStored(checkpointStatus, withoutUnknownConditions(written, checkpointConditions)).data;

/**
 * Validates an object from any source and fills in its defaults. Its `status` is ignored. `isStored`: the object comes
 * from an API server, whose CRDs may be newer.
 */
export function checkSwarmCheckpoint(document: unknown, isStored = false): CheckpointResult {
  const given = withoutNulls(document);
  const parsed = isStored
    ? parseStored(swarmCheckpointSchema, given)
    : swarmCheckpointSchema.safeParse(given, { reportInput: true });
  if (!parsed.success) return { kind: "invalid", problems: parsed.error.issues.flatMap(issueToProblems) };
  const { status: _, ...checkpoint } = parsed.data;
  const problems = evaluateRules(checkpointRules, checkpoint.spec, "spec");
  return problems.length > 0 ? { kind: "invalid", problems } : { kind: "ok", checkpoint };
}

/** Problems for which the API refuses a change to a checkpoint. */
export function checkCheckpointChange(now: SwarmCheckpointSpec, before: SwarmCheckpointSpec): readonly Problem[] {
  return evaluateChangeRules(checkpointChangeRules, now, before, "spec");
}
