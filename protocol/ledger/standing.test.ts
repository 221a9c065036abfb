import { describe, expect, test } from "vitest";
import { leastNotice } from "./govern.ts";
import { type ActionDocument, buildSeatTransaction, buildTransaction } from "./governance.ts";
import { type TestChain, testChain } from "./testing/chain.ts";

const signer = { key: 0, sign: () => new Uint8Array(64) };
const close: ActionDocument = { kind: "set-parameters", parameters: { idleInterval: 60 } };
const fund: ActionDocument = { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: 1 };

const asked = ({ chainId }: TestChain, sequence: number, action: ActionDocument) =>
  buildTransaction(chainId, sequence, action, [signer]);
const ownedChain = () => {
  const { genesis } = testChain();
  const members = genesis.members.map((member) => ({ ...member, zones: [...member.zones], owner: "ab".repeat(32) }));
  return testChain({ members });
};
const delegate = ({ chainId, genesis }: TestChain, epoch: number, key: string) =>
  buildSeatTransaction(chainId, { kind: "delegate-seat", epoch, seat: genesis.members[0]!.id, delegate: key }, signer);

describe("what a governance transaction is worth", () => {
  test("before its turn it waits, after it it is void; a block may carry it in either case while it ends nothing", () => {
    const chain = testChain();
    const [first, later] = [asked(chain, 0, fund), asked(chain, 3, fund)];
    const waits = { kind: "waits", chargedTo: "" };
    expect([first, later].map(chain.ledger.standing)).toEqual([waits, waits]);
    chain.execute([], { governance: [first] });
    expect(chain.ledger.standing(first)).toMatchObject({ kind: "void" });
    expect([first, later].map((each) => chain.ledger.isGoverned(each))).toEqual([true, true]);
  });

  test("a seat's is for one epoch: early before, void after, and no block of another may carry it", () => {
    const chain = ownedChain();
    const of = [0, 1].map((epoch) => delegate(chain, epoch, "cd".repeat(32)));
    const seen = () => of.map((each) => [chain.ledger.standing(each).kind, chain.ledger.isGoverned(each)]);
    expect(seen()).toEqual([
      ["waits", true],
      ["early", false],
    ]);
    chain.execute([], {}, { closing: true });
    expect(seen()).toEqual([
      ["void", false],
      ["waits", true],
    ]);
  });

  test("what says otherwise than its action whether it closes the epoch is none", () => {
    const chain = testChain();
    for (const transaction of [asked(chain, 0, fund), asked(chain, 0, close)])
      expect(chain.ledger.isGoverned({ ...transaction, closesEpoch: !transaction.closesEpoch })).toBe(false);
  });
});

test("from version 2 on only what changes something may end an epoch; what cannot wait for it is not taken before", () => {
  const chain = ownedChain();
  const key = "cd".repeat(32);
  const idle = [
    asked(chain, 1, { kind: "set-parameters", parameters: {} }),
    asked(chain, 1, { ...close, parameters: { idleInterval: -1 } }),
  ];
  const height = 1 + leastNotice;
  const standings = () => idle.map((each) => chain.ledger.standing(each).kind);
  const governed = (at: number) => idle.map((each) => chain.ledger.isGoverned(each, at));
  expect(standings()).toEqual(["waits", "waits"]);
  const activate = asked(chain, 0, { kind: "activate-protocol", version: 2, height });
  expect(chain.execute([], { governance: [activate] }, { closing: true }).governance[0]?.reason).toBe("");
  expect(standings()).toEqual(["void", "void"]);
  // Leaders that run earlier releases may still propose them.
  expect(governed(height - 1)).toEqual([true, true]);
  expect(governed(height)).toEqual([false, false]);
  while (chain.ledger.executed.height < height) chain.execute([], {}, { minutes: 0.1 });
  expect(chain.ledger.isGoverned(asked(chain, 1, close))).toBe(true);
  const [named, again] = [1, 2].map((epoch) => delegate(chain, epoch, key));
  expect(chain.ledger.isGoverned(named!)).toBe(true);
  chain.execute([], { governance: [named!] }, { closing: true });
  expect(chain.ledger.standing(again!)).toEqual({ kind: "void", reason: "it changes nothing" });
  // The draws continue where the last epoch stopped.
  expect(chain.ledger.epochConfig).toMatchObject({ epoch: 2, drawn: height + 1 });
});
