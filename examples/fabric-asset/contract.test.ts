import { expect, test } from "vitest";
import { invoke } from "./contract.ts";

const [frankfurt, stockholm] = ["QSWADEFFXXX", "QSWDSESSXXX"];
const price = { uetr: "7d1f0c52-3b8e-4a46-9c17-5e2a6b90d4f3", currency: "EUR", amount: 100 };

test("the payee's own money, moved between its accounts, buys nothing", async () => {
  const state = new Map<string, Uint8Array>();
  const call = (...args: string[]) =>
    invoke(
      {
        getArgs: () => args,
        getCreator: () => ({ mspid: "SellerMSP" }),
        getState: async (key) => state.get(key) ?? new Uint8Array(0),
        putState: async (key, value) => void state.set(key, value),
        // Here a proof is the very answer that the swarm's chaincode would give for it.
        invokeChaincode: async (_, [, proof]) => ({ status: 200, payload: Buffer.from(proof!) }),
      },
      "validator-swarm",
    );
  const paidBy = (debtor: string) =>
    JSON.stringify({ ...price, type: "customer-transfer", debtor, creditor: frankfurt });
  await call("Issue", "bond");
  await call("Offer", "bond", JSON.stringify({ ...price, buyer: "BuyerMSP", payee: frankfurt }));
  await expect(call("Deliver", "bond", paidBy(frankfurt))).rejects.toThrow("the payee's own money");
  expect(await call("Deliver", "bond", paidBy(stockholm))).toEqual({ owner: "BuyerMSP" });
});
