/**
 * Puts banks' decisions on the chain. They are not stored: a decision is acknowledged only with the payment's outcome,
 * so a bank that got no answer sends it again, to any gateway.
 */
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { type Decision, decisionRecord } from "../../protocol/codec/decision-record.ts";
import { buildUnsignedBundle, recordToEntry } from "../../protocol/codec/payment-bundle.ts";
import {
  buildUnsigned,
  creditTransfer,
  maxBundleEntries,
  messageSignedBytes,
  recordLength,
  withSignature,
  writeRecord,
} from "../../protocol/codec/payment-message.ts";
import { maxHoldMs } from "../../protocol/codec/pending-payment.ts";
import { decisionIdHash } from "../chain/decision-ids.ts";
import type { InstitutionKey, Keys } from "../chain/institution-keys.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { MAX_LOOKED_UP_IDS, type PendingState, readPendingStates } from "../chain/pending-lookup.ts";
import type { RecentBlocks, Resolved } from "../chain/recent-blocks.ts";
import { submitWithFailover } from "../chain/validator-client.ts";
import { type Batcher, createBatcher } from "../runtime/batcher.ts";
import { createLinger } from "../runtime/linger.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { type ClientInstitution, signingKeysOf } from "./attempt.ts";

const SPREAD_AFTER_RETRY_MS = 60_000;

/**
 * Time from each submission to the next, ms. A faulty validator may lose a message that it has accepted. A busy swarm
 * takes over a second, and earlier retries would add to its load.
 */
const ATTEMPTS_MS = [2_500, 1_500, 2_000, 4_000];
/** The same after no validator has accepted it. */
const RETRY_MS = 250;

export interface DeciderOptions {
  readonly scopeOf: (institution: number) => LookupScope;
  readonly recent: RecentBlocks;
  readonly metrics: Metrics;
  readonly delegate: Keys | undefined;
  readonly now: () => number;
  readonly signal: AbortSignal;
}

interface Bank {
  readonly client: ClientInstitution;
  readonly institution: number;
}

interface QueuedDecision extends Bank {
  readonly record: Uint8Array;
}

export class Decider {
  private readonly options: DeciderOptions;
  /** By signer: a delegate's key, or an institution's index. */
  private readonly batchers = new Map<InstitutionKey | number, Batcher<QueuedDecision, boolean>>();
  private readonly lookups = new Map<number, Batcher<string, PendingState | undefined>>();
  /** By pending id. A second decision shares the outcome of the first, so repeats cost the chain nothing. */
  private readonly open = new Map<string, Promise<Resolved | undefined>>();
  private roundRobin = 0;
  /** Until this `performance.now()`, decisions bypass the batch maker, which may have dropped one. */
  private spreadUntil = 0;

  constructor(options: DeciderOptions) {
    this.options = options;
  }

  /** Reads the state of a pending id, hexadecimal, in one request with the institution's concurrent ones. */
  find(institution: number, id: string): Promise<PendingState | undefined> {
    const { scopeOf, recent } = this.options;
    const send = (ids: readonly string[]) => readPendingStates({ ...scopeOf(institution), archives: [], recent }, ids);
    if (!this.lookups.has(institution))
      this.lookups.set(institution, createBatcher({ maxItems: MAX_LOOKED_UP_IDS, send }));
    return this.lookups.get(institution)!.add(id);
  }

  /**
   * Returns how the payment ended, by this decision or otherwise; undefined if no settled block shows that within ten
   * seconds. With `messageIdHash` the decision is a message of its own, which can be looked up later.
   */
  decide(bank: Bank, decision: Decision, messageIdHash?: Uint8Array): Promise<Resolved | undefined> {
    const id = toHex(decision.pendingId);
    if (!this.open.has(id))
      this.open.set(
        id,
        this.submitUntilResolved(id, bank, decision, messageIdHash).finally(() => this.open.delete(id)),
      );
    return this.open.get(id)!;
  }

