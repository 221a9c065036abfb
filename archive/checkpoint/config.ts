/** The configuration of the checkpoint program: one JSON file, validated before anything starts. */
import { z } from "zod";
import type { Program } from "../../lib/service/config.ts";
import { path, tlsFiles, url } from "../../lib/service/config-fields.ts";
import { parseAnchor } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { maxMembers } from "../../protocol/ledger/state/membership/seat-limits.ts";
import { destinationSchema } from "../stores/destination.ts";

const hash = z.string().regex(/^[0-9a-f]{64}$/);
const manifestKey = z.string().min(1).max(1_024);
const count = z.int().min(0).max(Number.MAX_SAFE_INTEGER);

const schema = z.strictObject({
  chainId: hash.describe("The chain's id, hexadecimal."),
  anchor: z
    .unknown()
    .transform(parseAnchor)
    .refine((anchor) => anchor !== undefined, "must be the content of an anchor file")
    .optional()
    .describe(
      "Content of an anchor file. A checkpoint is taken only if it follows from this set, so retired keys forge none.",
    ),
  validators: z
    .array(z.strictObject({ identity: z.string().min(1).max(253).describe("The validator's name."), url }))
    .max(maxMembers)
    .default([])
    .describe("Validators to ask. Each identity on a seat has an audit trail of its own."),
  tls: tlsFiles.optional().describe("Client certificate for the validators, as paths of PEM files."),
  destination: destinationSchema.describe("Store for checkpoints: exactly one of `directory` and `s3`."),
  archives: z
    .array(destinationSchema)
    .max(4)
    .default([])
    .describe("Destinations of the chain's archive, whose blocks `replay`, `check` and `restore` execute."),
  scratch: path.describe("Folder for scratch volumes."),
  result: path.optional().describe("File for the outcome in JSON; absent: the log only."),
  height: count.default(0).describe("Height of the checkpoint, or the highest that `replay` may reach; 0: the newest."),
  notBelow: count.default(0).describe("A checkpoint below this height is stale."),
  replay: z
    .int()
    .min(1)
    .max(1_024)
    .default(8)
    .describe("Number of later blocks that are stored too, and executed in the rehearsal."),
  verify: z.boolean().default(true).describe("Restore the checkpoint after writing it, as a check."),
  retention: z
    .int()
    .min(0)
    .max(10_001)
    .default(0)
    .describe("Number of newest checkpoints that are kept when others are removed; 0: none is removed."),
  onDemand: z
    .array(manifestKey)
    .max(10_000)
    .default([])
    .describe(
      "Keys of on-demand checkpoints' manifests: kept whatever their age, and not counted towards `retention`.",
    ),
  drop: z.array(manifestKey).max(10_000).default([]).describe("Keys of manifests to remove, whatever their age."),
  manifest: manifestKey
    .optional()
    .describe(
      "Key of the manifest to verify or to restore from. A restore without it takes the newest that is early enough.",
    ),
  manifestDigest: hash.optional().describe("SHA-256 of the manifest, hexadecimal."),
  genesis: path.optional().describe("A restore's file from `swarm site found`, for `check`."),
  restore: z
    .strictObject({
      height: z.int().min(1).describe("The state's height."),
      stateRoot: hash.describe("Its root, hexadecimal."),
      recovery: z
        .string()
        .max(1 << 20)
        .describe("The signed recovery statement, JSON."),
    })
    .optional()
    .describe("State to restore to the validators."),
  timeout: z
    .int()
    .min(1_000)
    .max(86_400_000)
    .default(3_600_000)
    .describe("Timeout for requests to validators, ms. Each received checkpoint part extends it by one second."),
});

export type CheckpointConfig = z.output<typeof schema>;

export const checkpointProgram: Program<CheckpointConfig> = {
  name: "checkpoint",
  summary: "Runs one command on a store of checkpoints, and exits. It logs to standard error and has no probes.",
  commands: {
    take: "Write a checkpoint, test-restore it, and prune old ones.",
    verify: "Restore the one that `manifest` names, and execute the blocks above it.",
    trails: "Archive new parts of the validators' audit trails; `take` does that too.",
    prune: "Remove old checkpoints, never the last verified one.",
    list: "Print one line of JSON for each checkpoint, ascending by height.",
    try: "Write, read, lock and delete a small object under `preflight/`. With `manifest`, only read that.",
    replay: "Execute the blocks of `archives` on a checkpoint, and print how far a restore gets as one line of JSON.",
    check: "Try `genesis` and its corrections on the state that it names.",
    restore: "Give the members of a restored chain the state that `restore` names.",
  },
  schema,
};
