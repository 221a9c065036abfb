/**
 * Resubmits accepted messages until a block includes them. Acceptance is one validator's claim: it may be Byzantine, or
 * lose the message. A message missing from later blocks goes to another validator byte for byte, and still executes
 * once. Payments that a bundle could not make are resubmitted under their banks' own keys: a bank may have changed its
 * delegate, or the daily limit was reached. Tracking ends when every payment has an outcome.
 */
import { setTimeout as delay } from "node:timers/promises";
import { ALL_INSTITUTIONS } from "../../client/block-follower.ts";
import type { Validator } from "../../client/validator-pool.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { messageHash, messageIdOf, parseMessage } from "../../protocol/codec/payment-message.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { avoidMaker } from "../chain/batch-makers.ts";
import { isMessageKnown, readMessageOutcome } from "../chain/message-lookup.ts";
import type { Directory } from "../chain/participant-directory.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import { type SubmitOptions, type SubmitResult, submitWithFailover } from "../chain/validator-client.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { Outbox, SentEntry, SentMessage } from "../store/outbox.ts";

/** Backoff between checks for a message's outcome, doubling from the first to the last. */
const CHECK_BACKOFF_MS = { first: 1_000, last: 60_000 };
/**
 * A block made this long after a message's acceptance should include it: leaders propose what they hold. Blocks may be
 * full, so a message that other validators hold gets longer, but not forever: they may hold a forgery with its id.
 */
const INCLUSION_DEADLINE_MS = { unknown: 1_000, known: 10_000 };

/** How long a bundle's private data outlasts its tracking, ms: feeds deliver from it without asking validators. */
const DELIVERY_GRACE_MS = 1_000;

/** Receipts of a bundle entry after which it is resubmitted under its bank's own key, or its first outcome adopted. */
const retryUnbundledReceipts: ReadonlySet<number> = new Set(
  (["bad-signature", "delegate-limit", "fenced", "share-full", "repeated-message", "not-home"] as const).map(
    receiptCode,
  ),
);

/** A message of a bank's file, sent on its own or as a bundle entry. */
export interface TrackedMessage {
  /** BIC of its sender. */
  readonly bic: string;
  /** Absent for an unbundled message. */
  readonly sent?: SentEntry;
  /** Validators that may see it. */
  readonly validators: readonly Validator[];
  /** True while no outcome of the message is known. */
  readonly isPending: () => boolean;
  /**
   * Adopts an outcome that the message has on the chain already, if a validator's answer hints at one. Returns false
   * when the message must be submitted again.
   */
  readonly adopt: (answer: SubmitResult) => Promise<boolean>;
  /**
   * Submits a bundle entry under its institution's own key, and adopts the result. Returns false if no validator could
   * accept it now. Absent for an unbundled message.
   */
  readonly resubmitUnbundled?: () => Promise<boolean>;
  /**
   * Signs a copy of an unbundled message with the current key and fencing token, and other bytes in each round: a block
   * may have asked for a retry. Undefined if that is not possible now.
   */
  readonly renew?: (message: Uint8Array, round: number) => Promise<Uint8Array | undefined>;
}

/** The contents of a sent message, in order; undefined for those that need no tracking. */
type Contents = readonly (TrackedMessage | undefined)[];

export interface Resubmitter {
  /** Submits a signed message. Once accepted, it is tracked, also across restarts. */
  submit(sent: SentMessage, contents: readonly TrackedMessage[], submitOptions: SubmitOptions): Promise<SubmitResult>;
  /** Resumes tracking of the messages that had no outcome when the gateway stopped. */
  resume(contentsOf: (sent: SentMessage) => Contents): Promise<void>;
  /** Returns true while a payment in an accepted message has no outcome. */
  hasOpen(): boolean;
  /** True if the bank's share or its part of the volumes was full, and no message of its own was accepted since. */
  isAtShare(bic: string): boolean;
  /** Entries of tracked bundles by name. They stay for a few seconds after their outcome. */
  readonly entries: ReadonlyMap<string, SentEntry>;
}

export interface ResubmitterOptions {
  readonly outbox: Outbox;
  readonly directory: () => Directory | undefined;
  readonly refreshDirectory?: () => void;
  readonly recent?: Pick<RecentBlocks, "position">;
  /** Returns the acceptance time up to which messages are included in blocks, ms since the Unix epoch. */
  readonly includedUpTo: () => number;
  readonly metrics: Pick<Metrics, "gateway_missing_messages_total" | "gateway_signed_messages_total">;
  readonly submitTimeoutMs: number;
  readonly now: () => number;
  readonly signal: AbortSignal;
}

