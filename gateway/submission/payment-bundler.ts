/**
 * Bundles the single payments of all institutions that named this gateway's key as their delegate. Those that arrive
 * while the previous bundle is in flight share one record, one signature and one submission. Payments that a bundle
 * cannot make are signed with their institution's own key.
 */

import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { hashEntries, merkleRoot } from "../../protocol/codec/merkle.ts";
import { buildUnsignedBundle } from "../../protocol/codec/payment-bundle.ts";
import {
  entryLength,
  maxBundleEntries,
  messageSignedBytes,
  withSignature,
} from "../../protocol/codec/payment-message.ts";
import {
  decodePrivatePayload,
  encodePrivatePayload,
  itemOverheadBytes,
  type PrivateItem,
} from "../../protocol/codec/private-payload.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import type { InstitutionKey, Keys } from "../chain/institution-keys.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { type EntryMessage, maxPrivateBytes } from "../chain/signed-message-builder.ts";
import type { SubmitOptions, SubmitResult } from "../chain/validator-client.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import { type Batcher, createBatcher } from "../runtime/batcher.ts";
import { runAsInstitution } from "../runtime/fair-cpu-scheduler.ts";
import { createLinger, createReadPause, type ReadPause } from "../runtime/linger.ts";
import { type Task, wait } from "../runtime/tasks.ts";
import type { FileRecord, FileState } from "../store/file-record.ts";
import type { Store } from "../store/idempotency-store.ts";
import type { SentEntry } from "../store/outbox.ts";
import type { Tracing } from "../tracing/tracing.ts";
import type { Resubmitter, TrackedMessage } from "./resubmission.ts";

export interface BundledPayment extends TrackedMessage {
  /** Submits the payment under its institution's own key. */
  submitUnbundled(submitOptions: SubmitOptions): Promise<SubmitResult>;
}

/** A payment queued for a bundle. */
interface PendingEntry {
  readonly institution: number;
  /** Index of the payment's zone, as in messages. */
  readonly zone: number;
  readonly entry: EntryMessage;
  /** Present if its file is to be recorded with the bundle. */
  readonly file: FileRecord | undefined;
  readonly submitOptions: SubmitOptions;
  readonly track: (sent: SentEntry) => BundledPayment;
}

/** An entry in a bundle that has been recorded, and is being submitted. */
export interface BundlePlace {
  readonly state: FileState | undefined;
  readonly answers: Promise<readonly SubmitResult[]>;
  readonly at: number;
}

export function* answerAt({ answers, at }: BundlePlace): Task<SubmitResult> {
  return (yield* wait(answers))[at]!;
}

export interface Bundles {
  /** True if this gateway holds the institution's delegate key, and that may sign the payment. None: a refusal. */
  maySign(directory: Directory, institution: number, payment: Payment | undefined): boolean;
  /** Throws a `StorageError` if the entry's file cannot be recorded. */
  join(pending: PendingEntry): Task<BundlePlace>;
  readonly readPause: ReadPause["current"];
}

/** Returns the payments of a bundle with these entries and private items. */
export function splitBundle(entries: Uint8Array, items: readonly PrivateItem[], zone: number): readonly SentEntry[] {
  const names = toHex(hashEntries(entries));
  return items.map((item, at) => ({
    name: names.slice(64 * at, 64 * (at + 1)),
    entry: entries.subarray(at * entryLength, (at + 1) * entryLength),
    item,
    zone,
  }));
}

export interface BundlesOptions {
  /** Keys of the delegate; undefined when the configuration names none. */
  readonly keys: Keys | undefined;
  readonly directory: () => Directory | undefined;
  readonly store: Pick<Store, "addAll">;
  readonly resubmitter: Pick<Resubmitter, "submit">;
  readonly tracing?: Tracing | undefined;
  readonly now: () => number;
}

export function createBundles(options: BundlesOptions): Bundles {
  /** By delegate and zone, since a bundle has one of each. */
  const queues = new Map<InstitutionKey | undefined, Batcher<PendingEntry, BundlePlace | Error>[]>();
  const readPause = createReadPause();
  function delegateOf(directory: Directory | undefined, institution: number): InstitutionKey | undefined {
    const named = directory?.institutions.get(institution)?.delegate;
    return named && options.keys?.all().find(({ signer }) => bytesEqual(signer.publicKey, named.key));
  }
  return {
    readPause: readPause.current,
    maySign(directory, institution, payment) {
      if (delegateOf(directory, institution) === undefined) return false;
      const { limits } = directory.institutions.get(institution)!.delegate!;
      return !payment || payment.amount <= (limits.get(currencyByNumber(payment.currency)?.code ?? "") ?? -1n);
    },
    *join(pending) {
      const delegate = delegateOf(options.directory(), pending.institution);
      const byZone = queues.get(delegate) ?? queues.set(delegate, []).get(delegate)!;
      byZone[pending.zone] ??= createQueue(options, delegate, readPause);
      const { answers, at } = byZone[pending.zone]!.join(pending);
      const place = (yield* wait(answers))[at]!;
      if (place instanceof Error) throw place;
      return place;
    },
  };
}

