/**
 * Builds settlement proofs from this validator's data: the receipt, its block, and a newer header whose finalization
 * covers the payment's regions and that a trust anchor can verify.
 */

import { createMutex } from "../../../lib/async/mutex.ts";
import { creditTransfer, readRecord } from "../../../protocol/codec/payment-message.ts";
import type { Block, Certificate, Digest, Header } from "../../../protocol/consensus/types.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import { type BlockOutcome, createOutcomeMatcher } from "../../../protocol/ledger/block-outcome.ts";
import type { RangeMessage } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import { checkPaths, proveReceipt, satisfiesCoverage } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import {
  decodeHandover,
  encodeHandover,
  encodeProof,
  type Handover,
  newestEpoch,
  newestHandovers,
  type Proof,
  type ReceiptProof,
} from "../../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { parseHandoverSet, selectHandoverPath } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import { transactionHash } from "../../../protocol/ledger/state/governance/transaction.ts";
import { type ChainReceipts, chainSources } from "../../../protocol/ledger/trees/chain-receipts.ts";
import type { HistoryPath } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import {
  type GovernanceReceipt,
  type ReceiptSource,
  receiptSource,
} from "../../../protocol/ledger/trees/receipt-tree.ts";
import type { AuditLogger } from "../audit-logger.ts";
import type { DiskGuard } from "../disk-fault-guard.ts";
import { readEraLeaves } from "../execution/receipt-history-store.ts";
import type { Settlement } from "../execution/settled-block-tracker.ts";
import type { BatchStore } from "../mempool/batches/store.ts";
import type { DriverContext } from "../options.ts";
import type { ProofResult, ValidatorServices } from "../service-interfaces.ts";

export interface Proofs {
  /** Takes a finalization with its block, whether new or extended by late votes. */
  finalized(block: Block, finalization: Certificate): void;
  /** Returns a payment's proof for a reader who trusts the validator set of epoch `from`. */
  proof(institution: number, uetr: Uint8Array, from: number): Promise<ProofResult>;
  /** Returns a saved proof with a path to a recent root. It needs neither the payment's block nor its id. */
  refresh(saved: Proof, from: number): Promise<ProofResult>;
  /** Returns the newest header that settles an executed root, with handovers from the set of epoch `from`. */
  settledHeader(from: number): Pick<Proof, "header" | "finalization" | "handovers"> | undefined;
  /** Returns the newest final header with its finalization. */
  newest(): { readonly header: Header; readonly finalization: Certificate } | undefined;
  /**
   * Returns the handovers from the set of epoch `from` to that of epoch `to`, which defaults to the newest header's;
   * `to` is included. If there are many, only the first of them; empty if some are no longer kept here.
   */
  handoverPath(from: number, to?: number): readonly Uint8Array[];
  /**
   * Returns all handovers from the set of epoch `from` to that of `to`, whose own is included even if it is the older;
   * undefined if some are not kept here.
   */
  handoversBetween(from: number, to: number): readonly Uint8Array[] | undefined;
  /**
   * Returns the data from which a final block's receipts are made; undefined if the block is not executed or its
   * batches are no longer kept here. It may have more than a hundred megabytes, so one block is read at a time: drop it
   * before anything else is awaited.
   */
  executedBlock(block: Block): Promise<ReceiptsOfBlock | undefined>;
}

export interface ReceiptsOfBlock extends ChainReceipts {
  readonly signed: readonly (ReceiptSource & RangeMessage)[];
  /** The signed messages, then the ledger's own. */
  readonly messages: readonly ReceiptSource[];
  readonly governance: readonly GovernanceReceipt[];
}

export interface ProofsOptions extends Pick<DriverContext, "store" | "ledger" | "keys" | "chain" | "onFatal"> {
  readonly batches: BatchStore;
  readonly settlement: Settlement;
  readonly auditLogger: Pick<AuditLogger, "logHandover">;
  readonly guard: Pick<DiskGuard, "report">;
}

/** Number of headers remembered. The newest covered header proves every older payment. */
const maxCachedHeaders = 32;
/** Maximum number and size of the handovers in a report. A reader that has followed these requests more. */
const maxPathLength = 64;
const maxPathBytes = 2 << 20;
const none = (reason: string): ProofResult => ({ kind: "none", reason });

