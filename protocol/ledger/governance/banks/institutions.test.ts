import { expect, test } from "vitest";
import { signAction, testChain } from "../../testing/chain.ts";

test("the ledger keeps a bank's former second reference with the time of its last real change", () => {
  const chain = testChain();
  const bank = () => chain.ledger.state.institutions[0]!;
  function set(secondReference: "TxId" | "EndToEndId" | "none"): number {
    const action = signAction(chain, { kind: "set-second-reference", bic: bank().bic, secondReference });
    chain.execute([], { governance: [action] });
    expect(bank().secondReference).toBe(secondReference);
    return chain.blocks.at(-1)!.header.time;
  }
  set("TxId");
  expect(bank().formerReference).toBeUndefined();
  const changedAt = set("EndToEndId");
  expect(set("EndToEndId")).toBeGreaterThan(changedAt);
  expect(bank().formerReference).toEqual({ name: "TxId", changedAt });
  const changedAgainAt = set("none");
  expect(bank().formerReference).toEqual({ name: "EndToEndId", changedAt: changedAgainAt });
});
