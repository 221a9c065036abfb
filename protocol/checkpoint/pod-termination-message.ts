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

/** The newest state that a checkpoint and the archive lead to, and whose root a quorum has signed. */
export const reachedSchema = z.object({
  chainId: digest,
  height: count,
  stateRoot: digest,
  /** Time of the block at that height, ms since the Unix epoch. */
  time: count,
  checkpointHeight: count,
  /** The last block that an archive claims to have; 0 if none was found. */
  archiveHeight: count,
  /** What was wrong with the archives; "" if nothing. */
  problems: z.string(),
});
export type Reached = z.infer<typeof reachedSchema>;

/** Says in sentences how far a restore will get. */
export function describeReached({ height, time, checkpointHeight, archiveHeight, problems }: Reached): string {
  const replayed = `the checkpoint of height ${checkpointHeight}, and ${height - checkpointHeight} blocks of the archive`;
  const left = archiveHeight > height ? ` It leaves out the archive's blocks up to ${archiveHeight}.` : "";
  const warning = problems === "" ? "" : ` Warning: ${problems}.`;
  return `The restore reaches block ${height}, of ${new Date(time).toISOString()}: ${replayed}.${left}${warning}`;
}

const failure = z.object({ reason: z.string().max(64), message: z.string().max(1_024) });

const outcomeSchema = z.object({
  written: written.optional(),
  reached: reachedSchema.optional(),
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
  const { failure: why, reached } = outcome;
  const cut = why && { ...why, message: why.message.slice(0, maxMessageLength) };
  const short = reached && { ...reached, problems: reached.problems.slice(0, maxMessageLength) };
  return JSON.stringify({ ...outcome, ...(cut && { failure: cut }), ...(short && { reached: short }) });
}

/** Returns undefined when the text is not a valid outcome. */
export function decodeOutcome(text: string): RunOutcome | undefined {
  return outcomeSchema.safeParse(tryParseJson(text)).data;
}