export function createProofs(options: ProofsOptions): Proofs {
  const { store, batches, settlement, ledger } = options;
  const config = () => options.keys().config;
  /** The newest epoch's handover until it is on disk. */
  let saving: { readonly epoch: number; readonly bytes: Uint8Array } | undefined;
  const headers = new Map<Digest, { readonly block: Block; readonly finalization: Certificate }>();

  /** Returns the block's executed messages with their records, in order. */
  async function loadReceiptSources(
    block: Block,
    { messages }: BlockOutcome,
  ): Promise<ReceiptsOfBlock["signed"] | undefined> {
    const found: (ReceiptSource & RangeMessage)[] = [];
    const next = createOutcomeMatcher(messages);
    for (const { digest } of block.body.batches) {
      const stored = await batches.load(digest, block.header.height);
      if (!stored) return undefined;
      for (const [i, message] of stored.batch.messages.entries()) {
        const outcome = next(stored.batch.hashes[i] as Uint8Array);
        if (outcome) found.push({ ...receiptSource(message, outcome.messageHash, outcome.codes), signed: message });
      }
    }
    return found.length === messages.length ? found : undefined;
  }

  /** Stores an epoch's first header that proves its set, because proofs for readers of older sets lead through it. */
  function storeHandover({ header }: Block, finalization: Certificate): void {
    const { epoch, anchor } = config();
    if (header.epoch !== epoch || epoch === 0 || epoch === saving?.epoch || store.handovers.has(epoch)) return;
    // The epoch's set is under the roots from the anchor's height on.
    const state =
      header.rootHeight < anchor.height ? undefined : ledger().stateProof(header.rootHeight, header.rootHeight);
    if (!state) return;
    const { set, setPath } = state;
    saving = { epoch, bytes: encodeHandover({ set, setPath, header, finalization }) };
    options.auditLogger.logHandover(epoch, saving.bytes);
    store.saveHandover(epoch, saving.bytes).catch((error: unknown) => {
      saving = undefined;
      if (!options.guard.report(error)) options.onFatal(error);
    });
  }

  /** Returns an epoch's validator set; undefined if it is not kept here. */
  function setAt(epoch: number) {
    if (epoch === config().epoch) return config();
    if (epoch === 0) return { ...options.chain.genesis, epoch };
    const bytes = store.handovers.get(epoch);
    const handover = bytes && decodeHandover(bytes);
    return handover && parseHandoverSet(handover);
  }

  /** Returns the handovers from the set of an epoch to that of the header; undefined if some are not kept here. */
  function findHandovers(from: number, last: Handover): readonly Handover[] | undefined {
    const newer = [...store.handovers].filter(([epoch]) => epoch > from && epoch < last.header.epoch);
    const known = newer.map((kept) => () => decodeHandover(kept[1]));
    const trusted = setAt(from);
    if (trusted) return selectHandoverPath(trusted, known, last);
    // A validator that joined by checkpoint lacks some epochs' sets. The next stored one is the likeliest to be
    // trusted.
    const next = known.shift()?.();
    const set = next && parseHandoverSet(next);
    if (!set) return [];
    const path = selectHandoverPath(set, known, last);
    return path && [next, ...path];
  }

  function encodePath(from: number, epoch: number): readonly Uint8Array[] | undefined {
    const bytes = store.handovers.get(epoch) ?? (saving?.epoch === epoch ? saving.bytes : undefined);
    const last = bytes && decodeHandover(bytes);
    const path = last && findHandovers(from, last);
    return path && [...path.map(encodeHandover), bytes];
  }

  async function readExecuted(block: Block): Promise<ReceiptsOfBlock | undefined> {
    const outcome = await settlement.outcome(block.header.height);
    const signed = outcome && (await loadReceiptSources(block, outcome));
    if (!signed) return undefined;
    const governance = block.body.governance.map((transaction, i) => {
      return { hash: transactionHash(transaction.bytes), granted: outcome.granted[i] === true, reason: "" };
    });
    return { ...outcome, signed, messages: [...signed, ...chainSources(outcome)], governance };
  }
  const reads = createMutex();
  const executedBlock = (block: Block) => reads(() => readExecuted(block));

  function newest() {
    const last = [...headers.values()].at(-1);
    return last && { header: last.block.header, finalization: last.finalization };
  }

  const newestFirst = () => [...headers.values()].reverse();
  const prove = createProver(options, newestFirst, findHandovers);

  return {
    settledHeader: createHeaderFinder(options, newestFirst, findHandovers),
    newest,
    executedBlock,
    handoverPath(from, epoch = newest()?.header.epoch ?? 0) {
      const path = from < epoch ? encodePath(from, epoch) : undefined;
      if (!path) return [];
      const included: Uint8Array[] = [];
      let size = 0;
      for (const each of path) {
        size += each.length;
        if (included.length === maxPathLength || size > maxPathBytes) break;
        included.push(each);
      }
      return included;
    },
    handoversBetween: (from, to) => (to === 0 ? [] : encodePath(from, to)),
    finalized(block, finalization) {
      storeHandover(block, finalization);
      const known = headers.get(block.hash);
      if (known && known.finalization.signers.length >= finalization.signers.length) return;
      headers.set(block.hash, { block, finalization });
      for (const hash of headers.keys()) {
        if (headers.size <= maxCachedHeaders) break;
        headers.delete(hash);
      }
    },
    refresh: (saved, from) => prove(saved, from, saved.history),
    async proof(institution, uetr, from) {
      const location = store.ids.find(creditTransfer, institution, uetr, 0);
      if (!location) return none(describeUnknown(ledger(), institution, uetr));
      const height = toHeight(location.height);
      if (height > settlement.height) return none("its block is not settled yet");
      const final = await store.finalBlock(height);
      const executed = final && (await executedBlock(final.block));
      if (!executed) return none("its block is no longer kept here");
      const receipt = proveReceipt({ height, time: final.block.header.time, position: location.position, ...executed });
      return receipt ? prove(receipt, from) : none("the payment did not settle");
    },
  };
}