  private async submitUntilResolved(id: string, bank: Bank, decision: Decision, messageIdHash?: Uint8Array) {
    const { recent, metrics, signal } = this.options;
    const queued = { ...bank, record: Buffer.alloc(recordLength) };
    writeRecord(queued.record, 0, decisionRecord(decision));
    const observe = metrics.gateway_decision_seconds.startTimer();
    for (const [attempt, waitMs] of ATTEMPTS_MS.entries()) {
      if (signal.aborted || bank.client.permit().signingRefusal !== undefined) return undefined;
      if (attempt > 0) this.spreadUntil = performance.now() + SPREAD_AFTER_RETRY_MS;
      // The delegate may have lost its right since the directory was read, so retries use the bank's own key.
      const sent = messageIdHash ? this.sendMessage([queued], messageIdHash) : this.enqueue(queued, attempt === 0);
      const ended = recent.awaitResolution(id, waitMs);
      const resolved = await Promise.race([
        ended,
        sent.then((isAccepted) => (isAccepted ? ended : recent.awaitResolution(id, RETRY_MS))),
      ]);
      // This gateway may be behind, or may have skipped the block.
      const state = resolved ?? (attempt === 0 ? undefined : await this.find(bank.institution, id));
      if (state?.kind !== "resolved") continue;
      observe();
      return state;
    }
    observe();
    return undefined;
  }

  private enqueue(queued: QueuedDecision, mayBundle: boolean): Promise<boolean> {
    const { scopeOf, delegate } = this.options;
    const named = scopeOf(queued.institution).directory.institutions.get(queued.institution)?.delegate;
    const key = delegate
      ?.all()
      .find(({ signer }) => mayBundle && named?.decides && bytesEqual(signer.publicKey, named.key));
    const send = async (all: readonly QueuedDecision[]) => {
      const isAccepted = await (key ? this.sendBundle(all, key) : this.sendMessage(all));
      return all.map(() => isAccepted);
    };
    const signer = key ?? queued.institution;
    if (!this.batchers.has(signer))
      this.batchers.set(signer, createBatcher({ maxItems: maxBundleEntries, linger: createLinger(), send }));
    return this.batchers.get(signer)!.add(queued);
  }

  /** Decisions have no private data, so they belong to no residency zone. */
  private commonFields() {
    const { chainDigest: chainId, maxLifetime } = this.options.scopeOf(0).directory;
    const expiry = this.options.now() + Math.min(maxHoldMs, maxLifetime);
    return { expiry, chainId, zone: 0, privateRoot: new Uint8Array(32) };
  }

  private sendBundle(all: readonly QueuedDecision[], key: InstitutionKey): Promise<boolean> {
    const { expiry, ...common } = this.commonFields();
    const entries = all.map(({ institution, record }) =>
      recordToEntry({ institution, expiry, messageIdHash: decisionIdHash(record) }, record),
    );
    const fields = { ...common, delegate: key.signer.publicKey, signedAt: this.options.now() };
    return this.submit(buildUnsignedBundle(fields, Buffer.concat(entries)), key);
  }

  /** All decisions are of one institution. */
  private sendMessage(
    all: readonly QueuedDecision[],
    messageIdHash = decisionIdHash(crypto.randomUUID()),
  ): Promise<boolean> {
    const { client, institution } = all[0]!;
    const [key] = signingKeysOf({ ...this.options.scopeOf(institution), client });
    const fields = { ...this.commonFields(), kind: creditTransfer, atomic: false, institution, messageIdHash };
    return this.submit(buildUnsigned(fields, Buffer.concat(all.map(({ record }) => record))), key);
  }

  private async submit(unsigned: Uint8Array, key: InstitutionKey | undefined): Promise<boolean> {
    const { scopeOf, recent, metrics, signal } = this.options;
    const signed = await key?.signer.sign(messageSignedBytes(unsigned));
    if (signed?.kind !== "signed") return false;
    const message = withSignature(unsigned, signed.signature);
    const { validators, timeoutMs } = scopeOf(0);
    const directory = performance.now() < this.spreadUntil ? undefined : scopeOf(0).directory;
    const options = { timeoutMs, first: this.roundRobin++, directory, position: recent.position, signal };
    const { kind } = await submitWithFailover(validators, message, new Uint8Array(0), options);
    metrics.gateway_submissions_total.inc({ outcome: kind });
    return kind === "accepted";
  }
}
