/** Reads what has followed a payment: its returns, its recalls, and its receiver's answers. */
import { oncePerValidator } from "../../client/quorum-read.ts";
import { createCache } from "../../lib/cache.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { FollowUpSequence } from "../../protocol/codec/follow-up.ts";
import type { PaymentRecord } from "../../protocol/codec/payment-message.ts";
import { maxFollowUps, occurrences } from "../../protocol/codec/record-types.ts";
import { isPending } from "../../protocol/ledger/state/receipt-codes.ts";
import { isRemembered } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import { chainPrefix } from "../delivery/feed-cursor.ts";
import type { FollowUpKind } from "../iso20022/message-type.ts";
import { withRetries } from "../outcomes/idempotency.ts";
import { type AskForRecord, readRecordById } from "./by-id.ts";
import { foundOn, homesOf, type KnownPayment, ownerOf, type SearchScope } from "./known-payment.ts";

/** A netted payment has no date of its own. It has its cycle's block, but only once it can be returned. */
function occurrenceOf({ record, height, messageIdHash }: KnownPayment, kind: FollowUpKind): number {
  if (messageIdHash !== undefined) return record.valueDate % occurrences;
  return kind === "return" ? height % occurrences : 0;
}

export function sequenceOf(payment: KnownPayment, kind: FollowUpKind): FollowUpSequence {
  const { uetr: original, debtor, creditor } = payment.record;
  const sides = kind === "recall" ? { debtor, creditor } : { debtor: creditor, creditor: debtor };
  return { type: kind === "return" ? "return" : "notice", original, occurrence: occurrenceOf(payment, kind), ...sides };
}

export const nameOfSequence = ({ type, original, occurrence, debtor, creditor }: FollowUpSequence): string =>
  `${type}/${debtor}/${creditor}/${occurrence}/${toHex(original)}`;

/** Nearly all payments have no follow-up, or one. */
const PAGE = { first: 2, last: 64 };
const CACHED_FOLLOW_UPS = 20_000;

/** The follow-ups from number 1 on that have ended, which never change, by sequence and chains. */
const caches = new WeakMap<RecentBlocks, ReturnType<typeof createCache<string, readonly KnownPayment[]>>>();

function cacheOf({ recent }: SearchScope) {
  if (!caches.has(recent))
    caches.set(
      recent,
      createCache(CACHED_FOLLOW_UPS, ({ length }) => length),
    );
  return caches.get(recent)!;
}

/**
 * Returns the follow-ups of one kind, from number 1 up to the first free one, whatever became of them. `forgotten`: some
 * may be older than all that is kept. Undefined while validators or the archive do not answer, or leave a gap.
 */
export const readFollowUps = (scope: SearchScope, original: KnownPayment, kind: FollowUpKind): Promise<FollowUps> =>
  withRetries(() => readFromHomes(scope, original, kind));

/** Like `readFollowUps`, for all three kinds. */
export async function readEveryKind(scope: SearchScope, original: KnownPayment) {
  const read = (kind: FollowUpKind) => readFollowUps(scope, original, kind);
  const [recall, answer, returns] = await Promise.all([read("recall"), read("answer"), read("return")]);
  if (recall === undefined || answer === undefined || returns === undefined) return undefined;
  if (recall === "forgotten" || answer === "forgotten" || returns === "forgotten") return "forgotten" as const;
  return { recall, answer, return: returns };
}

type FollowUps = readonly KnownPayment[] | "forgotten" | undefined;

async function readFromHomes(scope: SearchScope, original: KnownPayment, kind: FollowUpKind): Promise<FollowUps> {
  const sequence = sequenceOf(original, kind);
  const homes = homesOf(scope, ownerOf(scope, sequence.debtor)!);
  // A restore of any of those chains undoes follow-ups.
  const name = [nameOfSequence(sequence), ...homes.map((home) => home && chainPrefix(home.directory))].join();
  const all = [...(cacheOf(scope).get(name) ?? [])];
  for (let size = PAGE.first; all.length < maxFollowUps; size = Math.min(4 * size, PAGE.last)) {
    const numbers = Array.from({ length: Math.min(size, maxFollowUps - all.length) }, (_, at) => all.length + at + 1);
    const page = await readPage(homes, original.record, sequence, numbers);
    if (page === undefined || page === "forgotten") return page;
    all.push(...page);
    if (page.length < numbers.length) break;
  }
  const firstOpen = all.findIndex(({ code }) => isPending(code));
  const ended = firstOpen < 0 ? all : all.slice(0, firstOpen);
  if (ended.length > 0) cacheOf(scope).set(name, ended);
  return all;
}

/** A bank that moves goes on counting in its new home, so a number is free only if all its homes say so. */
async function readPage(
  homes: ReturnType<typeof homesOf>,
  original: PaymentRecord,
  sequence: FollowUpSequence,
  numbers: number[],
) {
  const pages = await Promise.all(homes.map((home) => home && readNumbers(home, original, sequence, numbers)));
  if (pages.some((page) => page === undefined || page.includes(undefined))) return undefined;
  const found = numbers.map((_, at) => {
    const answers = pages.map((page) => page![at]);
    return answers.find((one) => typeof one === "object") ?? (answers.includes("forgotten") ? "forgotten" : "none");
  });
  if (found.includes("forgotten")) return "forgotten";
  const taken = found.filter((one) => typeof one === "object");
  // Validators that are a block apart may show a later number without an earlier one.
  return found.slice(0, taken.length).includes("none") ? undefined : taken;
}

function readNumbers(
  scope: SearchScope,
  { valueDate }: PaymentRecord,
  { type, ...sequence }: FollowUpSequence,
  numbers: number[],
) {
  const request = { ...sequence, returns: type === "return", numbers };
  const ask = oncePerValidator((client) => client.findFollowUps(request, { timeoutMs: scope.timeoutMs }));
  const sender = ownerOf(scope, sequence.debtor)!;
  const askAt =
    (at: number): AskForRecord =>
    async (client) => {
      const { followUps, horizon } = await ask(client);
      if (followUps.length !== numbers.length) throw new Error("the reply lacks a number");
      return { ...followUps[at]!, sender, horizon };
    };
  // No follow-up is older than its original's date.
  const isCovered = (forgottenUntil: number) => isRemembered(valueDate, forgottenUntil);
  return Promise.all(numbers.map(async (_, at) => foundOn(scope, await readRecordById(scope, askAt(at), isCovered))));
}

/** True for a return that counts against its payment. */
export const isPaidOrPending = ({ code }: KnownPayment): boolean => code === 0 || isPending(code);