/**
 * Returns a function that links a receipt to the newest header whose finalization covers the payment, for a reader who
 * trusts the set of epoch `from`. `earlier`: the history path of a saved proof.
 */
function createProver(
  { store, ledger, keys }: ProofsOptions,
  newestFirst: () => readonly { readonly block: Block; readonly finalization: Certificate }[],
  findHandovers: (from: number, last: Handover) => readonly Handover[] | undefined,
) {
  return async (receipt: ReceiptProof, from: number, earlier?: HistoryPath): Promise<ProofResult> => {
    const era = (await readEraLeaves(store, toHeight(receipt.height))) ?? earlier;
    const { config } = keys();
    if (from > config.epoch) return none(`epoch ${from} has not begun`);
    for (const { block, finalization } of newestFirst()) {
      const { header } = block;
      if (header.rootHeight < receipt.height || header.epoch !== config.epoch) continue;
      const parties = ledger().partiesProof(readRecord(receipt.record, 0), header.rootHeight);
      if (!parties) continue;
      const state = ledger().stateProof(receipt.height, header.rootHeight, era);
      if (!state) return none("the history around its block is not kept here");
      if (!satisfiesCoverage(config, state, finalization.signers)) continue;
      const path = findHandovers(from, { ...state, header, finalization });
      if (!path) return none(`the way from the validator set of epoch ${from} is not kept here`);
      // A reader's anchor is recent, so it needs the newest handovers.
      const proof = { ...receipt, ...state, parties, header, finalization, handovers: newestHandovers(path) };
      if (checkPaths(proof) !== undefined) return none("the payment is not in this chain's history");
      return { kind: "proof", bytes: encodeProof(proof) };
    }
    return none("no settled block names a state root after it yet: ask again after the next block");
  };
}

export function createBlockProver(
  { store, ledger }: Pick<ProofsOptions, "store" | "ledger">,
  proofs: Proofs,
): ValidatorServices["refreshBlockProof"] {
  return async ({ height, history }, from) => {
    const era = (await readEraLeaves(store, toHeight(height))) ?? history;
    const settled = proofs.settledHeader(from);
    const state = settled && ledger().stateProof(height, settled.header.rootHeight, era);
    return state && { ...state, ...settled, handovers: newestHandovers(settled.handovers) };
  };
}

function createHeaderFinder(
  ...[{ ledger, keys }, newestFirst, findHandovers]: Parameters<typeof createProver>
): Proofs["settledHeader"] {
  return (asked) => {
    const { config } = keys();
    const from = asked === newestEpoch ? config.epoch : asked;
    for (const {
      block: { header },
      finalization,
    } of newestFirst()) {
      // The epoch's set is under the roots from the anchor's height on.
      if (header.epoch !== config.epoch || header.rootHeight < config.anchor.height || from > config.epoch) continue;
      const state = ledger().stateProof(header.rootHeight, header.rootHeight);
      if (!state || !satisfiesCoverage(config, state, finalization.signers)) continue;
      const handovers = findHandovers(from, { ...state, header, finalization });
      return handovers && { header, finalization, handovers };
    }
    return undefined;
  };
}

function describeUnknown(
  { forgottenUntil, pending }: ReturnType<ProofsOptions["ledger"]>,
  institution: number,
  uetr: Uint8Array,
): string {
  if (pending.index.byPaymentIds(institution, { uetr })) return "the payment is pending";
  if (forgottenUntil === 0) return "no payment of this UETR was executed";
  const since = new Date(forgottenUntil).toISOString();
  return `no payment of this UETR was executed after ${since}; whether one was before is no longer known`;
}
