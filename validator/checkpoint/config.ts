/** The configuration of the checkpoint program: one JSON file, validated before anything starts. */
import { readFileSync } from "node:fs";
import { z } from "zod";
import { maxMembers } from "../../protocol/ledger/membership/seat-limits.ts";
import { parseAnchor } from "../../protocol/ledger/proofs/trust-anchor.ts";

const path = z.string().min(1).max(4_096);
const hash = z.string().regex(/^[0-9a-f]{64}$/);
const manifestKey = z.string().min(1).max(1_024);
const count = z.int().min(0).max(Number.MAX_SAFE_INTEGER);

export const destinationSchema = z
  .strictObject({
    directory: path.optional(),
    s3: z
      .strictObject({
        bucket: z.string().min(3).max(63),
        prefix: z.string().max(512).default(""),
        endpoint: z.url({ protocol: /^https?$/ }).optional(),
        region: z.string().max(63).default(""),
        /** Folder with the files `accessKeyId` and `secretAccessKey`. */
        credentials: path,
        objectLock: z
          .strictObject({ mode: z.enum(["Governance", "Compliance"]), days: z.int().min(1).max(36_500) })
          .optional(),
      })
      .optional(),
  })
  .refine(
    ({ directory, s3 }) => (directory === undefined) !== (s3 === undefined),
    "set exactly one of directory and s3",
  );

const schema = z.strictObject({
  /** Hexadecimal. */
  chainId: hash,
  /** Content of an anchor file. A checkpoint is taken only if it follows from this set, so retired keys forge none. */
  anchor: z
    .unknown()
    .transform(parseAnchor)
    .refine((anchor) => anchor !== undefined, "must be the content of an anchor file")
    .optional(),
  /** Validators to ask. Each identity on a seat has an audit trail of its own. */
  validators: z
    .array(z.strictObject({ identity: z.string().min(1).max(253), url: z.url({ protocol: /^https?$/ }) }))
    .max(maxMembers)
    .default([]),
  /** Client certificate for the validators, as paths of PEM files. */
  tls: z.strictObject({ cert: path, key: path, ca: path }).optional(),
  /** Exactly one of the two must be set. */
  destination: destinationSchema,
  /** Folder for scratch volumes. */
  scratch: path,
  /** File for the outcome in JSON; absent: standard output only. */
  result: path.optional(),
  /** Height of the checkpoint; 0: the newest. */
  height: count.default(0),
  /** A checkpoint below this height is stale. */
  notBelow: count.default(0),
  /** Number of later blocks that are stored too, and executed in the rehearsal. */
  replay: z.int().min(1).max(1_024).default(8),
  /** Restore the checkpoint after writing it, as a check. */
  verify: z.boolean().default(true),
  /** Number of newest checkpoints that are kept when others are removed; 0: none is removed. */
  retention: z.int().min(0).max(10_001).default(0),
  /** Keys of on-demand checkpoints' manifests: kept whatever their age, and not counted towards `retention`. */
  onDemand: z.array(manifestKey).max(10_000).default([]),
  /** Keys of manifests to remove, whatever their age. */
  drop: z.array(manifestKey).max(10_000).default([]),
  /** Key of the manifest to verify or to restore from. */
  manifest: manifestKey.optional(),
  /** SHA-256 of the manifest, hexadecimal. */
  manifestDigest: hash.optional(),
  /** State to restore to the validators: its height and root (hexadecimal), and the signed recovery statement (JSON). */
  restore: z.strictObject({ height: z.int().min(1), stateRoot: hash, recovery: z.string().max(1 << 20) }).optional(),
  /** Timeout for requests to validators, ms. Each received checkpoint part extends it by one second. */
  timeout: z.int().min(1_000).max(86_400_000).default(3_600_000),
});

export type CheckpointConfig = z.output<typeof schema>;

export type ConfigResult =
  | { readonly kind: "ok"; readonly config: CheckpointConfig }
  | { readonly kind: "invalid"; readonly message: string };

export function readConfig(file: string): ConfigResult {
  let value: unknown;
  try {
    value = JSON.parse(readFileSync(file, "utf8"));
  } catch (error) {
    return { kind: "invalid", message: `${file}: ${error instanceof Error ? error.message : String(error)}` };
  }
  const parsed = schema.safeParse(value);
  return parsed.success
    ? { kind: "ok", config: parsed.data }
    : { kind: "invalid", message: z.prettifyError(parsed.error) };
}
