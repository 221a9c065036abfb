/**
 * Bundles the single payments of all institutions that named this gateway's key as their delegate: one signature for
 * all payments that arrived while the previous bundle was in flight. Payments that a bundle cannot make are signed with
 * their institution's own key.
 */

import { concat, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { hashEntries, merkleRoot, nodeAt } from "../../protocol/codec/merkle.ts";
import { buildUnsignedBundle, recordToEntry } from "../../protocol/codec/payment-bundle.ts";
import {
  entryLength,
  maxBundleEntries,
  messageSignedBytes,
  readRecord,
  withSignature,
} from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, joinPrivatePayloads, type PrivateItem } from "../../protocol/codec/private-payload.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { currencyByNumber } from "../../protocol/ledger/accounts/currencies.ts";
import type { Keys } from "../chain/institution-keys.ts";
import type { Directory } from "../chain/participant-directory.ts";
import {
  maxPrivateBytes,
  type SignedMessage,
  toSigned,
  type UnsignedMessage,
} from "../chain/signed-message-builder.ts";
import type { SubmitOptions, SubmitResult } from "../chain/validator-client.ts";
import { type Batcher, createBatcher } from "../runtime/batcher.ts";
import { createLinger } from "../runtime/linger.ts";
import type { Resubmitter, SentEntry, TrackedMessage } from "./resubmission.ts";

export interface BundledPayment extends TrackedMessage {
  /** Submits the payment under its institution's own key. */
  submitUnbundled(submitOptions: SubmitOptions): Promise<SubmitResult>;
}

/** A payment queued for a bundle. */
interface PendingEntry {
  readonly institution: number;
  /** Index of the payment's zone, as in messages. */
  readonly zone: number;
  /** 128 bytes. */
  readonly entry: Uint8Array;
  /** A private payload of one item, and that item's leaf. */
  readonly privatePayload: Uint8Array;
  readonly leaf: Uint8Array;
  readonly submitOptions: SubmitOptions;
  readonly track: (sent: SentEntry) => BundledPayment;
}

export interface Bundles {
  /** Returns the message as a bundle entry; undefined if its institution's own key must sign it. */
  entryFor(message: UnsignedMessage, directory: Directory): SignedMessage | undefined;
  submit(pending: PendingEntry): Promise<SubmitResult>;
}

/** Returns the payments of a bundle with these entries and private items. */
export function splitBundle(entries: Uint8Array, items: readonly PrivateItem[], zone: number): readonly SentEntry[] {
  const hashes = hashEntries(entries);
  return items.map((item, i) => {
    return {
      name: toHex(nodeAt(hashes, i)),
      entry: entries.subarray(i * entryLength, (i + 1) * entryLength),
      item,
      zone,
    };
  });
}

/** Copies queued payments into their bundle's memory, so that tracking them retains nothing else. */
function joinEntries(queued: readonly PendingEntry[], zone: number) {
  const entries = concat(...queued.map(({ entry }) => entry));
  const privatePayload = joinPrivatePayloads(queued.map((one) => one.privatePayload));
  const items = decodePrivatePayload(privatePayload);
  if (items.kind === "refused") throw new Error(items.error.reason);
  const payments = splitBundle(entries, items.value, zone).map((sent, i) => queued[i]!.track(sent));
  return { entries, privatePayload, payments };
}

export interface BundlesOptions {
  /** Keys of the delegate; undefined when the configuration names none. */
  readonly keys: Keys | undefined;
  readonly directory: () => Directory | undefined;
  readonly resubmitter: Pick<Resubmitter, "submit">;
  readonly now: () => number;
}

export function createBundles({ keys, directory, resubmitter, now }: BundlesOptions): Bundles {
  /** Batchers by zone and delegate, since a bundle has one of each. */
  const batchers = new Map<string, Batcher<PendingEntry, SubmitResult>>();
  const signerOf = (key: Uint8Array) =>
    keys?.all().find(({ signer }) => Buffer.compare(signer.publicKey, key) === 0)?.signer;

  async function sendBundle(queued: readonly PendingEntry[], delegate?: Uint8Array): Promise<readonly SubmitResult[]> {
    const { zone, submitOptions } = queued[0]!;
    const { entries, privatePayload, payments } = joinEntries(queued, zone);
    const submitUnbundled = () => Promise.all(payments.map((one, i) => one.submitUnbundled(queued[i]!.submitOptions)));
    const signer = delegate && signerOf(delegate);
    const known = directory();
    if (signer === undefined || known === undefined) return submitUnbundled();
    const chainId = toHex(known.chainId) as Digest;
    const privateRoot = merkleRoot(Buffer.concat(queued.map(({ leaf }) => leaf)));
    const unsigned = buildUnsignedBundle(
      { chainId, zone, delegate: signer.publicKey, signedAt: now(), privateRoot },
      entries,
    );
    const signed = await signer.sign(messageSignedBytes(unsigned));
    if (signed.kind === "failed") return submitUnbundled();
    const message = withSignature(unsigned, signed.signature);
    const answer = await resubmitter.submit({ message, privatePayload }, payments, submitOptions);
    // Small volumes turn a whole bundle away for one of its banks.
    if (answer.kind === "refused" || (answer.kind === "unavailable" && answer.isBankLimited)) return submitUnbundled();
    // No block had the bundle before it was sent, so its outcomes come with later blocks and need not be looked up.
    const asNew = answer.kind === "accepted" ? { ...answer, height: 0, isDisputed: false } : answer;
    return queued.map(() => asNew);
  }

  const createBundleBatcher = (delegate: Uint8Array | undefined) =>
    createBatcher<PendingEntry, SubmitResult>({
      maxItems: maxBundleEntries,
      maxBytes: maxPrivateBytes,
      sizeOf: ({ privatePayload }) => privatePayload.length + entryLength,
      linger: createLinger(),
      send: (queued) => sendBundle(queued, delegate),
    });

  return {
    entryFor(unsigned, { institutions }) {
      const { count, fields, records } = unsigned;
      const delegate = institutions.get(fields.institution)?.delegate;
      if (count > 1 || !delegate || !signerOf(delegate.key)) return undefined;
      const { currency, amount, refused } = readRecord(records, 0);
      if (!refused && BigInt(amount) > (delegate.limits.get(currencyByNumber(currency)?.code ?? "") ?? -1n))
        return undefined;
      const entry = recordToEntry(fields, records, Buffer.allocUnsafe(entryLength).fill(0));
      return toSigned(unsigned, entry, hashEntries(entry, Buffer.allocUnsafe(32)));
    },
    submit(pending) {
      const delegate = directory()?.institutions.get(pending.institution)?.delegate?.key;
      const name = `${pending.zone}/${delegate && toHex(delegate)}`;
      if (!batchers.has(name)) batchers.set(name, createBundleBatcher(delegate));
      return batchers.get(name)!.add(pending);
    },
  };
}
