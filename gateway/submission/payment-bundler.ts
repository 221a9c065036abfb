/**
 * Bundles the single payments of all institutions that named this gateway's key as their delegate. Those that arrive
 * while the previous bundle is on its way to a validator share one signature and one submission.
 */

import { ALL_INSTITUTIONS } from "../../client/block-follower.ts";
import { bytesEqual } from "../../protocol/codec/binary-reader-writer.ts";
import { merkleRoot } from "../../protocol/codec/merkle.ts";
import { buildUnsignedBundle } from "../../protocol/codec/payment-bundle.ts";
import {
  entryLength,
  maxBundleEntries,
  messageHash,
  messageSignedBytes,
  withSignature,
} from "../../protocol/codec/payment-message.ts";
import { encodePrivatePayload, itemOverheadBytes } from "../../protocol/codec/private-payload.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import type { Unavailable } from "../chain/chains.ts";
import type { InstitutionKey, Keys } from "../chain/institution-keys.ts";
import type { Directory } from "../chain/participant-directory.ts";
import type { EntryMessage } from "../chain/signed-message-builder.ts";
import { maxPrivateBytes } from "../chain/signed-message-builder.ts";
import { type Busy, NOT_COVERED } from "../chain/validator-client.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import type { Batcher } from "../runtime/batcher.ts";
import { createBatcher } from "../runtime/batcher.ts";
import { runAsInstitution } from "../runtime/fair-cpu-scheduler.ts";
import type { ReadPause } from "../runtime/linger.ts";
import { createLinger, createReadPause } from "../runtime/linger.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { Tracing } from "../tracing/tracing.ts";
import type { AwaitedId, Courier, Dispatched, Parcel } from "./courier.ts";

/** A payment queued for a bundle. */
interface PendingEntry extends Pick<Parcel, "validators" | "traces" | "first" | "round"> {
  /** Index of the payment's zone, as in messages. */
  readonly zone: number;
  readonly entry: EntryMessage;
  readonly awaited: AwaitedId;
}

/** `unbundled`: the bundle has failed in a way that the banks' own keys need not. */
export type BundleResult = Dispatched | Busy | Unavailable | typeof NOT_COVERED | "unbundled";

export interface Bundles {
  /** True if this gateway holds the institution's delegate key, and that may sign the payment. None: a refusal. */
  maySign(directory: Directory, institution: number, payment: Payment | undefined): boolean;
  /** Resolves with one result for each entry of the bundle, all the same. */
  join(pending: PendingEntry): Promise<readonly BundleResult[]>;
  /** BICs of the banks whose share or part of the volumes was full, and of whom no message was accepted since. */
  readonly atShare: Set<string>;
  readonly readPause: ReadPause["current"];
}

export interface BundlesOptions {
  /** Keys of the delegate; undefined when the configuration names none. */
  readonly keys: Keys | undefined;
  readonly directory: () => Directory | undefined;
  readonly courier: Pick<Courier, "send">;
  readonly metrics: Pick<Metrics, "gateway_signed_messages_total">;
  readonly tracing?: Tracing | undefined;
  readonly submitTimeoutMs: number;
  readonly now: () => number;
}

export function createBundles(options: BundlesOptions): Bundles {
  /** By delegate and zone, since a bundle has one of each. */
  const queues = new Map<InstitutionKey | undefined, Batcher<PendingEntry, BundleResult>[]>();
  const readPause = createReadPause();

  function delegateOf(directory: Directory | undefined, institution: number): InstitutionKey | undefined {
    const named = directory?.institutions.get(institution)?.delegate;
    return named && options.keys?.all().find(({ signer }) => bytesEqual(signer.publicKey, named.key));
  }

  return {
    atShare: new Set(),
    readPause: readPause.current,
    maySign(directory, institution, payment) {
      if (delegateOf(directory, institution) === undefined) return false;
      const { limits, decides } = directory.institutions.get(institution)!.delegate!;
      if (payment?.decision) return decides === true;
      return !payment || payment.amount <= (limits.get(currencyByNumber(payment.currency)?.code ?? "") ?? -1n);
    },
    join(pending) {
      const delegate = delegateOf(options.directory(), pending.awaited.institution);
      const byZone = queues.get(delegate) ?? queues.set(delegate, []).get(delegate)!;
      byZone[pending.zone] ??= createQueue(options, delegate, readPause);
      return byZone[pending.zone]!.join(pending).answers;
    },
  };
}

