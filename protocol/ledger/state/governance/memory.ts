/**
 * What governance has used up: proposals that have ended, and the references of funding. Only the threshold adds to
 * it, so it refuses nothing: a limit would let one decision block the next. It is no part of what operators read.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { dayMs } from "../remembered-ids/duplicate-window.ts";

export const maxProposalLifetimeMs = 7 * dayMs;

/** A log forgets a fact once it is older than `ms` and not among the `newest`. */
export const retention = {
  /** Proposals that were executed, or ended with their governors. */
  proposals: { ms: maxProposalLifetimeMs, newest: 0 },
  /** What may close no further epoch. Only an epoch's last block changes it, so blocks can be judged by it. */
  closings: { ms: maxProposalLifetimeMs, newest: 0 },
  /** A proposal that the chain has not seen may be dated ahead, so its cancellation has to outlast a week. */
  cancellations: { ms: 31 * dayMs, newest: 16_384 },
  references: { ms: 31 * dayMs, newest: 131_072 },
} as const;
type LogName = keyof typeof retention;
export const logNames = Object.keys(retention) as [LogName, ...LogName[]];

/** A new fact changes one page, so the state root hashes no other again. */
export const pageSize = 256;

const pageSchema = z.strictObject({
  /** Block time of its newest fact, ms. */
  time: z.int().nonnegative(),
  digests: z.array(z.string().regex(/^[0-9a-f]{32}$/)).max(pageSize),
});

/** The pages of each log, oldest first. A log is absent until its first fact. */
export const memorySchema = z.partialRecord(z.enum(logNames), z.array(pageSchema).min(1));
export type Memory = z.output<typeof memorySchema>;

interface Remembering {
  readonly memory?: Memory | undefined;
}

const digestOf = (fact: string) => bytesToHex(sha256(utf8ToBytes(fact)).subarray(0, 16));

export function remembers({ memory }: Remembering, log: LogName, fact: string): boolean {
  const digest = digestOf(fact);
  return memory?.[log]?.some(({ digests }) => digests.includes(digest)) ?? false;
}

/** Adds a fact at this block time (ms), and forgets the log's pages that are past their retention. */
export function remember<S extends Remembering>(state: S, log: LogName, fact: string, time: number): S {
  const pages = [...(state.memory?.[log] ?? [])];
  const hasRoom = (pages.at(-1)?.digests.length ?? pageSize) < pageSize;
  const earlier = hasRoom ? pages.pop()!.digests : [];
  pages.push({ time, digests: [...earlier, digestOf(fact)] });
  const { ms, newest } = retention[log];
  const firstNewest = pages.length - 1 - newest / pageSize;
  const kept = pages.filter((page, at) => at >= firstNewest || page.time + ms > time);
  return { ...state, memory: { ...state.memory, [log]: kept } };
}
