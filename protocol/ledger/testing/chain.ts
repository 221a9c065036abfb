/** A small chain for tests and benchmarks: institutions with keys, accounts, blocks of payment messages. */

import { hexToBytes } from "@noble/hashes/utils.js";
import { runToCompletion } from "../../../lib/async/cooperative-scheduler.ts";
import { type Batch, buildBatch } from "../../codec/batch.ts";
import { concat, viewOf, writeU64 } from "../../codec/binary-reader-writer.ts";
import { buildBundle, writeEntry } from "../../codec/payment-bundle.ts";
import {
  checkMessage,
  messageIdHash,
  type PaymentRecord,
  readRecord,
  recordLength,
  writeRecord,
} from "../../codec/payment-message.ts";
import { blockWith, messageWith } from "../../codec/testing/builders.ts";
import { unwrap } from "../../codec/testing/unwrap.ts";
import { type Block, type Body, type Digest, epoch, height, view } from "../../consensus/types.ts";
import {
  createLedger,
  type LedgerOptions,
  openLedger,
  restoreLedger,
  type SettlementLedger,
} from "../block-execution.ts";
import type { LedgerCrypto } from "../governance/execution.ts";
import { transferAll } from "../payments/transfers.ts";
import { type RuleBook, ruleBook } from "../rules-by-version.ts";
import { decodeSnapshot } from "../snapshot-codec.ts";
import { type Genesis, type GenesisDocument, parseGenesis } from "../state/genesis.ts";
import type { ActionDocument } from "../state/governance/action.ts";
import { proveKey } from "../state/governance/key-proof.ts";
import { buildProposalTransaction, type Signer } from "../state/governance/transaction.ts";
import { createMemoryIds } from "../state/remembered-ids/in-memory.ts";
import type { RememberedIds } from "../state/remembered-ids/store.ts";
import { createHistory, eraBlocks } from "../trees/receipt-history-tree.ts";
import type { ExecutedBlock } from "../types.ts";

const bics = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWCSGSGXXX", "QSWDSESSXXX"] as const;
const seed = (n: number | bigint, bytes: number) => n.toString(16).padStart(2 * bytes, "0");

export function testGenesis(changes: Partial<GenesisDocument> = {}): {
  readonly genesis: Genesis;
  readonly chainId: Digest;
} {
  const parsed = parseGenesis({
    chainName: "test",
    time: 1_767_225_600_000,
    members: ["eu-west", "us-east", "ap-south", "eu-north"].map((region, i) => ({
      id: `test-${region}`,
      power: 1,
      region,
      zones: region.startsWith("eu") ? ["EU"] : [],
      blsKey: seed(i + 1, 48),
      peerKey: seed(i + 1, 32),
      proofOfPossession: seed(i + 1, 96),
    })),
    governance: { threshold: 1, keys: [seed(99, 32)] },
    zones: ["EU"],
    institutions: bics.map((bic, i) => ({ bic, key: seed(200 + i, 32) })),
    accounts: bics.flatMap((institution) => [
      { institution, currency: "EUR", openingBalance: 1_000_000_00 },
      {
        institution,
        currency: "USD",
        openingBalance: 1_000_000_00,
        debitCap: 500_00,
        perPaymentLimit: 10_000_00,
        perDayLimit: 15_000_00,
      },
    ]),
    ...changes,
  });
  if (parsed.kind === "refused") throw new Error(parsed.reasons.join("\n"));
  return parsed;
}

/** The same rules with a second version that differs in one point: every message is all or nothing. */
export const rulesOfTwo: RuleBook = new Map([
  ...ruleBook,
  ...[...ruleBook.values()].map((rules) => [2, { ...rules, transferEach: transferAll }] as const),
]);

/** Accepts every signature: cryptography has its own tests. */
export const acceptingCrypto = {
  verifyEd25519: () => true,
  verifySignature: () => true,
  verifyBls: () => true,
  provesPossession: () => true,
};

/** Signs as the first governance key, for a ledger with `acceptingCrypto`. */
export const governor = { key: seed(99, 32), sign: () => new Uint8Array(64) };

/** Returns the key's proof for a chain's id or name, valid until the year 2100. By default only `acceptingCrypto` takes it. */
export const keyProofOf = (chain: string, key: string, sign: Signer["sign"] = governor.sign): string =>
  proveKey({ chain, key, expiresAt: Date.UTC(2100, 0) }, sign);

