import { expect, test } from "vitest";
import { readRecord } from "../../../protocol/codec/payment-message.ts";
import { createMessageMaker } from "../signed-message-builder.ts";
import { createPeerEngine, type PeerClient } from "./engine.ts";
import { createWorkload, openingBalance } from "./workload.ts";

const workload = createWorkload();

function ledgerWithout(omitted: string): PeerClient {
  const state = { payments: 0, balances: workload.accounts.map(() => openingBalance) };
  const used = new Set<string>();
  function pay(bytes: Uint8Array): boolean {
    const { uetr, reference, debtor, creditor, amount } = readRecord(Uint8Array.from(bytes), 0);
    const ids = [`uetr ${uetr}`, `reference ${reference}`].filter((id) => !id.startsWith(omitted));
    if (ids.some((id) => used.has(id)) || (omitted !== "funds" && amount > state.balances[debtor]!)) return false;
    if (omitted === "storage" && state.payments === 5) return true;
    for (const id of ids) used.add(id);
    state.balances[debtor]! -= amount;
    if (omitted !== "credits") state.balances[creditor]! += amount;
    state.payments += 1;
    return true;
  }
  return {
    lanes: 2,
    async submit({ records, stride }) {
      let rejected = 0;
      for (let at = 0; at < records.length; at += stride) if (!pay(records.subarray(at))) rejected += 1;
      return rejected;
    },
    readReplicas: async () => [state],
    retries: () => 0,
    close() {},
  };
}

async function run(client: PeerClient): Promise<void> {
  const engine = await createPeerEngine(workload, client, expect.unreachable, 0);
  const make = createMessageMaker(workload, (message) => message);
  await Promise.all([1, 1, 1, 6].map((payments) => new Promise((done) => engine.send(make(payments), 0, done))));
  await engine.resolve([]);
}

test("accepts the run of a correct peer", () => run(ledgerWithout("nothing")));

test.each([
  ["uetr", "settled a repeated UETR"],
  ["reference", "settled a repeated reference"],
  ["funds", "settled an overdraft"],
  ["storage", "5 of 10 payments"],
  ["credits", "wrong balances"],
])("fails the run of a peer that ignores %s", async (omitted, reason) => {
  await expect(run(ledgerWithout(omitted))).rejects.toThrow(reason);
});
