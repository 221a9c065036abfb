/**
 * Sees to it that accepted messages get into a block. "Accepted" is one validator's word: it may lie, or lose the
 * message. So one that later blocks lack goes to another validator, byte for byte; it executes once, however many have
 * it. Payments that a sheet could not make are submitted under their banks' own keys: a bank may have named another
 * delegate meanwhile, or the day's limit was reached. All this ends when every payment has an outcome, at the latest by
 * its expiry.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { toHex } from "../../protocol/codec/bytes.ts";
import { idOf, messageHash, parseMessage } from "../../protocol/codec/payment-message.ts";
import { receiptCode } from "../../protocol/ledger/receipts.ts";
import { type Submission, type SubmitOptions, submit, type Validator } from "../chain/client.ts";
import type { Directory } from "../chain/directory.ts";
import { ALL_INSTITUTIONS } from "../chain/follower.ts";
import { agreedOutcome, isKnown } from "../chain/message-lookup.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { createOpenMessages, type SentMessage } from "../store/outbox.ts";

/** Delays before looking whether a message has an outcome, ms, doubling from the first to the last. */
const LOOKS = { first: 1_000, last: 60_000 };
/**
 * A block made this long after a message's acceptance should have it, ms: leaders propose what they hold. Blocks may be
 * full, so one that other validators have gets longer, but not forever: they may have a forged one with its id.
 */
const PATIENCE = { unknown: 1_000, known: 10_000 };

/** Outcomes of a row after which its message is submitted under its bank's own key, or its first outcome adopted. */
const ownKeyMayPay: ReadonlySet<number> = new Set(
  (["bad-signature", "delegate-limit", "repeated-message"] as const).map(receiptCode),
);

/** A message of a bank's file, which was sent by itself or as a row of a sheet. */
export interface Followed {
  /** Validators that may see it. */
  readonly validators: readonly Validator[];
  /** True while no outcome of the message is known. */
  readonly isPending: () => boolean;
  /**
   * Adopts an outcome that the message has on the chain already, if a validator's answer hints at one. Returns false
   * when the message must be submitted again.
   */
  readonly adopt: (answer: Submission) => Promise<boolean>;
  /**
   * Submits a row under its institution's own key, and adopts the answer. Returns false when no validator could take it
   * now. Absent for a message that was sent by itself.
   */
  readonly resubmitAlone?: () => Promise<boolean>;
}

/** What a sent message contains, in order; undefined for what needs no follow-up. */
type Contents = readonly (Followed | undefined)[];

export interface FollowUp {
  /** Submits a signed message. Once it is accepted, its follow-up has begun, and a restart does not end that. */
  submit(sent: SentMessage, contents: readonly Followed[], how: SubmitOptions): Promise<Submission>;
  /** Goes on with the messages that had no outcome when the gateway stopped. */
  resume(contentsOf: (sent: SentMessage) => Contents): Promise<void>;
  /** Returns true while a payment in an accepted message has no outcome. */
  hasOpen(): boolean;
}

export interface FollowUpOptions {
  readonly dataDir: string;
  readonly directory: () => Directory | undefined;
  /** Returns the time up to which blocks have what was accepted, ms since the Unix epoch. */
  readonly reached: () => number;
  readonly metrics: Pick<Metrics, "missing">;
  readonly submitTimeout: number;
  readonly now: () => number;
  readonly signal: AbortSignal;
}

