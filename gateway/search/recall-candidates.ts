/** Finds a bank's recalls that may be unfinished on one chain: in the archive's list, and in the blocks after that. */

import { createMutex } from "../../lib/async/mutex.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { type FollowUpSequence, maxListedRecalls, noticeRoleOf, originalIdOf } from "../../protocol/codec/follow-up.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { archiveScope } from "../chain/message-lookup.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import { chainPrefix } from "../delivery/feed-cursor.ts";
import { type KnownPayment, ownerOf, type SearchScope } from "./known-payment.ts";
import { awaitNewestBlock, SCAN_BUDGET, scanPage } from "./scan.ts";

/** A delivered recall: its payment, its number among that payment's recalls, and the height of its block. */
export interface Candidate extends Omit<FollowUpSequence, "type"> {
  readonly number: number;
  readonly height: number;
}

export interface Candidates {
  readonly recalls: readonly Candidate[];
  /** True if there may be others, whose blocks are gone or for which the list had no room. */
  readonly isIncomplete: boolean;
}

/** Identifies the recalled payment. */
export const nameOfCandidate = ({ debtor, creditor, occurrence, original }: Candidate): string =>
  `${debtor}-${creditor}-${occurrence}-${toHex(original)}`;

/** What this gateway has read of the blocks that the archive's list does not cover. It only saves reading them again. */
interface Progress {
  readonly chain: string;
  /** Heights above `from`, up to `last`, are read or in `unread`. */
  from: number;
  last: number;
  unread: (readonly [first: number, last: number])[];
  found: readonly Candidate[];
  /** The greatest height whose recalls may be missing; 0 if none. */
  lostUpTo: number;
  readonly inTurn: ReturnType<typeof createMutex>;
}

const progresses = new WeakMap<RecentBlocks, Map<number, Progress>>();

function progressOf({ recent, institution, directory }: SearchScope): Progress {
  const byBank = progresses.getOrInsertComputed(recent, () => new Map());
  const chain = chainPrefix(directory);
  if (byBank.get(institution)?.chain !== chain)
    byBank.set(institution, { chain, from: 0, last: 0, unread: [], found: [], lostUpTo: 0, inTurn: createMutex() });
  return byBank.get(institution)!;
}

/** Returns undefined while a source does not answer, or many blocks are unread. The next call goes on with those. */
export function findCandidates(scope: SearchScope): Promise<Candidates | undefined> {
  const progress = progressOf(scope);
  const endsAt = performance.now() + SCAN_BUDGET.ms;
  return progress.inTurn(async () => {
    // Requests must not pile up behind a source that is silent.
    if (performance.now() > endsAt) return undefined;
    const [listed, newest] = await Promise.all([readArchivedList(scope), awaitNewestBlock(scope)]);
    if (listed === undefined || newest === undefined) return undefined;
    moveSpan(progress, listed.height, newest);
    while (progress.unread.length > 0)
      if (performance.now() > endsAt || !(await readNewestSpan(scope, progress))) return undefined;
    return {
      recalls: [...listed.recalls, ...progress.found],
      isIncomplete: listed.isIncomplete || progress.lostUpTo > listed.height,
    };
  });
}

async function readArchivedList(scope: SearchScope) {
  const { institution, timeoutMs } = scope;
  const client = archiveScope(scope)?.validators[0]?.client;
  if (client === undefined) return { recalls: [], height: 0, isIncomplete: false };
  const reply = await client.listRecalls({ institution }, { timeoutMs }).catch(() => undefined);
  if (reply === undefined) return undefined;
  const recalls = reply.recalls.map((recall): Candidate => ({ ...recall, height: Number(recall.height) }));
  return { recalls, height: Number(reply.height), isIncomplete: reply.isIncomplete };
}

/** Makes the progress stand for the heights above `from`, up to `last`. An archive that is rebuilt moves `from` back. */
function moveSpan(progress: Progress, from: number, last: number): void {
  const spans = [[from + 1, progress.from], ...progress.unread, [progress.last + 1, last]] as const;
  progress.unread = spans
    .map(([first, end]) => [Math.max(first, from + 1), end] as const)
    .filter(([first, end]) => first <= end);
  progress.found = progress.found.filter(({ height }) => height > from);
  progress.from = from;
  progress.last = Math.max(from, last);
}

const isRecall = ({ record, code }: KnownPayment): boolean =>
  code === DELIVERED && originalIdOf(record) !== undefined && noticeRoleOf(record) === "recall";
const DELIVERED = receiptCode("delivered");

async function readNewestSpan(scope: SearchScope, progress: Progress): Promise<boolean> {
  const [first, last] = progress.unread.at(-1)!;
  const scanned = await scanPage(scope, [first, last], { withCode: DELIVERED, isWanted: isRecall });
  if (scanned === undefined) return false;
  progress.unread.pop();
  if (scanned.first > first) progress.unread.push([first, scanned.first - 1]);
  const found = scanned.payments.map(({ record, height }): Candidate => {
    const { debtor, creditor, occurrence = 0, number = 0 } = record;
    return { original: originalIdOf(record)!, debtor, creditor, occurrence, number, height };
  });
  const newestFirst = [...found, ...progress.found].sort((a, b) => b.height - a.height);
  const bySender = [...Map.groupBy(newestFirst, ({ debtor }) => ownerOf(scope, debtor)).values()];
  progress.found = bySender.flatMap((own) => own.slice(0, maxListedRecalls));
  const crowdedOut = bySender.map((own) => own[maxListedRecalls]?.height ?? 0);
  progress.lostUpTo = Math.max(progress.lostUpTo, scanned.unreadUpTo, ...crowdedOut);
  return true;
}
