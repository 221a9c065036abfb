/**
 * A fixed day of made-up payments on a made-up chain. Two releases that follow the same rules end it with the same
 * state root, so a new release can be compared with the one that it replaces even if the real chain has never had a
 * payment. Nothing of it reaches a volume or a peer.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { assert } from "../../lib/assert.ts";
import { type Batch, buildBatch } from "../codec/batch.ts";
import { concat, viewOf } from "../codec/binary-reader-writer.ts";
import { sealBlock } from "../codec/block.ts";
import { buildBundle, writeEntry } from "../codec/payment-bundle.ts";
import {
  buildMessage,
  checkMessage,
  commitmentLength,
  creditTransfer,
  messageIdHash,
  type PaymentRecord,
  recordLength,
  writeRecord,
} from "../codec/payment-message.ts";
import { priorities } from "../codec/record-types.ts";
import { type Block, type Digest, digest, epoch, height, seatIndex, view } from "../consensus/types.ts";
import { createLedger, type LedgerOptions, openLedger } from "./block-execution.ts";
import { decodeSnapshot } from "./snapshot-codec.ts";
import { parseGenesis } from "./state/genesis.ts";
import { createMemoryIds } from "./state/remembered-ids/in-memory.ts";
import type { ExecutedBlock } from "./types.ts";

export interface ReferenceResult {
  /** Digest of the protocol version and the blocks. Only results of one input can be compared. */
  readonly input: Digest;
  readonly root: Digest;
}

const banks = ["REFADEFFXXX", "REFBFRPPXXX", "REFCSESSXXX", "REFDNL2AXXX"] as const;
/** ISO 4217 numbers of each bank's accounts, in their order. */
const currencies = [978, 840] as const;
/** 2026-01-01, 00:00 UTC. */
const startTime = 1_767_225_600_000;
/** The blocks are an hour apart, so that the day changes and deadlines pass. */
const hourMs = 3_600_000;
const blocks = 26;
const paymentsPerMessage = 10;

const fakeKey = (n: number, bytes: number) => n.toString(16).padStart(2 * bytes, "0");
const delegate = fakeKey(77, 32);
const unsigned = () => new Uint8Array(64);
const noPrivateData = new Uint8Array(32);

function referenceChain() {
  const limits = ["EUR", "USD"].map((currency) => ({ currency, perPaymentLimit: 50_000_00 }));
  const keys = { blsKey: fakeKey(1, 48), peerKey: fakeKey(1, 32), proofOfPossession: fakeKey(1, 96) };
  const parsed = parseGenesis({
    chainName: "reference",
    time: startTime,
    members: [{ id: "reference", power: 1, region: "reference", zones: [], ...keys }],
    governance: { threshold: 1, keys: [fakeKey(99, 32)] },
    zones: [],
    institutions: banks.map((bic, i) => ({ bic, key: fakeKey(200 + i, 32), delegate: { key: delegate, limits } })),
    accounts: banks.flatMap((institution, i) => [
      { institution, currency: "EUR", openingBalance: 200_000_00, queue: i % 2 === 0, confirmInstant: i === 1 },
      { institution, currency: "USD", openingBalance: 20_000_00, debitCap: 5_000_00, perDayLimit: 300_000_00 },
    ]),
  });
  assert(parsed.kind !== "refused", "the reference chain has a valid genesis");
  return parsed;
}

/** Makes up payment `n` of a bank. Most settle; some repeat an id, lack funds, pass a limit or name the wrong account. */
function paymentOf(bank: number, n: number, time: number): PaymentRecord {
  const random = sha256(utf8ToBytes(`reference payment ${bank} ${n}`));
  const pick = (word: number, below: number) => viewOf(random).getUint32(4 * word, true) % below;
  const account = pick(0, currencies.length);
  const creditorBank = (bank + 1 + pick(1, banks.length - 1)) % banks.length;
  return {
    uetr: sha256(utf8ToBytes(`reference id ${bank} ${pick(2, 50) === 0 ? n - 1 : n}`)).subarray(0, 16),
    debtor: currencies.length * bank + account,
    creditor: currencies.length * creditorBank + (pick(3, 50) === 0 ? 1 - account : account),
    amount: 1 + pick(4, 10 ** (2 + pick(5, 6))),
    currency: currencies[account]!,
    valueDate: Number(new Date(time).toISOString().slice(0, 10).replaceAll("-", "")),
    commitment: random.subarray(0, commitmentLength),
    instant: pick(6, 10) === 0,
    priority: priorities[pick(7, 20)] ?? "NORM",
  };
}