export function createFollowUp(options: FollowUpOptions, looks = LOOKS): FollowUp {
  const { reached, now, signal } = options;
  const open = createOpenMessages(join(options.dataDir, "open-messages"));
  // Releases without `open-messages` kept sheets there. They hold private payloads, so they must not stay. This line
  // can go when nobody upgrades from such a release any more.
  void rm(join(options.dataDir, "sheets"), { recursive: true, force: true }).catch(() => {});
  /** Messages that are followed, by hash in hexadecimal. */
  const followed = new Map<string, Contents>();

  /** Follows a message unless that has begun before. `seat`: who accepted it; undefined after a restart. */
  async function follow(hash: Uint8Array, contents: Contents, seat?: string): Promise<void> {
    const name = toHex(hash);
    if (followed.has(name)) return;
    followed.set(name, contents);
    const acceptedBy = seat === undefined ? [] : [seat];
    let since = now();
    for (let after = looks.first; ; after = Math.min(2 * after, looks.last)) {
      // The signal does not end the delay: each new listener would be compared with those of all other messages.
      await delay(after, undefined, { ref: false });
      if (signal.aborted) return;
      const pending = contents.find((one) => one?.isPending());
      if (pending === undefined) break;
      const rows = await rowsLeft(options, hash, contents, pending);
      if (rows === "none") break;
      // While blocks are late for everybody, or still have what came before, the message is not missing.
      const waited = reached() - since;
      if (rows === "some" || waited < PATIENCE.unknown) continue;
      const sent = await open.find(hash);
      const answer = sent && (await sendAgain(options, sent, pending, acceptedBy, waited));
      if (answer === undefined) continue;
      since = now();
      // Another gateway may have settled the message before, which the first validator asked did not say.
      if (pending.resubmitAlone === undefined) await pending.adopt(answer);
      // A sheet's delegate may sign for these banks no more. Or all its payments were made before: it has no outcome
      // then, however many validators take it.
      else if ((answer.kind === "refused" || acceptedBy.length > 2) && (await payAlone(contents))) break;
    }
    // A file that stays is found to be over after the next start.
    await open.remove(hash).catch(() => {});
    followed.delete(name);
  }

  return {
    async submit(sent, contents, how) {
      const { validators = [] } = contents[0] ?? {};
      const answer = await submit(validators, sent.message, sent.privatePayload, { ...how, signal });
      if (answer.kind !== "accepted") return answer;
      const hash = messageHash(sent.message);
      // Without the file, the message is not sent again.
      await open.add(hash, sent).catch(() => {});
      void follow(hash, contents, answer.seat);
      return answer;
    },
    async resume(contentsOf) {
      for (const hash of await open.all()) {
        const sent = await open.find(hash);
        void follow(hash, sent === undefined ? [] : contentsOf(sent));
      }
    },
    hasOpen: () => followed.values().some((contents) => contents.some((one) => one?.isPending())),
  };
}

/** Does what can be done now for the rows of an executed sheet; undefined for any other message. */
async function rowsLeft(
  { directory, submitTimeout }: FollowUpOptions,
  hash: Uint8Array,
  contents: Contents,
  { validators, resubmitAlone }: Followed,
): Promise<"some" | "none" | undefined> {
  const known = directory();
  if (resubmitAlone === undefined || known === undefined) return undefined;
  const settled = await agreedOutcome(validators, known, ALL_INSTITUTIONS, hash, submitTimeout);
  if (settled === undefined) return undefined;
  const left = contents.filter((_, i) => ownKeyMayPay.has(settled.outcome.reasons[i] ?? 0));
  return (await payAlone(left)) ? "none" : "some";
}

/** Submits pending rows under their banks' own keys. Returns false when no validator could take one of them now. */
async function payAlone(rows: Contents): Promise<boolean> {
  const done = await Promise.all(rows.map((row) => (row?.isPending() ? row.resubmitAlone?.() : true)));
  return !done.includes(false);
}

/**
 * Submits the same bytes to a validator that has not accepted them before, if there is one. Returns undefined when
 * there is no need yet: blocks reach `waited` ms past the last submission, and other validators have the message.
 */
async function sendAgain(
  options: FollowUpOptions,
  { message, privatePayload }: SentMessage,
  { validators }: Followed,
  acceptedBy: string[],
  waited: number,
): Promise<Submission | undefined> {
  const { metrics, submitTimeout: timeoutMs, signal } = options;
  const isHeld = await isHeldBy(validators, message, options);
  if (isHeld && waited < PATIENCE.known) return undefined;
  const others = validators.filter(({ seat }) => !acceptedBy.includes(seat));
  const how = { traceparent: "", timeoutMs, first: messageHash(message)[0] ?? 0, signal };
  const answer = await submit(others.length > 0 ? others : validators, message, privatePayload, how);
  if (answer.kind !== "accepted") return answer;
  const last = acceptedBy.at(-1);
  if (last !== undefined && !isHeld && answer.height === 0) metrics.missing.inc({ seat: last });
  acceptedBy.push(answer.seat);
  return answer;
}

/** True when validators with more than the faulty power have a message with this one's id. */
async function isHeldBy(
  validators: readonly Validator[],
  message: Uint8Array,
  { directory, submitTimeout }: FollowUpOptions,
): Promise<boolean> {
  const [known, parsed] = [directory(), parseMessage(message)];
  if (known === undefined || parsed.kind === "refused") return false;
  const { header } = parsed.value;
  const id = idOf(header, messageHash(message));
  return (await isKnown(validators, known, header.institution, id, submitTimeout)) === true;
}
