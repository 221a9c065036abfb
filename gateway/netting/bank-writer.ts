/** The single writer of one bank's journals. It answers only while it knows every netted payment that can settle. */

import { hash } from "node:crypto";
import type { Logger } from "pino";
import { ALL_INSTITUTIONS } from "../../client/block-follower.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { hpkePublicKey } from "../../lib/keys/hpke.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { encodeNettedProof } from "../../protocol/ledger/proofs/netting-proof.ts";
import { newestWriters, tokenOf } from "../../protocol/netting/fence.ts";
import { fieldFromHex, type NettingGroup } from "../../protocol/netting/group.ts";
import { appendEntry, buildCycleTree, type CycleTree } from "../../protocol/netting/journal.ts";
import { fieldToBytes, leavesOf } from "../../protocol/netting/segment.ts";
import { proveShare } from "../../protocol/netting/share-tree.ts";
import type { InstitutionKey } from "../chain/institution-keys.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import type { PaymentIds } from "../iso20022/payment-ids.ts";
import { runAsInstitution, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { orUnknown } from "../runtime/storage-error.ts";
import type { BooksQuery } from "../search/known-payment.ts";
import { admitFile, checkIds, rowsOfFile } from "./admission.ts";
import { readCycleProof } from "./chain-reads.ts";
import { type ClosingResult, createCloser, publishRejections } from "./closing.ts";
import { Journal, type JournalOwner, journalName } from "./journal.ts";
import { type MemberBank, Membership } from "./membership.ts";
import { entryOf, type WriterKey } from "./payloads.ts";
import { searchPayments } from "./search.ts";
import { LISTED, type PaymentRow, type StoredPayment, toNettedPayment } from "./tables.ts";
import { MISSING_KEY } from "./volume-keys.ts";
import {
  type FileOffer,
  type NettedEntry,
  type NettedFile,
  type NettedPayments,
  type WriterApi,
  type WriterFence,
  WriterUnavailable,
} from "./writer-api.ts";

/** How long a writer keeps a finished payment at least, ms. */
const RETENTION_MS = 7 * 86_400_000;

export interface BankOptions extends JournalOwner, Pick<MemberBank, "scope" | "log" | "signal"> {
  readonly metrics: Metrics;
  /** See `CloseFile`. `token`: the writer's fencing token. */
  readonly closeFile: (bic: string, file: NettedFile, token: number) => Promise<ClosingResult>;
  /** Returns the bank's key that the chain names. Throws if the gateway lacks it. */
  readonly bankKey: () => InstitutionKey;
  /** Returns all its keys that the gateway has, beginning with that of the key file. */
  readonly heldKeys: () => readonly InstitutionKey[];
  /** See `netting.reconciledUntil` in the configuration; ms since the Unix epoch. */
  readonly reconciledUntil: number;
}

/** A writer that has not read the chain for this long may have been replaced. */
const MAX_STATE_AGE_MS = 30_000;
const PUBLISH_MS = { idle: 200, retry: 2_000 };
const PRUNE_INTERVAL_MS = 60_000;
/** Seeds that are tried on a payload, each at the cost of a key exchange. */
const TRIED_SEEDS = 8;
const FEED_PAGE = { entries: 64, payments: 1_000 };

/** Derives 32 secret bytes that all gateways with the bank's key share. */
export const secretOf = ({ salts }: InstitutionKey, purpose: string): Uint8Array =>
  salts.for(ALL_INSTITUTIONS, hash("sha256", `validator-swarm/v1/netting-${purpose}`, "buffer"), 2);

/** A request that began under another writer must begin again. */
export function requireToken(token: number, request: { readonly token: number } | undefined): void {
  if (request && request.token !== token) throw new WriterUnavailable("the netting writer has changed");
}

export class BankWriter implements WriterApi, MemberBank {
  key: WriterKey = { seed: new Uint8Array(0), publicKey: "" };
  seeds: readonly Uint8Array[] = [];
  readonly log: Logger;
  readonly signal: AbortSignal;
  readonly scope: () => LookupScope;
  private readonly options: BankOptions;
  private readonly memberships = new Map<string, Membership>();
  private readonly running: Promise<void>[] = [];
  private readonly whenFinal: ReturnType<typeof createCloser>;
  private fence: WriterFence = { token: 0, closesAt: 0 };
  private loadedKeys = "";
  private updatedAt = Number.NEGATIVE_INFINITY;
  private prunedAt = performance.now();
  private tree: { readonly cycle: string; readonly built: Promise<CycleTree> } | undefined;

  constructor(options: BankOptions) {
    this.options = options;
    this.log = options.log;
    this.signal = options.signal;
    this.scope = options.scope;
    this.whenFinal = createCloser(options.tables, async (file) => {
      // The token may be that of a successor, which may have accepted a copy of the file.
      if (this.fault) throw new WriterUnavailable(this.fault);
      return options.closeFile(options.bic, file, this.fence.token);
    });
    this.running.push(runAsInstitution(`${options.bic} netting`, () => this.keepPublishing()));
  }

  private async keepPublishing(): Promise<void> {
    const { options, signal, log } = this;
    while (!signal.aborted)
      try {
        if (this.fault || !(await publishRejections(options, this.whenFinal))) await sleep(PUBLISH_MS.idle, signal);
      } catch (error) {
        if (!signal.aborted) log.warn({ reason: String(error) }, "the netting writer cannot report a rejection yet");
        await sleep(PUBLISH_MS.retry, signal);
      }
  }

  async sign(digest: Uint8Array): Promise<Uint8Array> {
    const signed = await this.options.bankKey().signer.sign(digest);
    if (signed.kind === "failed") throw new Error(signed.reason);
    return signed.signature;
  }

  reconciledUntil(): number {
    return Math.min(this.options.reconciledUntil, this.options.now());
  }

  isReplaced(): boolean {
    return this.memberships.values().some((membership) => membership.isReplaced);
  }

  horizon(): number {
    return Math.max(this.retainedFrom(), this.reconciledUntil());
  }

  get awaitsKey(): boolean {
    return this.options.tables.keys.lockedAt > this.horizon();
  }

  private retainedFrom(): number {
    return this.options.now() - Math.max(RETENTION_MS, this.scope().directory.duplicateWindow);
  }

  /** Takes the newest state of the bank's groups. Calls must not overlap. */
  async update(groups: readonly NettingGroup[]): Promise<void> {
    const { tables, bic, now } = this.options;
    await this.loadIdentity();
    for (const group of groups.filter((each) => !this.memberships.has(journalName(each)))) {
      const journal = new Journal(this.options, group);
      await journal.load();
      const membership = new Membership(this, journal);
      this.memberships.set(journal.name, membership);
      this.running.push(runAsInstitution(`${bic} netting`, () => membership.run()));
    }
    // No request may see a registration without its fence.
    for (const group of groups) this.memberships.get(journalName(group))!.latest = group;
    const fence = newestWriters(groups).get(bic)?.fence;
    this.fence = { token: tokenOf(fence), closesAt: fence?.closesAt ?? 0 };
    this.updatedAt = performance.now();
    await this.measure();
    if (performance.now() < this.prunedAt + PRUNE_INTERVAL_MS) return;
    this.prunedAt = performance.now();
    await tables.prune(now(), this.retainedFrom());
  }

  /** The HPKE key derives from the bank's key, so that a new volume can read the agent's copy. */
  private async loadIdentity(): Promise<void> {
    const { tables, bankKey, heldKeys, now } = this.options;
    const keys = [bankKey(), ...heldKeys()];
    const names = keys.map(({ signer }) => toHex(signer.publicKey)).join();
    if (names === this.loadedKeys) return;
    const { chainDigest, restored } = this.scope().directory;
    await tables.followChain(chainDigest, restored);
    const seeds = keys.map((each) => secretOf(each, "writer"));
    await tables.unlock({ present: seeds.slice(0, 2), earlier: seeds.slice(2) }, now());
    if (this.awaitsKey) this.log.warn({ reason: MISSING_KEY }, "the netting writer cannot read all of its volume");
    const seed = seeds[0]!;
    const key = { seed, publicKey: Buffer.from(await hpkePublicKey(seed)).toString("base64") };
    Object.assign(this, { key, seeds: tables.keys.seeds.slice(0, TRIED_SEEDS), loadedKeys: names });
  }

  /** Throws while the payment's key is awaited. Once the bank has given that up, the details are empty. */
  private decrypt(stored: StoredPayment): PaymentRow {
    const row = this.options.tables.decrypt(stored);
    if (!row && this.awaitsKey) throw new WriterUnavailable(MISSING_KEY);
    return row ?? { ...stored, salt: "", content: "" };
  }

  private async measure(): Promise<void> {
    const { metrics, tables, bic, now } = this.options;
    metrics.gateway_netting_store_used_ratio.set({ bic }, await tables.usage());
    for (const { journal } of this.memberships.values()) {
      const since = { cycle: journal.open.since, delivery: (await journal.undelivered())?.time };
      for (const [awaited, time] of Object.entries(since))
        metrics.gateway_netting_wait_seconds.set(
          { bic, group: journal.group.name, awaited },
          time ? (now() - time) / 1_000 : 0,
        );
    }
  }

  /** Call it after the signal has aborted. */
  async close(): Promise<void> {
    await Promise.all(this.running);
    await this.options.tables.database.close();
  }

  /** Why no question about a payment can be answered now; undefined if all can. */
  get fault(): string | undefined {
    if (performance.now() > this.updatedAt + MAX_STATE_AGE_MS) return "the netting writer has not read its groups";
    const faulty = this.memberships.values().find(({ fault }) => fault !== undefined);
    return faulty && `the netting writer for ${faulty.latest.name} ${faulty.fault}`;
  }

  async accept(offer: FileOffer) {
    const membership = this.memberships
      .values()
      .find(({ journal: { group, member } }) => group.name === offer.group && !group.members[member]!.retired);
    if (!membership) return "outsider";
    const leftToday = await membership.journal.readLeftToday();
    if (!membership.isRegistered) throw new WriterUnavailable("the netting writer is registering");
    requireToken(this.fence.token, offer);
    const admitted = await admitFile(membership.journal, offer, leftToday);
    return admitted === "other-file" || offer.isDryRun ? admitted : this.whenFinal(admitted);
  }

  checkIds({ ids, claim }: Parameters<WriterApi["checkIds"]>[0]) {
    requireToken(this.fence.token, claim);
    return checkIds(this.options.tables, ids, claim);
  }

  async findFile({ messageId }: { messageId: string }) {
    const { tables } = this.options;
    const [[file], rows, skipped] = await Promise.all([
      tables.files([messageId]),
      rowsOfFile(tables, messageId),
      tables.setting("skipped"),
    ]);
    const skippedAt = Number(skipped ?? 0) > this.retainedFrom() ? Number(skipped) : undefined;
    return this.whenFinal({ file, payments: rows.map(toNettedPayment), fence: this.fence, skippedAt });
  }

  async findPayment({ uetr, reference = "" }: PaymentIds): Promise<NettedPayments> {
    const order = "state IN ('open', 'settled') DESC, state = 'received', iif(state = 'received', id, -id)";
    const sql = `SELECT * FROM payments WHERE ${uetr ? "uetr" : "reference"} = ? ORDER BY ${order} LIMIT 1`;
    const rows = await this.options.tables.all<StoredPayment>(sql, uetr ?? reference);
    return this.whenFinal(await this.withFile(rows));
  }

  search(query: BooksQuery) {
    const journals = Array.from(this.memberships.values(), ({ journal }) => journal);
    return searchPayments(this.options.tables, journals, query);
  }

  private async withFile(rows: readonly StoredPayment[]): Promise<NettedPayments> {
    const [file] = rows[0]?.file ? await this.options.tables.files([rows[0].file]) : [];
    return { file, payments: rows.map(toNettedPayment) };
  }

  async readFeed({ after }: { after: string }) {
    const { tables } = this.options;
    const listed = await tables.all<{ place: string; sender: string; ids: string }>(
      `SELECT CAST(cursor AS TEXT) AS place, sender, ids FROM feed WHERE cursor > CAST(? AS INTEGER) ORDER BY cursor LIMIT ${FEED_PAGE.entries}`,
      after,
    );
    const columns =
      "file, state, refs, height, time, journal, cycle, amount, before, commitment, iif(file IS NULL, details, NULL) AS details";
    const entries: NettedEntry[] = [];
    let count = 0;
    for (const { place: cursor, sender, ids } of listed) {
      const rows = await tables.all<StoredPayment>(
        `SELECT ${columns} FROM payments WHERE id IN ${LISTED} ORDER BY at, id`,
        ids,
      );
      const received = rows.filter(({ state }) => state === "received").map((row) => this.decrypt(row));
      const credits = received.map(({ amount, content, before, commitment }) => ({
        amount,
        content,
        leaf: before + commitment,
      }));
      entries.push({ cursor, sender, credits, ...(await this.withFile(rows)) });
      count += rows.length;
      if (count >= FEED_PAGE.payments) break;
    }
    // A restore may have lost the block that closed a file.
    const waiting = (await Promise.all(entries.map((entry) => orUnknown(this.whenFinal(entry))))).indexOf(undefined);
    if (waiting === 0) throw new WriterUnavailable("the next report waits for a block");
    if (waiting > 0) entries.length = waiting;
    return { entries, prunedUntil: (await tables.setting("pruned")) ?? "0" };
  }

  async prove({ uetr, fromEpoch }: Parameters<WriterApi["prove"]>[0]): Promise<string | null> {
    const row = await this.options.tables.one<
      StoredPayment & { json: string; leaves: Uint8Array | null; shares: string }
    >(
      "SELECT payments.*, json, leaves, shares FROM payments JOIN cycles USING (journal, cycle) WHERE uetr = ? ORDER BY state = 'received' LIMIT 1",
      uetr,
    );
    if (!row) return null;
    const { json, leaves } = row;
    const { salt, content } = this.decrypt(row);
    if (!leaves) throw new WriterUnavailable("the agent has not served the payment's cycle yet");
    const proof = await readCycleProof(this.scope(), JSON.parse(json), fromEpoch);
    if (!proof)
      throw new WriterUnavailable(`neither a validator nor the archive proves the cycle from epoch ${fromEpoch}`);
    if (this.tree?.cycle !== json)
      this.tree = { cycle: json, built: runCooperatively(buildCycleTree(leavesOf({ leaves }))) };
    const entry = entryOf(row);
    const before = fieldFromHex(row.before!);
    const slot = Buffer.from(leaves).indexOf(fieldToBytes(appendEntry(before, entry))) / 32;
    const share = JSON.parse(json).proven ? undefined : proveShare(JSON.parse(row.shares), entry);
    const inclusion = { entry, before, slot, share, siblings: (await this.tree.built).siblingsOf(slot) };
    return encodeNettedProof(proof, inclusion, salt ? { salt, content } : undefined);
  }
}
