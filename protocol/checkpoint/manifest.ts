/**
 * The manifest of a checkpoint: its chain, height and root, the certificate that proves them, and the digests of its
 * chunks (docs/reference/formats.md). It is written last, so a checkpoint without a manifest does not exist.
 */
import { createHash } from "node:crypto";
import { z } from "zod";
import { canonicalJson, parseCanonicalJson } from "../ledger/canonical-json.ts";
import { type Failure, failed } from "./errors.ts";

const format = "validator-swarm-checkpoint";
/**
 * Increased with every change that an older reader would misread. It ignores other new fields, and removes chunks that
 * only they name.
 */
const version = 2;
/** Maximum size of a manifest. A state of a million accounts and a billion remembered ids has some 60,000 chunks. */
export const maxManifestBytes = 32 << 20;
/** Maximum size of a chunk: a part of the state or of the ids, a batch, or a genesis document. */
export const maxChunkBytes = 8 << 20;
/** Maximum size of the ledger's state, which a reader holds in memory at once. */
const maxStateBytes = 1 << 30;

const hexOf = (bytes: number) => z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`));
const hexUpTo = (maxBytes: number) =>
  z
    .string()
    .max(2 * maxBytes)
    .regex(/^([0-9a-f]{2})+$/);
const count = z.int().min(0);
const chunk = z.object({ digest: hexOf(32), size: z.int().min(0).max(maxChunkBytes) });
const chunks = (maxCount: number) => z.array(chunk).max(maxCount);

const manifestSchema = z.object({
  format: z.literal(format),
  version: z.literal(version),
  chainId: hexOf(32),
  height: z.int().min(1),
  epoch: count,
  stateRoot: hexOf(32),
  /** Time of the block whose header names the height with its root, ms since the Unix epoch. */
  time: count,
  /** Header of that block, and the certificate that finalizes it. */
  header: hexOf(392),
  certificate: hexUpTo(4_096),
  /** Body of that block. */
  body: chunk,
  /** Canonical JSON whose hash is the chain's id. */
  genesis: chunk,
  /** Handovers from genesis to the validator set of the header's epoch. */
  handovers: chunks(10_000),
  /** The source's newest post-quantum seal. It certifies the history up to its own header, not this state. */
  seal: chunk.optional(),
  state: chunks(10_000),
  ids: chunks(200_000),
  /** Later final blocks, with their batches up to `to`; the last one's header names the root at that height. */
  replay: z.object({
    to: count,
    blocks: z
      .array(z.object({ header: hexOf(392), body: chunk, batches: chunks(1_024) }))
      .min(1)
      .max(2_048),
    certificate: hexUpTo(4_096),
  }),
});

/** The content of a manifest, which is untrusted until `verify.ts` has checked it. */
export type Manifest = z.infer<typeof manifestSchema>;
export type Chunk = z.infer<typeof chunk>;

export type ManifestRead = { readonly kind: "manifest"; readonly manifest: Manifest } | Failure;

/** Encodes a manifest from its fields, and adds format and version. */
export function encodeManifest(fields: Omit<Manifest, "format" | "version">): Uint8Array {
  return new TextEncoder().encode(canonicalJson({ format, version, ...fields }));
}

export function decodeManifest(bytes: Uint8Array): ManifestRead {
  if (bytes.length >= maxManifestBytes) return failed("Corrupted", "the manifest is larger than any manifest");
  const value = parseCanonicalJson(bytes);
  if (value === undefined) return failed("Corrupted", "the manifest is not canonical JSON");
  const named = z.object({ format: z.literal(format), version: z.int() }).safeParse(value);
  if (!named.success) return failed("Corrupted", "the manifest does not say that it is one");
  if (named.data.version !== version)
    return failed("UnknownVersion", `the manifest is of version ${named.data.version}; this release reads ${version}`);
  const parsed = manifestSchema.safeParse(value);
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    return failed("Corrupted", `the manifest: ${issue?.path.join(".")}: ${issue?.message}`);
  }
  const stateBytes = parsed.data.state.reduce((sum, { size }) => sum + size, 0);
  if (stateBytes > maxStateBytes) return failed("Corrupted", "the manifest names more state than a ledger has");
  return { kind: "manifest", manifest: parsed.data };
}

export const sha256Hex = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest("hex");

const padded = (height: number) => String(height).padStart(16, "0");

/** Returns the manifest's key. Keys sort by height, so that the newest of a chain is the last. */
export const manifestKey = ({ chainId, height, stateRoot }: Pick<Manifest, "chainId" | "height" | "stateRoot">) =>
  `manifests/${chainId}/${padded(height)}-${stateRoot.slice(0, 16)}.json`;
export const chainManifestPrefix = (chainId: string) => `manifests/${chainId}/`;
export const manifestPrefix = "manifests/";
export const chunkKey = (digest: string) => `chunks/${digest.slice(0, 2)}/${digest}`;
export const chunkPrefix = "chunks/";
/** Returns the key of the record that the manifest with this digest was restored and replayed. */
export const verificationKey = (chainId: string, manifestDigest: string) =>
  `verified/${chainId}/${manifestDigest}.json`;

/** Returns every chunk, with repetitions. */
export function chunksOf({ body, genesis, handovers, seal, state, ids, replay }: Manifest): readonly Chunk[] {
  const blocks = replay.blocks.flatMap((block) => [block.body, ...block.batches]);
  return [genesis, body, ...handovers, ...(seal ? [seal] : []), ...blocks, ...state, ...ids];
}
