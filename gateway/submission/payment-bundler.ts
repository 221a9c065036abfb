/**
 * Bundles the single payments of all institutions that named this gateway's key as their delegate: one signature for
 * all payments that arrived while the previous bundle was in flight. Payments that a bundle cannot make are signed with
 * their institution's own key.
 */

import { merkleRoot } from "../../protocol/codec/merkle.ts";
import { buildUnsignedBundle, messageToEntry, readEntry } from "../../protocol/codec/payment-bundle.ts";
import {
  entryLength,
  maxBundleEntries,
  messageSignedBytes,
  parseMessage,
  readRecord,
  setSignature,
} from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, encodePrivatePayload, privateLeaf } from "../../protocol/codec/private-payload.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { currencyByNumber } from "../../protocol/ledger/currencies.ts";
import type { Keys } from "../chain/institution-keys.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { maxPrivateBytes, type UnsignedMessage } from "../chain/signed-message-builder.ts";
import type { SubmitOptions, SubmitResult } from "../chain/validator-client.ts";
import { type Batcher, createBatcher } from "../runtime/batcher.ts";
import type { SentMessage } from "../store/outbox.ts";
import type { Resubmitter, TrackedMessage } from "./resubmission.ts";

/** A payment queued for a bundle, with the message that its institution's own key would sign. */
export interface PendingEntry extends SentMessage, TrackedMessage {
  /** The bundle entry, 128 bytes. */
  readonly entry: Uint8Array;
  /** Index of the payment's zone, as in messages. */
  readonly zone: number;
  readonly submitOptions: SubmitOptions;
  /** Submits the message under its institution's own key. */
  readonly submitUnbundled: () => Promise<SubmitResult>;
}

export interface Bundles {
  /** Returns the message as a bundle entry; undefined if its institution's own key must sign it. */
  entryFor(message: UnsignedMessage, institution: number, directory: Directory): Uint8Array | undefined;
  submit(pending: PendingEntry): Promise<SubmitResult>;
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

  const submitAllUnbundled = (entries: readonly PendingEntry[]) =>
    Promise.all(entries.map(({ submitUnbundled }) => submitUnbundled()));

  async function sendBundle(entries: readonly PendingEntry[], delegate: Uint8Array): Promise<readonly SubmitResult[]> {
    const [first] = entries;
    const signer = signerOf(delegate);
    const known = directory();
    if (first === undefined || signer === undefined || known === undefined) return submitAllUnbundled(entries);
    const items = entries.flatMap(({ privatePayload }) => {
      const decoded = decodePrivatePayload(privatePayload);
      return decoded.kind === "ok" ? decoded.value : [];
    });
    const bundle = buildUnsignedBundle(
      {
        chainId: Buffer.from(known.chainId).toString("hex") as Digest,
        zone: first.zone,
        delegate: signer.publicKey,
        signedAt: now(),
        privateRoot: merkleRoot(Buffer.concat(items.map((item) => privateLeaf(item, sha256)))),
      },
      Buffer.concat(entries.map(({ entry }) => entry)),
    );
    const signed = await signer.sign(messageSignedBytes(bundle));
    if (signed.kind === "failed") return submitAllUnbundled(entries);
    setSignature(bundle, signed.signature);
    const sent = { message: bundle, privatePayload: encodePrivatePayload(items) };
    const answer = await resubmitter.submit(sent, entries, first.submitOptions);
    if (answer.kind === "refused") return submitAllUnbundled(entries);
    // No block had the bundle before it was sent, so its outcomes come with later blocks and need not be looked up.
    const asNew = answer.kind === "accepted" ? { ...answer, height: 0, isDisputed: false } : answer;
    return entries.map(() => asNew);
  }

  return {
    entryFor(unsigned, institution, { institutions }) {
      const delegate = institutions.get(institution)?.delegate;
      const message =
        unsigned.count === 1 && delegate && signerOf(delegate.key) ? parseMessage(unsigned.message) : undefined;
      if (message?.kind !== "ok" || !delegate) return undefined;
      const { currency, amount } = readRecord(message.value.records, 0);
      const limit = delegate.limits.get(currencyByNumber(currency)?.code ?? "") ?? -1n;
      return BigInt(amount) <= limit ? messageToEntry(message.value) : undefined;
    },
    submit(pending) {
      const { institution } = readEntry(pending.entry, 0);
      const delegate = directory()?.institutions.get(institution)?.delegate?.key;
      if (!delegate) return pending.submitUnbundled();
      const name = `${pending.zone}/${Buffer.from(delegate).toString("hex")}`;
      const batcher =
        batchers.get(name) ??
        createBatcher({
          maxItems: maxBundleEntries,
          maxBytes: maxPrivateBytes,
          sizeOf: ({ privatePayload }) => privatePayload.length + entryLength,
          send: (entries) => sendBundle(entries, delegate),
        });
      batchers.set(name, batcher);
      return batcher.add(pending);
    },
  };
}