let lastReference = 0;
/** Returns a reference for `fund` or `withdraw` that this process has not used. */
export const newReference = () => `test-${++lastReference}`;

/** Builds a decision that is valid for six days from `time` (ms) on. */
export const decisionOf = (
  chainId: Digest,
  time: number,
  action: ActionDocument,
  nonce = 0,
  signers: readonly Signer[] = [governor],
) => buildProposalTransaction(chainId, "governance", { action, expiresAt: time + 6 * 86_400_000, nonce }, signers);

/** Builds a decision of the chain's first governance key. By default it differs from those signed at other heights. */
export function signAction(
  chain: TestChain,
  action: ActionDocument,
  nonce = chain.blocks.length,
  sign: Signer["sign"] = governor.sign,
) {
  const { time } = chain.blocks.at(-1)?.header ?? chain.genesis;
  return decisionOf(chain.chainId, time, action, nonce, [{ key: chain.ledger.state.governance.keys[0] ?? "", sign }]);
}

/** Returns the options for a second ledger of the chain, without remembered ids. */
export function ledgerOptionsOf({ genesis, chainId }: TestChain) {
  return { genesis, chainId, ids: createMemoryIds(), crypto: acceptingCrypto };
}

export interface TestChain {
  readonly ledger: SettlementLedger;
  readonly genesis: Genesis;
  readonly chainId: Digest;
  /** Executes the next block with these batches. */
  execute(
    batches: readonly Batch[],
    body?: Partial<Body>,
    options?: {
      readonly minutes?: number;
      readonly reveal?: Uint8Array;
      readonly closing?: boolean;
      readonly view?: number;
      /** Replaces fields of the header. */
      readonly header?: Partial<Block["header"]>;
      /** Whether messages are signed, or a function that is asked for each. */
      readonly authentic?: boolean | (() => boolean);
    },
  ): ExecutedBlock;
  /** Replaces the ledger by one restored from its snapshot. */
  reopen(): void;
  readonly blocks: readonly Block[];
}

function createLedgerAt(at: number, options: LedgerOptions): SettlementLedger {
  const first = createLedger(options);
  if (at === 0) return first;
  const history = new Uint8Array(8 + 32 * (Math.floor(at / eraBlocks) + (at % eraBlocks)));
  writeU64(viewOf(history), 0, at);
  return openLedger(options, {
    ...unwrap(decodeSnapshot(first.snapshot())),
    height: at,
    history: createHistory(history),
  });
}

