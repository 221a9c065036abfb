/** Payments and moves on linked test chains, whose banks are those of `banksAt`. */
import { message, type PaymentFields } from "./chain.ts";
import { bicOf, type LinkedChains } from "./linked-chains.ts";

let sent = 0;

/** Executes a payment of 1, dated today, in a message of its own. Returns its receipt's name. */
export function payOn(linked: LinkedChains, on: string, from: number, to: number, more?: Partial<PaymentFields>) {
  const valueDate = Number(new Date(linked.now).toISOString().slice(0, 10).replaceAll("-", ""));
  const payment = { id: ++sent, debtor: from, creditor: to, amount: 1, valueDate, ...more };
  const header = { institution: from, expiry: linked.now + 600_000 };
  return linked.execute(on, [message(linked.chain(on), `m${sent}`, [payment], header)])[0];
}

/** Takes a step of a move, and relays. Returns why the hub refuses it; "" if it does not. */
export function stepMove(linked: LinkedChains, step: "begin" | "finish", banks: readonly number[], home: string) {
  const moving = step === "begin" ? ({ moving: true } as const) : {};
  const refusal = linked.govern("hub", { kind: "set-home", bics: banks.map(bicOf), home, ...moving });
  linked.relayAll();
  return refusal;
}
