import { expect, test } from "vitest";
import { playOrder, type Step } from "./orders.ts";

const pay = (bank: number, to: number, quarters = 1): Step => ({ kind: "pay", bank, to, quarters });
const move = (bank: number, home: string): Step => ({ kind: "move", bank, home });
const step = (bank: number, home: string): Step => ({ kind: "step", bank, home });
const restore = (chain: string): Step => ({ kind: "restore", chain, back: 100 });
const relayAll: Step = { kind: "relay all" };
const overdraw = pay(0, 1, 4);

/** Banks 0 and 3 begin in p, 1 in q, and 2 at the hub. Each order ends with all resends. */
const orders: Record<string, Step[]> = {
  "the receiver moves into its payer's shard, which is restored": [pay(0, 1), move(1, "p"), restore("p")],
  "the payer leaves its restored shard, and resends elsewhere": [pay(0, 1), relayAll, restore("p"), move(0, "q")],
  "an overdrawn bank moves": [overdraw, move(0, "q"), overdraw],
  "a bank overdraws before its shard hears of a lower cap": [
    { kind: "cap", bank: 0, amount: 0 },
    overdraw,
    move(0, "q"),
  ],
  "the hub forgets that a bank has left it": [move(2, "q"), restore("hub"), pay(2, 0)],
  "the hub forgets an overdraft that it has passed on": [overdraw, move(0, "q"), restore("hub")],
  "the hub forgets funding that has been spent": [
    { kind: "fund", bank: 1, amount: 120 },
    relayAll,
    restore("hub"),
    pay(1, 2, 4),
  ],
  "the hub forgets a payment to a bank that has overdrawn and moved": [
    pay(2, 0),
    relayAll,
    overdraw,
    move(0, "q"),
    restore("hub"),
  ],
  "the hub forgets two moves": [move(0, "q"), { kind: "age" }, move(0, "hub"), restore("hub")],
  "the old home forgets a move": [overdraw, move(0, "q"), restore("p"), pay(0, 2)],
  "a bank withdraws on its way to the hub": [step(0, "hub"), { kind: "withdraw", bank: 0, amount: 20 }],
  "the hub forgets that it has retired a shard": [pay(1, 0), { kind: "retire", shard: "q" }, restore("hub")],
};

test.each(Object.entries(orders))("%s, and banks can spend what their books allow", (_, steps) => {
  expect(playOrder(steps)).toBe("");
});