function createQueue(options: BundlesOptions, delegate: InstitutionKey | undefined, readPause: ReadPause) {
  const linger = createLinger();
  /** Until when the next bundle may gather payments, as `performance.now()`. */
  let gatherUntil = 0;

  async function send(queued: readonly PendingEntry[]): Promise<readonly BundleResult[]> {
    // The next bundle will take as long to be signed and accepted, so the advice counts from here.
    const began = performance.now();
    const result = await signAndSubmit(options, delegate, queued);
    gatherUntil = began + (typeof result === "object" && result.kind === "dispatched" ? (result.gatherMs ?? 0) : 0);
    readPause.gatherUntil(gatherUntil);
    return queued.map(() => result);
  }

  return createBatcher<PendingEntry, BundleResult>({
    maxItems: maxBundleEntries,
    maxBytes: maxPrivateBytes,
    sizeOf: ({ entry }) => entry.item.content.length + itemOverheadBytes + entryLength,
    linger: (queued) => linger(queued, gatherUntil),
    send: (queued) => runAsInstitution("bundles", () => send(queued)),
  });
}

async function signAndSubmit(
  options: BundlesOptions,
  delegate: InstitutionKey | undefined,
  queued: readonly PendingEntry[],
): Promise<BundleResult> {
  const { courier, metrics, tracing, submitTimeoutMs: timeoutMs, now } = options;
  const directory = options.directory();
  if (delegate === undefined || directory === undefined) return "unbundled";
  const { zone, validators, first } = queued[0]!;
  const { publicKey, sign } = delegate.signer;
  const privateRoot = merkleRoot(Buffer.concat(queued.map(({ entry }) => entry.leaf)));
  const fields = { chainId: directory.chainDigest, zone, delegate: publicKey, signedAt: now(), privateRoot };
  const unsigned = buildUnsignedBundle(fields, Buffer.concat(queued.map(({ entry }) => entry.message)));
  const signed = await sign(messageSignedBytes(unsigned, sha256));
  if (signed.kind === "failed") return "unbundled";

  const message = withSignature(unsigned, signed.signature);
  const awaited = queued.map((one) => one.awaited);
  const spans = tracing?.files.startBundle(
    queued.flatMap(({ traces = [] }) => traces),
    queued.length,
  );
  const result = await courier.send({
    message,
    privatePayload: encodePrivatePayload(queued.map(({ entry }) => entry.item)),
    id: { institution: ALL_INSTITUTIONS, idHash: messageHash(message, sha256) },
    awaited,
    round: queued.reduce((least, { round }) => Math.min(least, round), Number.POSITIVE_INFINITY),
    traces: spans?.contexts,
    validators,
    first,
    timeoutMs,
  });
  spans?.end(result.kind === "dispatched" ? "accepted" : result.kind);
  if (result === NOT_COVERED) return NOT_COVERED;
  // Small volumes turn a whole bundle away for one of its banks.
  if (result.kind === "refused" || (result.kind === "unavailable" && result.isBankLimited)) return "unbundled";
  if (result.kind !== "dispatched") return result;
  for (const [institution, { length }] of Map.groupBy(awaited, (one) => one.institution)) {
    const bic = directory.institutions.get(institution)?.bic ?? "";
    metrics.gateway_signed_messages_total.inc({ bic, signer: "delegate" }, length);
  }
  return result;
}
