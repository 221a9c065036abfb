import { describe, expect, test } from "vitest";
import type { ActionDocument } from "./state/governance/action.ts";
import { buildSiteTransaction } from "./state/governance/transaction.ts";
import { governor, signAction, type TestChain, testChain } from "./testing/chain.ts";
import { inSites } from "./testing/sites.ts";

const close: ActionDocument = { kind: "set-parameters", parameters: { idleInterval: 60 } };
const fund: ActionDocument = {
  kind: "fund",
  institution: "QSWADEFFXXX",
  currency: "EUR",
  amount: 1,
  reference: "T2-1",
};

const ownedChain = () => {
  const { genesis } = testChain();
  return testChain(inSites(genesis.members, genesis.governance, () => ({ name: "test", owner: "ab".repeat(32) })));
};
const naming = ({ chainId }: TestChain, epoch: number, operator: string) =>
  buildSiteTransaction(
    chainId,
    epoch,
    { kind: "set-site-operator", site: "test", operator },
    { site: "test", role: "owner", sign: governor.sign },
  );

describe("admission of a governance transaction", () => {
  test("it waits until it is executed and is void after that; a block may carry it either way unless it closes the epoch", () => {
    const chain = testChain();
    const [first, later] = [signAction(chain, fund, 0), signAction(chain, fund, 3)];
    const waits = { kind: "waits" };
    expect([first, later].map(chain.ledger.admissionStatus)).toMatchObject([waits, waits]);
    chain.execute([], { governance: [first] });
    expect(chain.ledger.admissionStatus(first)).toMatchObject({ kind: "void" });
    expect([first, later].map((each) => chain.ledger.isAdmissibleInBlock(each))).toEqual([true, true]);
  });

  test("a site's is early before its epoch, and void once a request of its signer was executed in or after it", () => {
    const chain = ownedChain();
    const of = [0, 1].map((epoch) => naming(chain, epoch, `c${epoch}`.repeat(32)));
    const seen = () =>
      of.map((each) => [chain.ledger.admissionStatus(each).kind, chain.ledger.isAdmissibleInBlock(each)]);
    expect(seen()).toEqual([
      ["waits", true],
      ["early", false],
    ]);
    chain.execute([], { governance: [naming(chain, 0, "ef".repeat(32))] }, { closing: true });
    chain.execute([]);
    expect(seen()).toEqual([
      ["void", false],
      ["waits", true],
    ]);
  });

  test("one whose closesEpoch flag contradicts its action is void", () => {
    const chain = testChain();
    for (const transaction of [signAction(chain, fund, 0), signAction(chain, close, 0)])
      expect(chain.ledger.isAdmissibleInBlock({ ...transaction, closesEpoch: !transaction.closesEpoch })).toBe(false);
  });
});

test("only a transaction that changes something may end an epoch", () => {
  const chain = ownedChain();
  const key = "cd".repeat(32);
  const idle = [
    signAction(chain, { kind: "set-parameters", parameters: {} }, 0),
    signAction(chain, { ...close, parameters: { idleInterval: -1 } }, 0),
  ];
  expect(idle.map((each) => chain.ledger.admissionStatus(each).kind)).toEqual(["void", "void"]);
  expect(chain.ledger.isAdmissibleInBlock(signAction(chain, close, 0))).toBe(true);
  const [named, again] = [0, 1].map((epoch) => naming(chain, epoch, key));
  expect(chain.ledger.isAdmissibleInBlock(named!)).toBe(true);
  chain.execute([], { governance: [named!] }, { closing: true });
  expect(chain.ledger.admissionStatus(again!)).toEqual({ kind: "void", reason: "it changes nothing" });
  expect(chain.ledger.isAdmissibleInBlock(again!)).toBe(false);
  // The draws continue where the last epoch stopped.
  expect(chain.ledger.epochConfig).toMatchObject({ epoch: 1, drawn: 1 });
});
