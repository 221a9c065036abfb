/** Reads an institution's part of the chain from any height: from memory, the archive, or a quorum of validators. */

import { Code, ConnectError } from "@connectrpc/connect";
import { followSettlements } from "../../client/block-follower.ts";
import { agreedHeight } from "../../client/trust.ts";
import { anySignal } from "../../lib/async/any-signal.ts";
import { createKeyedMutex } from "../../lib/async/keyed-mutex.ts";
import type { SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";
import { archiveScope, type LookupScope } from "./message-lookup.ts";
import type { RecentBlocks } from "./recent-blocks.ts";

export interface HistoryPage {
  /** Blocks with the messages, resolutions and notifications that concern the institution, and no others. */
  readonly blocks: SettledBlock[];
  /** The last height covered; below the requested one if no source answered. */
  last: number;
  /** True if no source keeps the blocks up to `last` any more. */
  readonly isGap?: true;
}

/** A page ends after this many messages or this time, so that no stream waits for a slow reader. */
const PAGE = { messages: 2_000, ms: 3_000 };
/** Validators limit the streams of one certificate, which all replicas share. */
const MAX_CONCURRENT_READS = 4;
const withStreamSlot = createKeyedMutex();

/**
 * `failures`: reads in a row that got nothing. Each doubles the time, or a slow source's large block would never arrive.
 * `upTo`: the last height that is wanted.
 */
export async function readHistory(
  scope: LookupScope,
  recent: RecentBlocks,
  from: number,
  signal: AbortSignal,
  failures = 0,
  upTo = Number.POSITIVE_INFINITY,
): Promise<HistoryPage> {
  const { institution } = scope;
  const end = Math.min(upTo, from < recent.first ? recent.first - 1 : recent.height);
  const page: HistoryPage = { blocks: [], last: from - 1 };
  let count = 0;
  const add: AddBlock = (block) => {
    page.last = Math.min(end, Number(block.height));
    const messages = block.messages.filter(
      (one) =>
        one.institution === institution || one.creditors.includes(institution) || one.asked.includes(institution),
    );
    const resolutions = block.resolutions.filter(
      ({ payment }) => payment?.sender === institution || payment?.receiver === institution,
    );
    const notifications = block.notifications.filter((one) => one.institution === institution);
    const size = messages.length + resolutions.length + notifications.length;
    if (size > 0 && block.height <= end) page.blocks.push({ ...block, messages, resolutions, notifications });
    count += size;
    return count < PAGE.messages && page.last < end;
  };
  if (from >= recent.first) return recent.from(from).every(add) ? { ...page, last: end } : page;
  if (signal.aborted) return page;
  return withStreamSlot(institution % MAX_CONCURRENT_READS, async () => {
    // The time may have run out behind another read, and the next one in line should not wait for this one.
    if (signal.aborted) return page;
    const ms = PAGE.ms * 2 ** Math.min(failures, 3);
    const keptFrom = await withinPageTime(ms, signal, (ended) => readArchive(scope, from, add, ended));
    if (page.last >= from) return page;
    const pruned = await withinPageTime(ms, signal, (ended) => readValidators(scope, from, add, ended));
    const last = Math.min(end, pruned, keptFrom - 1);
    return page.last < from && last >= from ? { blocks: [], last, isGap: true } : page;
  });
}

/** Returns false when the page is complete. */
type AddBlock = (block: SettledBlock) => boolean;

/** Ends the streams of `read` when it returns, or after the time for a page. */
async function withinPageTime<T>(
  ms: number,
  signal: AbortSignal,
  read: (ended: AbortSignal) => Promise<T>,
): Promise<T> {
  const stop = new AbortController();
  const timer = setTimeout(() => stop.abort(), ms);
  try {
    return await read(anySignal(signal, stop.signal));
  } finally {
    clearTimeout(timer);
    stop.abort();
  }
}

/** Returns the archive's first height if it lacks `from`, else 0. Its stream ends with the newest archived block. */
async function readArchive(scope: LookupScope, from: number, add: AddBlock, signal: AbortSignal): Promise<number> {
  const { institution } = scope;
  const client = archiveScope(scope)?.validators[0]?.client;
  if (client === undefined) return Number.POSITIVE_INFINITY;
  try {
    for await (const block of client.watchSettlements({ institution, fromHeight: BigInt(from) }, { signal }))
      if (!add(block)) break;
    return 0;
  } catch (error) {
    const { code, metadata } = ConnectError.from(error);
    return code === Code.OutOfRange ? Number(metadata.get("kept-from")) : 0;
  }
}

/** Returns the last height that too few validators keep; 0 if they have the blocks, or do not answer. */
async function readValidators(scope: LookupScope, from: number, add: AddBlock, signal: AbortSignal): Promise<number> {
  const done = new AbortController();
  let pruned = 0;
  await followSettlements({
    validators: scope.validators,
    institution: scope.institution,
    directory: () => scope.directory,
    height: from - 1,
    onBlock: async (block) => void (add(block) || done.abort()),
    gapDeadlineMs: () => 0,
    onGap(_, last) {
      pruned = last;
      done.abort();
    },
    signal: anySignal(signal, done.signal),
  });
  return pruned;
}

/** Returns the greatest height that more than F voting power has settled; undefined if too few validators answer. */
export async function readSettledHeight({ validators, directory, institution, timeoutMs }: LookupScope) {
  const heights = new Map<string, number>();
  await Promise.allSettled(
    validators.map(async ({ seat, client }) => {
      const { settledHeight } = await client.findPayments({ institution }, { timeoutMs });
      heights.set(seat, Math.max(heights.get(seat) ?? 0, Number(settledHeight)));
    }),
  );
  return agreedHeight(directory, heights);
}

/** Returns the time of a block that concerns the institution, ms; `gone` if no source keeps it, undefined if none answers. */
export async function readBlockTime(scope: LookupScope, recent: RecentBlocks, height: number) {
  const signal = AbortSignal.timeout(2 * PAGE.ms);
  await recent.waitFor(height, signal);
  const { blocks, last } = await readHistory(scope, recent, height, signal, 0, height);
  if (last < height) return undefined;
  return blocks[0] ? Number(blocks[0].time) : ("gone" as const);
}