/** Each bank sends one message of its own, every fourth all or none, and as many single payments through the delegate. */
function batchOf(chainId: Digest, hour: number, time: number): Batch {
  const common = { chainId, zone: 0, privateRoot: noPrivateData };
  const expiry = time + hourMs;
  const paymentsOf = (bank: number, message: number) =>
    Array.from({ length: paymentsPerMessage }, (_, i) => paymentOf(bank, paymentsPerMessage * message + i, time));
  const messages = banks.map((_, institution) => {
    const records = new Uint8Array(paymentsPerMessage * recordLength);
    for (const [i, record] of paymentsOf(institution, 2 * hour).entries()) writeRecord(records, i, record);
    const own = { institution, atomic: hour % 4 === institution, messageIdHash: messageIdHash(`${hour}`), expiry };
    return buildMessage({ kind: creditTransfer, ...common, ...own }, records, unsigned);
  });
  const entries = banks.flatMap((_, institution) =>
    paymentsOf(institution, 2 * hour + 1).map((record, i) =>
      writeEntry({ record, institution, expiry, messageIdHash: messageIdHash(`${hour} ${i}`) }),
    ),
  );
  const signer = { delegate: Buffer.from(delegate, "hex"), signedAt: time };
  const checked = [...messages, buildBundle({ ...common, ...signer }, concat(...entries), unsigned)].map((bytes) => {
    const message = checkMessage(bytes);
    assert(message.kind === "ok", "the reference messages are well-formed");
    return message.value;
  });
  return buildBatch(0, checked);
}

function blockOf(chainId: Digest, hour: number, parent: Digest, batch: Batch): Block {
  const place = { epoch: epoch(0), view: view(hour), height: height(hour), parentView: view(hour - 1), parent };
  const header = { chainId, ...place, time: startTime + hour * hourMs, proposer: seatIndex(0), closing: false };
  const batches = [{ digest: batch.digest, payments: batch.payments, bytes: batch.bytes.length, zone: "" }];
  const body = { batches, governance: [], coverage: [] };
  return sealBlock({ ...header, rootHeight: height(0), root: chainId }, body, undefined);
}

/**
 * Executes the day under the rules of a protocol version, in steps of about a millisecond. `onBlock` gets each block's
 * results. Throws if the release lacks that version.
 */
export function* runReference(
  version: number,
  release: Pick<LedgerOptions, "crypto" | "rules">,
  onBlock: (result: ExecutedBlock) => void = () => {},
): Generator<void, ReferenceResult> {
  const { genesis, chainId } = referenceChain();
  const options = { crypto: release.crypto, rules: release.rules, genesis, chainId, ids: createMemoryIds() };
  const first = decodeSnapshot(createLedger(options).snapshot());
  assert(first.kind === "ok", "a ledger reads its own snapshot");
  const { state } = first.value;
  const governance = { ...state.governance, protocol: { version } };
  const ledger = openLedger(options, { ...first.value, state: { ...state, governance } });
  let parent = chainId;
  for (let hour = 1; hour <= blocks; hour++) {
    const batch = batchOf(chainId, hour, startTime + hour * hourMs);
    const block = blockOf(chainId, hour, parent, batch);
    yield;
    ledger.begin(block);
    yield* ledger.apply(batch, () => true);
    onBlock(ledger.end());
    parent = block.hash;
    yield;
  }
  return { input: digest(bytesToHex(sha256(utf8ToBytes(`${version} ${parent}`)))), root: ledger.executed.root };
}