export function createResubmitter(options: ResubmitterOptions, backoffMs = CHECK_BACKOFF_MS): Resubmitter {
  const { outbox, includedUpTo, now, signal } = options;
  const find = (hash: Uint8Array) => outbox.find(hash).catch(() => "locked" as const);
  /** Tracked messages, by hash in hexadecimal. */
  const tracked = new Map<string, Contents>();
  const entries = new Map<string, SentEntry>();
  const atShare = new Set<string>();

  /** Tracks a message, unless already tracked. `seat`: the validator that accepted it; undefined after a restart. */
  async function track(hash: Uint8Array, contents: Contents, seat?: string): Promise<void> {
    const name = toHex(hash);
    if (tracked.has(name)) return;
    tracked.set(name, contents);
    for (const one of contents) if (one?.sent) entries.set(one.sent.name, one.sent);
    const acceptedBy = seat === undefined ? [] : [seat];
    let since = now();
    for (let delayMs = backoffMs.first; ; delayMs = Math.min(2 * delayMs, backoffMs.last)) {
      // The signal does not end the delay: each new listener would be compared with those of all other messages.
      await delay(delayMs, undefined, { ref: false });
      if (signal.aborted) return;
      const pending = contents.find((one) => one?.isPending());
      if (pending === undefined) break;
      // A block says nothing of a message whose bank has left the chain.
      if (options.directory()?.isLinked) options.refreshDirectory?.();
      const remaining = await retryFailedEntries(options, hash, contents, pending, atShare);
      if (remaining === "none") break;
      // The message is not missing while the chain is stalled or still includes earlier messages.
      const waitedMs = includedUpTo() - since;
      if (remaining === "some" || waitedMs < INCLUSION_DEADLINE_MS.unknown) continue;
      await adoptRepeatedEntries(contents);
      const sent = await find(hash);
      if (typeof sent !== "object") continue;
      const answer = await resubmitMessage(options, sent, pending, acceptedBy, waitedMs);
      if (answer === undefined) continue;
      since = now();
      // Another gateway may have settled the message already, which the first validator did not report.
      if (pending.resubmitUnbundled === undefined) await pending.adopt(answer);
      // The bundle's delegate may no longer sign for these banks. Or all its payments are duplicates: it then gets no
      // outcome, however many validators accept it.
      else if ((answer.kind === "refused" || acceptedBy.length > 2) && (await resubmitEntries(contents))) break;
    }
    // A leftover outbox row is cleaned up after the next start.
    await outbox.remove(hash).catch(() => {});
    tracked.delete(name);
    await delay(DELIVERY_GRACE_MS, undefined, { ref: false });
    for (const one of contents) if (one?.sent) entries.delete(one.sent.name);
  }

  return {
    entries,
    isAtShare: (bic) => atShare.has(bic),
    async submit(sent, contents, submitOptions) {
      const { validators = [], bic = "" } = contents[0] ?? {};
      const { message, privatePayload } = sent;
      const routing = { ...submitOptions, directory: options.directory(), position: options.recent?.position, signal };
      const answer = await submitWithFailover(validators, message, privatePayload, routing);
      if (answer.kind === "unavailable" && answer.isBankLimited && !contents[0]?.sent) atShare.add(bic);
      if (answer.kind !== "accepted") return answer;
      countSigned(options.metrics, contents);
      if (!contents[0]?.sent) atShare.delete(bic);
      const hash = messageHash(message);
      // Commits are in order, so this one is durable before the file's response. If it fails, nothing is resubmitted.
      outbox.add(hash, bic, sent).catch(() => {});
      void track(hash, contents, answer.seat);
      return answer;
    },
    async resume(contentsOf) {
      const restore = async (hash: Uint8Array): Promise<void> => {
        const sent = await find(hash);
        if (sent !== "locked") void track(hash, sent === undefined ? [] : contentsOf(sent));
        else if (!signal.aborted) setTimeout(restore, backoffMs.first, hash).unref();
      };
      for (const { hash } of await outbox.all()) await restore(hash);
    },
    hasOpen: () => tracked.values().some((contents) => contents.some((one) => one?.isPending())),
  };
}

