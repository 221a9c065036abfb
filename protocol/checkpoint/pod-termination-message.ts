/**
 * The outcome of a run, which the operator reads from the pod's termination message: at most 4,096 bytes of JSON.
 * Encoder and decoder are both here, so that they stay consistent. Unknown fields are ignored: the run may be one of a
 * later release.
 */
import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";

const digest = z.string().regex(/^[0-9a-f]{64}$/);
const count = z.int().min(0);

const written = z.object({
  chainId: digest,
  height: count,
  /** Time of the block at that height, ms since the Unix epoch. A restore does not report it. */
  blockTime: count.optional(),
  epoch: count,
  stateRoot: digest,
  /** Key of the manifest at the destination. */
  manifest: z.string().max(1_024),
  manifestDigest: digest,
  chunks: count,
  bytes: count,
  /** ms since the Unix epoch. */
  completedAt: count,
});

const failure = z.object({ reason: z.string().max(64), message: z.string().max(1_024) });

const outcomeSchema = z.object({
  written: written.optional(),
  verification: z.object({ verifiedAt: count, replayedTo: count, stateRoot: digest }).optional(),
  pruned: z.object({ manifests: count, chunks: count, held: count, kept: count }).optional(),
  /** Number of audit trails stored, and their new files and bytes. */
  archived: z.object({ trails: count, files: count, bytes: count }).optional(),
  /** The step that failed, and why. */
  failure: failure.optional(),
});

export type RunOutcome = z.infer<typeof outcomeSchema>;

const maxMessageLength = 1_024;

export function encodeOutcome(outcome: RunOutcome): string {
  const { failure: why } = outcome;
  const cut = why && { ...why, message: why.message.slice(0, maxMessageLength) };
  return JSON.stringify({ ...outcome, ...(cut && { failure: cut }) });
}

/** Returns undefined when the text is not a valid outcome. */
export function decodeOutcome(text: string): RunOutcome | undefined {
  return outcomeSchema.safeParse(tryParseJson(text)).data;
}
