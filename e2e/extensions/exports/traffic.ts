/** Signed payments and decisions, sent straight to the validators. Bank 0 pays bank 1, which confirms instant ones. */
import { randomInt, randomUUID } from "node:crypto";
import { expect, vi } from "vitest";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { messageSignedBytes, withSignature } from "../../../protocol/codec/payment-message.ts";
import type { ActionDocument } from "../../../protocol/ledger/governance/transaction.ts";
import { decisionOf, message, type PaymentFields } from "../../../protocol/ledger/testing/chain.ts";
import { decisionOn } from "../../../protocol/ledger/testing/pending-samples.ts";
import { GetMessageResponse_State as State } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { banks, seedOf } from "../../faults/attacks/mtls-swarm-fixture.ts";
import type { ArchivedSwarm } from "./archived-swarm.ts";

export const eventually = <Result>(check: () => Promise<Result>) =>
  vi.waitFor(check, { timeout: 180_000, interval: 100 });

const signers = Object.values(banks).map((bic) => ed25519Signer(seedOf(bic)));
const governor = ed25519Signer(seedOf("governance"));
let serial = 0;

/** Returns payments of random amounts. */
export const payments = (length: number, fields: Partial<PaymentFields> = {}): PaymentFields[] =>
  Array.from({ length }, () => ({ id: ++serial, creditor: randomInt(1, 3), amount: randomInt(1, 10_000), ...fields }));

/** Returns the message once a validator has accepted it. */
export async function submit(swarm: ArchivedSwarm, records: readonly PaymentFields[], institution = 0) {
  const valueDate = Number(utcDayOf(Date.now()).replaceAll("-", ""));
  const dated = records.map((record) => ({ valueDate, ...record }));
  const chain = { chainId: swarm.chainId, genesis: JSON.parse(swarm.genesis) };
  const signed = message(chain, randomUUID(), dated, { institution, expiry: Date.now() + 240_000 });
  withSignature(signed.bytes, signers[institution]!.sign(messageSignedBytes(signed.bytes)));
  const { reason } = await eventually(() => swarm.validators[randomInt(4)]!.submit({ message: signed.bytes }));
  expect(reason).toBe("");
  return signed;
}

/** Returns the message once its block has settled. */
export async function settle(...args: Parameters<typeof submit>) {
  const signed = await submit(...args);
  await eventually(async () =>
    expect((await args[0].validators[0]!.getMessage(signed.header)).state).toBe(State.SETTLED),
  );
  return signed;
}

export async function govern({ chainId, admins }: ArchivedSwarm, action: ActionDocument): Promise<void> {
  const signer = { key: toHex(governor.publicKey), sign: governor.sign };
  const { bytes } = decisionOf(chainId, Date.now(), action, ++serial, [signer]);
  await eventually(() => admins[0]!.submitGovernance({ transaction: bytes }));
}

/** Holds three payments. The first is accepted, the second rejected, and the third is left to expire. */
export async function holdAndDecide(swarm: ArchivedSwarm): Promise<void> {
  const held = await settle(swarm, payments(3, { creditor: 1, instant: true }));
  expect((await swarm.validators[0]!.getMessage(held.header)).rejected).toBe(3);
  await settle(swarm, [decisionOn(held, 0, "accept"), decisionOn(held, 1, "reject", "AC04")], 1);
}