function countSigned(
  metrics: Pick<Metrics, "gateway_signed_messages_total">,
  contents: readonly TrackedMessage[],
): void {
  const signer = contents[0]?.resubmitUnbundled ? "delegate" : "institution";
  for (const [bic, { length }] of Map.groupBy(contents, (each) => each.bic))
    metrics.gateway_signed_messages_total.inc({ bic, signer }, length);
}

/** Larger bundles are late because of load, which a lookup of each entry would add to. */
const MAX_LOOKED_UP_ENTRIES = 4;

/** Looks up the entries of a late bundle: it gets no outcome if all their message ids were used before. */
async function adoptRepeatedEntries(contents: Contents): Promise<void> {
  const answer = { kind: "accepted", seat: "", height: 0, isDisputed: true } as const;
  if (contents.length > MAX_LOOKED_UP_ENTRIES) return;
  await Promise.all(contents.map((one) => one?.resubmitUnbundled && one.isPending() && one.adopt(answer)));
}

/** Retries the failed entries of an executed bundle, and returns whether any remain; undefined for other messages. */
async function retryFailedEntries(
  { directory, submitTimeoutMs }: ResubmitterOptions,
  hash: Uint8Array,
  contents: Contents,
  { validators, resubmitUnbundled }: TrackedMessage,
  atShare: Set<string>,
): Promise<"some" | "none" | undefined> {
  const known = directory();
  if (resubmitUnbundled === undefined || known === undefined) return undefined;
  const scope = { validators, directory: known, institution: ALL_INSTITUTIONS, timeoutMs: submitTimeoutMs };
  const settled = await readMessageOutcome(scope, hash);
  if (settled === undefined) return undefined;
  for (const [i, one] of contents.entries())
    if (settled.outcome.reasons[i] === receiptCode("share-full") && one?.isPending()) atShare.add(one.bic);
  const left = contents.filter((_, i) => retryUnbundledReceipts.has(settled.outcome.reasons[i] ?? 0));
  return (await resubmitEntries(left)) ? "none" : "some";
}

/** Submits pending entries under their banks' own keys. Returns false if no validator could accept one of them now. */
async function resubmitEntries(entries: Contents): Promise<boolean> {
  const done = await Promise.all(entries.map((entry) => (entry?.isPending() ? entry.resubmitUnbundled?.() : true)));
  return !done.includes(false);
}

/**
 * Submits the same bytes to a validator that has not accepted them, if there is one. Returns undefined if it is too
 * early: blocks are `waitedMs` past the last submission, and other validators hold the message.
 */
async function resubmitMessage(
  options: ResubmitterOptions,
  { message, privatePayload }: SentMessage,
  tracked: TrackedMessage,
  acceptedBy: string[],
  waitedMs: number,
): Promise<SubmitResult | undefined> {
  const { metrics, submitTimeoutMs: timeoutMs, signal } = options;
  const { validators } = tracked;
  const isHeld = await isHeldByQuorum(validators, message, options);
  if (isHeld && waitedMs < INCLUSION_DEADLINE_MS.known) return undefined;
  const others = validators.filter(({ seat }) => !acceptedBy.includes(seat));
  const submitOptions = { timeoutMs, first: messageHash(message)[0] ?? 0, signal };
  const candidates = others.length > 0 ? others : validators;
  const copy = !isHeld && acceptedBy.length > 1 ? await tracked.renew?.(message, acceptedBy.length) : undefined;
  const answer = await submitWithFailover(candidates, copy ?? message, privatePayload, submitOptions);
  if (answer.kind !== "accepted") return answer;
  const last = acceptedBy.at(-1);
  if (last !== undefined && !isHeld && answer.height === 0) metrics.gateway_missing_messages_total.inc({ seat: last });
  const negligent = validators.filter(({ seat }) => seat === last && answer.height === 0);
  avoidMaker(negligent, isHeld ? "declined" : "lost");
  acceptedBy.push(answer.seat);
  return answer;
}

/** True when validators with more than the faulty power have a message with this one's id. */
async function isHeldByQuorum(
  validators: readonly Validator[],
  message: Uint8Array,
  { directory, submitTimeoutMs }: ResubmitterOptions,
): Promise<boolean> {
  const known = directory();
  const parsed = parseMessage(message);
  if (known === undefined || parsed.kind === "refused") return false;
  const { header } = parsed.value;
  const scope = { validators, directory: known, institution: header.institution, timeoutMs: submitTimeoutMs };
  return (await isMessageKnown(scope, messageIdOf(header, messageHash(message)))) === true;
}
