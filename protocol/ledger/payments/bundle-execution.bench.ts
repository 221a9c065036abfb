/**
 * Measures what a single payment costs a validator that receives its batch, as a message of its own and as a bundle
 * entry: `node protocol/ledger/payments/bundle-execution.bench.ts [payments a batch]`. The figure is this process's CPU time for
 * checking bytes and signatures, execution and the roots. Network and disk are not included.
 */

import { ed25519Signer, verifyEd25519 } from "../../../lib/keys/ed25519.ts";
import { buildBatch, checkBatch } from "../../codec/batch.ts";
import { concat } from "../../codec/binary-reader-writer.ts";
import { buildBundle, messageToEntry } from "../../codec/payment-bundle.ts";
import { checkMessage, messageSignedBytes, type PaymentMessage, withSignature } from "../../codec/payment-message.ts";
import { unwrap } from "../../codec/testing/unwrap.ts";
import { delegating, message, testChain } from "../testing/chain.ts";

const payments = Number(process.argv[2] ?? 1_000);
const rounds = 13;
const warmup = 3;

const { publicKey, sign } = ed25519Signer(new Uint8Array(32).fill(7));
const key = Buffer.from(publicKey).toString("hex");
const { institutions = [], ...genesis } = delegating();
const chain = testChain({
  ...genesis,
  institutions: institutions.map(({ delegate, ...each }) => ({
    ...each,
    delegate: { key, limits: delegate?.limits ?? [] },
  })),
});
let made = 0;

function single(): PaymentMessage {
  const { bytes } = message(chain, `m${made}`, [{ id: made++, reference: made, amount: 1 }]);
  withSignature(bytes, sign(messageSignedBytes(bytes)));
  return unwrap(checkMessage(bytes));
}

function bundleOf(singles: readonly PaymentMessage[]): PaymentMessage {
  const { chainId, genesis } = chain;
  const fields = { chainId, zone: 0, delegate: publicKey, signedAt: genesis.time, privateRoot: new Uint8Array(32) };
  return unwrap(checkMessage(buildBundle(fields, concat(...singles.map(messageToEntry)), sign)));
}

/** Returns microseconds of CPU for each payment. */
function cost(messages: readonly PaymentMessage[]): number {
  const { bytes } = buildBatch(0, messages);
  const before = process.cpuUsage();
  const checked = unwrap(checkBatch(bytes));
  for (const { bytes: signed, header } of checked.messages)
    if (!verifyEd25519(publicKey, messageSignedBytes(signed), header.signature)) throw new Error("a bad signature");
  const executed = chain.execute([checked]);
  const { user, system } = process.cpuUsage(before);
  const settled = executed.messages.reduce((sum, outcome) => sum + outcome.settled, 0);
  if (settled !== payments) throw new Error(`${payments - settled} payments did not settle`);
  return (user + system) / payments;
}

const ways = {
  "a message each": (singles: readonly PaymentMessage[]) => singles,
  "a bundle": (singles: readonly PaymentMessage[]) => [bundleOf(singles)],
};
const costs = Object.values(ways).map((): number[] => []);
for (let round = 0; round < rounds; round++)
  for (const [i, way] of Object.values(ways).entries()) {
    const took = cost(way(Array.from({ length: payments }, single)));
    if (round >= warmup) costs[i]?.push(took);
  }
console.log(`µs of CPU per payment (min, median, max of ${rounds - warmup} batches of ${payments})`);
for (const [i, name] of Object.keys(ways).entries()) {
  const sorted = (costs[i] ?? []).sort((a, b) => a - b);
  const figures = [sorted[0], sorted[sorted.length >> 1], sorted.at(-1)].map((value = 0) => value.toFixed(1));
  console.log(`${name.padEnd(16)} ${figures.join(" ")}`);
}
