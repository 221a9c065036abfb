/**
 * Executes a business day on a real ledger, and keeps what a validator would serve of it. Half of the payments come in
 * bundles and half in files to many banks. Bank 0 sends one payment in 200, and receives as many.
 */
import { hash } from "node:crypto";
import { hexToBytes } from "@noble/hashes/utils.js";
import { concat, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { merkleRoot } from "../../protocol/codec/merkle.ts";
import type { PaymentMessage } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { SignedChain } from "../../protocol/ledger/testing/signed-chain.ts";
import { eraEndOf } from "../../protocol/ledger/trees/receipt-history-tree.ts";
import type { RangeResult } from "../../validator/driver/service-interfaces.ts";
import type { LoadedBuild } from "./build.ts";

export interface DayOptions {
  readonly payments: number;
  readonly banks: number;
  /** How often the archiver catches up with the chain. */
  readonly rounds: number;
}

export interface Day {
  readonly chain: SignedChain;
  /** By first height. Each ends at the latest with its round, and is proven under that round's newest header. */
  readonly ranges: ReadonlyMap<number, RangeResult>;
  /** Private payloads by the hash of their message, hexadecimal. */
  readonly payloads: ReadonlyMap<string, Uint8Array>;
  /** How many payments bank 0 has sent or received. */
  readonly entries: number;
}

const paymentsPerBlock = 100;
const oneIn = 200;
/** A validator ends a range at about a megabyte. */
const blocksPerRange = 100;

const bicOf = (bank: number) =>
  `B${String(bank)
    .padStart(3, "0")
    .replace(/\d/g, (digit) => "ABCDEFGHIJ"[+digit]!)}DEFFXXX`;

function createChain(build: LoadedBuild, { payments, banks }: DayOptions): SignedChain {
  const limits = [{ currency: "EUR", perPaymentLimit: 1e9 }];
  const institutions = Array.from({ length: banks }, (_, bank) => ({
    bic: bicOf(bank),
    key: hash("sha256", bicOf(bank)),
    delegate: { key: build.delegate, limits },
  }));
  const accounts = institutions.map(({ bic }) => ({ institution: bic, currency: "EUR", openingBalance: 1e12 }));
  const members = build.membersNamed("seat");
  return build.createSignedChain(build.testGenesis({ members, institutions, accounts, paymentsPerDay: 10 * payments }));
}

/** Returns the private fields of a pacs.008 with two postal addresses: about 750 bytes, of which a quarter vary. */
function privateFieldsOf(messageId: string, random: string): Uint8Array {
  const digits = (at: number, count: number) =>
    BigInt(`0x${random.slice(at, at + 20)}`)
      .toString()
      .slice(-count);
  const party = (role: string, at: number) =>
    `<${role}><Nm>Firma ${random.slice(at, at + 12)} GmbH</Nm><PstlAdr><StrtNm>Strasse ${random.slice(at + 12, at + 18)}</StrtNm>` +
    `<BldgNb>${digits(at, 2)}</BldgNb><PstCd>${digits(at + 2, 5)}</PstCd><TwnNm>Frankfurt am Main</TwnNm><Ctry>DE</Ctry></PstlAdr></${role}>` +
    `<${role}Acct><Id><IBAN>DE${digits(at + 4, 20)}</IBAN></Id></${role}Acct>`;
  const parties = `${party("Dbtr", 0)}${party("Cdtr", 24)}<RmtInf><Ustrd>Invoice ${digits(48, 10)}</Ustrd></RmtInf>`;
  const terms = "<ChrgBr>SLEV</ChrgBr>";
  const ids = { endToEndId: `E-${random.slice(70, 86)}`, transactionId: `T-${random.slice(86, 102)}` };
  return Buffer.from(
    JSON.stringify({ version: "pacs.008.001.08", messageId, ...ids, paymentType: "", terms, parties }),
  );
}

/** Returns the payment with this number. Equal numbers give equal payments in every build. */
function paymentOf(number: number, isInFile: boolean, banks: number) {
  const block = Math.floor(number / paymentsPerBlock);
  const seed = hash("sha512", String(number), "buffer");
  const file = block >> 1;
  const isSent = (isInFile ? file : number - paymentsPerBlock * file) % oneIn === 0;
  const sender = isSent ? 0 : 1 + ((isInFile ? file : seed.readUInt32LE(0)) % (banks - 1));
  // Any of the other large banks.
  const other = 1 + ((sender + (seed.readUInt32LE(4) % (banks - 2))) % (banks - 1));
  const receiver = !isSent && number % (oneIn - 1) === 0 ? 0 : other;
  const messageId = isInFile ? `FILE-${file}` : `SINGLE-${number}`;
  const item = { salt: seed.subarray(8, 24), content: privateFieldsOf(messageId, seed.toString("hex")) };
  const leaf = sha256(item.salt, item.content);
  const record = {
    uetr: seed.subarray(24, 40),
    reference: seed.subarray(40, 56),
    debtor: sender,
    creditor: receiver,
    amount: 1 + seed.readUInt16LE(56),
    currency: 978,
    valueDate: 2026_01_01,
    commitment: leaf,
  };
  return { sender, messageIdHash: sha256(Buffer.from(messageId)), item, leaf, record };
}

type Payment = ReturnType<typeof paymentOf>;

function buildMessage(build: LoadedBuild, chain: SignedChain, payments: readonly Payment[], isFile: boolean) {
  const privateRoot = merkleRoot(concat(...payments.map(({ leaf }) => leaf)));
  const fields = { chainId: chain.chainId, zone: 0, privateRoot };
  const expiry = chain.now() + 3_600_000;
  if (isFile) {
    const records = new Uint8Array(build.recordLength * payments.length);
    for (const [at, { record }] of payments.entries()) build.writeRecord(records, at, record);
    const { sender: institution, messageIdHash } = payments[0]!;
    return build.messageWith({ ...fields, institution, messageIdHash, expiry }, records);
  }
  const entries = payments.map(({ sender, ...payment }) =>
    build.writeEntry({ ...payment, institution: sender, expiry }),
  );
  const signer = { delegate: hexToBytes(build.delegate), signedAt: chain.now() };
  return build.buildBundle({ ...fields, ...signer }, concat(...entries), () => new Uint8Array(64));
}

/** Throws if a payment does not settle. */
export function executeDay(build: LoadedBuild, options: DayOptions): Day {
  const chain = createChain(build, options);
  const ranges = new Map<number, RangeResult>();
  const payloads = new Map<string, Uint8Array>();
  const blocks = Math.ceil(options.payments / paymentsPerBlock);
  let entries = 0;
  let served = 0;

  function executeBlock(block: number): void {
    const isFile = block % 2 === 1;
    const payments = Array.from({ length: paymentsPerBlock }, (_, at) =>
      paymentOf(block * paymentsPerBlock + at, isFile, options.banks),
    );
    const message: PaymentMessage = unwrap(build.checkMessage(buildMessage(build, chain, payments, isFile)));
    payloads.set(toHex(build.messageHash(message.bytes)), build.encodePrivatePayload(payments.map(({ item }) => item)));
    chain.execute([message]);
    const { settled, codes } = chain.newest().messages[0]!;
    if (settled !== payments.length)
      throw new Error(`a payment of block ${block} has the receipt ${codes.find(Boolean)}`);
    entries += payments.filter(({ record }) => record.debtor === 0 || record.creditor === 0).length;
  }

  function endRound(): void {
    const { height } = chain.ledger().executed;
    while (served < height) {
      const first = served + 1;
      served = Math.min(height, eraEndOf(first), served + blocksPerRange);
      const { directory, directoryPath } = chain.ledger().directoryProof(height, new Uint8Array(0))!;
      const range = chain.range(first, served);
      ranges.set(first, {
        range: build.encodeRange(range),
        finalBlocks: chain.finalBlocks(range),
        handovers: [],
        directory: first === 1 ? directory : new Uint8Array(0),
        directoryPath,
      });
    }
  }

  const roundOf = (block: number) => Math.floor((block * options.rounds) / blocks);
  for (let block = 0; block < blocks; block++) {
    executeBlock(block);
    if (roundOf(block + 1) > roundOf(block) && block + 1 < blocks) endRound();
  }
  // The first block of the next day closes this one.
  chain.wait(chain.genesis.time + dayMs - chain.now());
  chain.execute([]);
  endRound();
  return { chain, ranges, payloads, entries };
}