/** Creates a chain for tests. By default it accepts every signature. */
export function testChain(
  changes: Partial<GenesisDocument> = {},
  options: {
    readonly ids?: RememberedIds;
    readonly verify?: (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;
    readonly crypto?: LedgerCrypto;
    readonly rules?: RuleBook;
    /** Height at which the chain begins, after blocks that nothing is known of. */
    readonly from?: number;
  } = {},
): TestChain {
  const { genesis, chainId } = testGenesis(changes);
  const { ids = createMemoryIds(), verify = () => true, rules, from = 0 } = options;
  const crypto = options.crypto ?? { ...acceptingCrypto, verifySignature: verify };
  let ledger = createLedgerAt(from, { genesis, chainId, ids, crypto, rules });
  const blocks: Block[] = [];
  let time = genesis.time;
  return {
    get ledger() {
      return ledger;
    },
    reopen() {
      ledger = unwrap(restoreLedger({ genesis, chainId, ids, crypto, rules }, ledger.snapshot(), ledger.executed.root));
    },
    genesis,
    chainId,
    blocks,
    execute(
      batches,
      body = {},
      { minutes = 1, reveal, closing = false, authentic = true, view: at = blocks.length + 1, header: fields } = {},
    ) {
      time += minutes * 60_000;
      const previous = blocks.at(-1);
      const references = batches.map(({ digest, payments, bytes }) => ({
        digest,
        payments,
        bytes: bytes.length,
        zone: "",
      }));
      const header = {
        chainId,
        epoch: epoch(ledger.epochConfig.epoch),
        view: view(at),
        height: height(from + blocks.length + 1),
        parentView: view(blocks.length),
        parent: previous?.hash ?? chainId,
        time,
        closing,
        ...fields,
      };
      const block = blockWith(header, { batches: references, ...body }, reveal);
      blocks.push(block);
      ledger.begin(block);
      for (const batch of batches)
        runToCompletion(ledger.apply(batch, () => (typeof authentic === "function" ? authentic() : authentic)));
      return ledger.end();
    },
  };
}

export interface PaymentFields extends Partial<Omit<PaymentRecord, "uetr" | "reference">> {
  /** Any number, from which the payment's 16-byte UETR is made. */
  readonly id: number | bigint;
  /** The same for its second reference; 0 or absent: none. */
  readonly reference?: number | bigint;
}

/** Returns records of payments, by default from account 0 to 2 (both EUR). */
function records(payments: readonly PaymentFields[]): Uint8Array {
  const bytes = new Uint8Array(payments.length * recordLength);
  for (const [i, { id, reference = 0, ...fields }] of payments.entries()) {
    const record = {
      debtor: 0,
      creditor: 2,
      amount: 100,
      currency: 978,
      valueDate: 20_260_101,
      commitment: new Uint8Array(24),
      ...fields,
    };
    writeRecord(bytes, i, { ...record, uetr: hexToBytes(seed(id, 16)), reference: hexToBytes(seed(reference, 16)) });
  }
  return bytes;
}

export function message(
  chain: Pick<TestChain, "chainId" | "genesis">,
  id: string,
  payments: readonly PaymentFields[],
  changes: {
    readonly institution?: number;
    readonly atomic?: boolean;
    readonly fencingToken?: number;
    readonly expiry?: number;
    readonly chainId?: Digest;
    readonly zone?: number;
  } = {},
) {
  const fields = { messageIdHash: messageIdHash(id), chainId: chain.chainId, expiry: chain.genesis.time + 3_600_000 };
  return unwrap(checkMessage(messageWith({ ...fields, ...changes }, records(payments))));
}

/** Signs for every institution of a chain made with `delegating`. */
export const delegate = seed(77, 32);

/** Returns the genesis fields that give all institutions one delegate with these limits for a payment and a day. */
export function delegating(perPaymentLimit = 1_000_000_000, perDayLimit?: number): Partial<GenesisDocument> {
  const limits = ["EUR", "USD"].map((currency) => ({ currency, perPaymentLimit, perDayLimit }));
  const institutions = bics.map((bic, i) => ({ bic, key: seed(200 + i, 32), delegate: { key: delegate, limits } }));
  return { institutions };
}

/** A payment in a message of its own. */
export interface EntryFields extends PaymentFields {
  readonly message: string;
  readonly fencingToken?: number;
  readonly institution?: number;
  readonly expiry?: number;
}

/** Returns a bundle of these entries, signed by `delegate` by default. */
export function bundle(
  chain: Pick<TestChain, "chainId" | "genesis">,
  entries: readonly EntryFields[],
  changes: {
    readonly delegate?: string;
    readonly chainId?: Digest;
    readonly zone?: number;
    readonly signedAt?: number;
  } = {},
) {
  const made = entries.map(({ message: id, institution = 0, expiry = chain.genesis.time + 3_600_000, ...payment }) => {
    const fields = { messageIdHash: messageIdHash(id), institution, expiry, fencingToken: payment.fencingToken };
    return writeEntry({ record: readRecord(records([payment]), 0), ...fields });
  });
  const { chainId = chain.chainId, zone = 0, signedAt = chain.genesis.time } = changes;
  const key = hexToBytes(changes.delegate ?? delegate);
  const fields = { chainId, zone, signedAt, delegate: key, privateRoot: new Uint8Array(32) };
  return unwrap(checkMessage(buildBundle(fields, concat(...made), () => new Uint8Array(64))));
}

export const batchOf = (...messages: Parameters<typeof buildBatch>[1]): Batch =>
  buildBatch(messages[0]?.header.zone ?? 0, messages);

/** Executes a block at `time`, ms, with a batch for each message and with the actions signed by the governor. */
export function executeAt(
  chain: TestChain,
  time: number,
  messages: Parameters<typeof buildBatch>[1],
  actions: readonly ActionDocument[] = [],
): ExecutedBlock {
  const batches = messages.map((each) => batchOf(each));
  return chain.execute(
    batches,
    { governance: actions.map((action) => signAction(chain, action)) },
    { header: { time } },
  );
}
