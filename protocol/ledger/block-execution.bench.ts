/**
 * Measures the cost of execution: `node protocol/ledger/block-execution.bench.ts [blocks] [batches a block] [payments a
 * message] [atomic]`. Messages have 1,000 payments, batches at most 8,000; there are 1,000 accounts, and every payment
 * settles. Only apply and end are timed, not building the messages. `--cpu-prof` shows where the time goes.
 */

import { randomFillSync } from "node:crypto";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { type Batch, buildBatch, maxBatchBytes } from "../codec/batch.ts";
import { sealBlock } from "../codec/block.ts";
import { buildMessage, checkMessage, creditTransfer, messageKey, recordLength } from "../codec/payment-message.ts";
import { unwrap } from "../codec/testing/unwrap.ts";
import { epoch, height, seatIndex, view } from "../consensus/types.ts";
import { createLedger } from "./block-execution.ts";
import { createMemoryKeys } from "./executed-keys/in-memory.ts";
import { acceptingCrypto, testGenesis } from "./testing/chain.ts";

const blocks = Number(process.argv[2] ?? 60);
const batchesPerBlock = Number(process.argv[3] ?? 4);
const payments = Number(process.argv[4] ?? 1_000);
/** Number of messages that fit a batch. */
const messagesPerBatch = Math.floor(Math.min(8_000 / payments, (maxBatchBytes - 16) / (224 + recordLength * payments)));
const institutions = 50;
const accountsEach = 20;
const currencies = "AED AUD BGN BHD BRL CAD CHF CNY CZK DKK EUR GBP HKD HUF INR ISK JPY KRW KWD MXN".split(" ");
const bicOf = (i: number) => `BANK${String.fromCharCode(65 + Math.floor(i / 26), 65 + (i % 26))}22XXX`;

const { genesis, chainId } = testGenesis({
  institutions: Array.from({ length: institutions }, (_, i) => ({
    bic: bicOf(i),
    key: (i + 1).toString(16).padStart(64, "0"),
  })),
  accounts: Array.from({ length: institutions * accountsEach }, (_, i) => ({
    institution: bicOf(i % institutions),
    currency: currencies[Math.floor(i / institutions)] ?? "EUR",
    openingBalance: 1_000_000_000,
    perPaymentLimit: 1_000_000,
    perDayLimit: 1_000_000_000_000,
  })),
});
const keys = createMemoryKeys(1 << 23);
const ledger = createLedger({ genesis, chainId, keys, crypto: acceptingCrypto });
const numeric = Array.from(ledger.accounts.columns.currency);

let made = 0;
function batch(): Batch {
  const messages = Array.from({ length: messagesPerBatch }, () => {
    const institution = made++ % institutions;
    const records = new Uint8Array(payments * recordLength);
    randomFillSync(records);
    const fields = new DataView(records.buffer);
    for (let i = 0; i < payments; i++) {
      const row = fields.getUint32(recordLength * i + 16, true) % accountsEach;
      const debtor = row * institutions + institution;
      const other =
        (institution + 1 + (fields.getUint32(recordLength * i + 20, true) % (institutions - 1))) % institutions;
      fields.setUint32(recordLength * i + 16, debtor, true);
      fields.setUint32(recordLength * i + 20, row * institutions + other, true);
      fields.setUint32(recordLength * i + 24, 1 + (made % 7), true);
      fields.setUint32(recordLength * i + 28, 0, true);
      fields.setUint16(recordLength * i + 32, numeric[debtor] ?? 0, true);
      fields.setUint32(recordLength * i + 36, 20_260_101, true);
    }
    const header = {
      kind: creditTransfer,
      institution,
      zone: 0,
      atomic: process.argv[5] === "atomic",
      messageKey: messageKey(`m${made}`),
      chainId,
      expiry: genesis.time + 3_600_000,
      privateRoot: new Uint8Array(32),
    };
    return unwrap(checkMessage(buildMessage(header, records, () => new Uint8Array(64))));
  });
  return buildBatch(0, messages);
}

const perBlock = batchesPerBlock * messagesPerBatch * payments;
const times: { readonly apply: number; readonly end: number }[] = [];
for (let i = 1; i <= blocks; i++) {
  const batches = Array.from({ length: batchesPerBlock }, batch);
  const header = {
    chainId,
    epoch: epoch(0),
    view: view(i),
    height: height(i),
    parentView: view(i - 1),
    parent: chainId,
    time: genesis.time + i,
    proposer: seatIndex(0),
    closing: false,
    rootHeight: height(0),
    root: chainId,
  };
  const references = batches.map(({ digest, payments, bytes }) => ({
    digest,
    payments,
    bytes: bytes.length,
    zone: "",
  }));
  const body = { batches: references, governance: [], coverage: [] };
  const block = sealBlock(header, body, undefined);
  const start = performance.now();
  ledger.begin(block);
  for (const batch of batches) runToCompletion(ledger.apply(batch, () => true));
  const applied = performance.now();
  const { messages } = ledger.end();
  const done = performance.now();
  if (messages.some((message) => message.payments !== message.settled)) throw new Error("a payment did not settle");
  times.push({ apply: (1e3 * (applied - start)) / perBlock, end: (1e3 * (done - applied)) / perBlock });
}
const warm = times.slice(Math.floor(blocks / 3));
const median = (values: readonly number[]) => [...values].sort((a, b) => a - b)[values.length >> 1] ?? 0;
console.log(`µs per payment (min, median, max of ${warm.length} blocks of ${perBlock})`);
for (const phase of ["apply", "end", "all"] as const) {
  const values = warm.map((time) => (phase === "all" ? time.apply + time.end : time[phase]));
  const figures = [Math.min(...values), median(values), Math.max(...values)].map((value) => value.toFixed(3));
  console.log(`${phase.padEnd(12)} ${figures.join(" ")}`);
}
