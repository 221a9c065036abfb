/** Signed payments and decisions, sent straight to the validators. Bank 0 pays, and bank 1 confirms instant ones. */
import { randomInt, randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { expect } from "vitest";
import { keyFileSigner } from "../../lib/keys/hybrid.ts";
import { messageSignedBytes, withSignature } from "../../protocol/codec/payment-message.ts";
import { followedChainOf } from "../../protocol/crypto/followed-chain.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { message, type PaymentFields } from "../../protocol/ledger/testing/chain.ts";
import { decisionOn } from "../../protocol/ledger/testing/pending-samples.ts";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import { eventually } from "../wait.ts";
import type { Swarm } from "./swarm.ts";

let serial = 0;

/** Returns payments of random amounts. */
export const payments = (length: number, fields: Partial<PaymentFields> = {}): PaymentFields[] =>
  Array.from({ length }, () => ({ id: ++serial, creditor: randomInt(1, 3), amount: randomInt(1, 10_000), ...fields }));

/** Returns the message once a validator has accepted it. `now`: the swarm's time, ms since the Unix epoch. */
export async function submit(swarm: Swarm, records: readonly PaymentFields[], institution = 0, now = Date.now()) {
  const chain = followedChainOf({ genesis: readFileSync(swarm.view.layout.genesis, "utf8") });
  const dated = records.map((record) => ({ valueDate: dateAt(now), ...record }));
  const signed = message(chain, randomUUID(), dated, { institution, expiry: now + 240_000 });
  const { bic } = swarm.view.swarm.spec.genesis.institutions[institution]!;
  const { sign } = keyFileSigner((await swarm.seeds()).get(bic)!);
  withSignature(signed.bytes, sign(messageSignedBytes(signed.bytes)));
  const { reason } = await eventually(() => swarm.validator(randomInt(4)).settlement.submit({ message: signed.bytes }));
  expect(reason).toBe("");
  return signed;
}

/** Returns the message once its block has settled. */
export async function settle(swarm: Swarm, records: readonly PaymentFields[], institution = 0, now = Date.now()) {
  const signed = await submit(swarm, records, institution, now);
  const { settlement } = swarm.validator(0);
  await eventually(async () => expect((await settlement.getMessage(signed.header)).state).toBe(State.SETTLED));
  return signed;
}

/** Holds three payments. The first is accepted, the second rejected, and the third is left to expire. */
export async function holdAndDecide(swarm: Swarm): Promise<void> {
  const held = await settle(swarm, payments(3, { creditor: 1, instant: true }));
  expect((await swarm.validator(0).settlement.getMessage(held.header)).rejected).toBe(3);
  await settle(swarm, [decisionOn(held, 0, "accept"), decisionOn(held, 1, "reject", "AC04")], 1);
}