function createQueue(options: BundlesOptions, delegate: InstitutionKey | undefined, readPause: ReadPause) {
  const linger = createLinger();
  /** Resolves when the last bundle is submitted, with the time until which the next may gather payments. */
  let inFlight: Promise<number> | undefined;

  async function recordAndSubmit(queued: readonly PendingEntry[]): Promise<readonly (BundlePlace | Error)[]> {
    // The next bundle will take as long to be recorded, signed and accepted, so the advice counts from here.
    const began = performance.now();
    const files = queued.map(({ file }) => file).filter((file) => file !== undefined);
    const states = files.length === 0 ? [] : await options.store.addAll(files).catch((error: Error) => error);
    // The refusals that end open files have no record, and must leave even while the store is full.
    const leaving = states instanceof Error ? queued.filter(({ file }) => !file) : queued;
    const answers = signAndSubmit(options, delegate, leaving);
    inFlight = answers.then(
      ([first]) => began + (first?.kind === "accepted" ? (first.gatherMs ?? 0) : 0),
      () => 0,
    );
    void inFlight.then(readPause.gatherUntil);
    let recorded = 0;
    let at = 0;
    return queued.map(({ file }) => {
      if (!file) return { state: undefined, answers, at: at++ };
      return states instanceof Error ? states : { state: states[recorded++], answers, at: at++ };
    });
  }

  return createBatcher<PendingEntry, BundlePlace | Error>({
    maxItems: maxBundleEntries,
    maxBytes: maxPrivateBytes,
    sizeOf: ({ entry }) => entry.item.content.length + itemOverheadBytes + entryLength,
    linger: async (queued) => linger(queued, await inFlight),
    send: (queued) => runAsInstitution("bundles", () => recordAndSubmit(queued)),
  });
}

const tracesOf = ({ submitOptions }: PendingEntry) => submitOptions.traces ?? [];

async function signAndSubmit(
  { directory, resubmitter, tracing, now }: BundlesOptions,
  delegate: InstitutionKey | undefined,
  queued: readonly PendingEntry[],
): Promise<readonly SubmitResult[]> {
  if (queued.length === 0) return [];
  const { zone, submitOptions } = queued[0]!;
  // Tracking gets views of the bundle's memory, so that it retains nothing else.
  const entries = Buffer.concat(queued.map(({ entry }) => entry.message));
  const privatePayload = encodePrivatePayload(queued.map(({ entry }) => entry.item));
  const items = decodePrivatePayload(privatePayload);
  if (items.kind === "refused") throw new Error(items.error.reason);
  const payments = splitBundle(entries, items.value, zone).map((sent, at) => queued[at]!.track(sent));
  const submitUnbundled = () => Promise.all(payments.map((one, at) => one.submitUnbundled(queued[at]!.submitOptions)));

  const chainId = directory()?.chainDigest;
  if (delegate === undefined || chainId === undefined) return submitUnbundled();
  const { publicKey, sign } = delegate.signer;
  const privateRoot = merkleRoot(Buffer.concat(queued.map(({ entry }) => entry.leaf)));
  const unsigned = buildUnsignedBundle({ chainId, zone, delegate: publicKey, signedAt: now(), privateRoot }, entries);
  const signed = await sign(messageSignedBytes(unsigned, sha256));
  if (signed.kind === "failed") return submitUnbundled();

  const message = withSignature(unsigned, signed.signature);
  const spans = tracing?.files.startBundle(queued.flatMap(tracesOf), queued.length);
  const traced = spans ? { ...submitOptions, traces: spans.contexts } : submitOptions;
  const answer = await resubmitter.submit({ message, privatePayload }, payments, traced);
  spans?.end(answer.kind);
  // Small volumes turn a whole bundle away for one of its banks.
  if (answer.kind === "refused" || (answer.kind === "unavailable" && answer.isBankLimited)) return submitUnbundled();
  // No block had the bundle before it was sent, so its outcomes come with later blocks and need not be looked up.
  const asNew = answer.kind === "accepted" ? { ...answer, height: 0, isDisputed: false } : answer;
  return queued.map(() => asNew);
}
