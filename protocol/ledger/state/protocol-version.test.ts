import { expect, test } from "vitest";
import { unwrap } from "../../codec/testing/unwrap.ts";
import { seatIndex } from "../../consensus/types.ts";
import { restoreLedger } from "../block-execution.ts";
import {
  batchOf,
  ledgerOptionsOf,
  message,
  rulesOfTwo,
  signAction,
  type TestChain,
  testChain,
} from "../testing/chain.ts";
import type { ActionDocument } from "./governance/action.ts";
import { versionAt } from "./protocol-version.ts";

const activate = (version: number): ActionDocument => ({ kind: "activate-protocol", version });

function executeAction(chain: TestChain, action: ActionDocument): string {
  return (
    chain.execute([], { governance: [signAction(chain, action)] }, { closing: true }).governance[0]?.reason ?? "none"
  );
}

/** Executes a block of each of these seats. The other blocks are seat 0's, which declares nothing. */
function declare(chain: TestChain, protocol: number | undefined, ...seats: readonly number[]): void {
  for (const seat of seats) chain.execute([], {}, { header: { proposer: seatIndex(seat), protocol } });
}

test("a version needs the declarations of a quorum, and lapses if it has lost them at its height", () => {
  const chain = testChain();
  declare(chain, 2, 1, 2, 2);
  expect(executeAction(chain, activate(2))).toBe("");
  expect(chain.ledger.unknownRules).toBeUndefined();
  declare(chain, 3, 3);
  expect(chain.ledger.unknownRules).toEqual({ version: 2, height: 69 });
  declare(chain, undefined, 3);
  while (chain.ledger.executed.height < 71) chain.execute([]);
  expect(chain.ledger.state.governance.protocol.version).toBe(1);
  expect(chain.ledger.unknownRules).toBeUndefined();
});

/** Returns a batch with two payments, the second of which has the amount 0. */
const half = (chain: TestChain, id: number) => batchOf(message(chain, `m${id}`, [{ id }, { id: id + 1, amount: 0 }]));

test("the next rules apply on every ledger from their height on, and no sooner", () => {
  const chains = [testChain({}, { rules: rulesOfTwo }), testChain({}, { rules: rulesOfTwo })];
  const settled = chains.map((chain) => {
    expect(chain.ledger.state.governance.protocol).toEqual({ version: 1 });
    expect(executeAction(chain, activate(3))).toBe("version 1 is in force, and 2 the next");
    declare(chain, 2, 1, 2, 3);
    // An approval may be withdrawn before its height.
    for (const version of [2, 1, 2]) expect(executeAction(chain, activate(version))).toBe("");
    const outcomes: number[] = [];
    for (let height = 8; height <= 73; height++)
      outcomes.push(chain.execute([half(chain, 2 * height)], {}, { minutes: 0.1 }).messages[0]?.settled ?? -1);
    expect(outcomes).toEqual([...Array(63).fill(1), ...Array(3).fill(0)]);
    expect(chain.ledger.state.governance.protocol).toEqual({ version: 2 });
    expect(executeAction(chain, activate(4))).toBe("version 2 is in force, and 3 the next");
    return chain.ledger.executed.root;
  });
  expect(settled[0]).toBe(settled[1]);
});

test("a release without the rules says so from the grant on, and computes no root of them", () => {
  const chain = testChain();
  expect(chain.ledger.unknownRules).toBeUndefined();
  declare(chain, 2, 1, 2, 3, 3, 3);
  expect(executeAction(chain, activate(2))).toBe("");
  expect(chain.ledger.unknownRules).toEqual({ version: 2, height: 70 });
  while (chain.ledger.executed.height < 69) chain.execute([], {}, { minutes: 0.1 });
  const { root } = chain.ledger.executed;
  const parts = chain.ledger.snapshot();
  expect(() => chain.execute([])).toThrow("the rules of protocol version 2 are not known to this release");
  expect(chain.ledger.executed).toMatchObject({ height: 69, root });

  // A release that has the rules continues from there.
  const restored = unwrap(restoreLedger({ ...ledgerOptionsOf(chain), rules: rulesOfTwo }, parts, root));
  const block = chain.blocks.at(-1)!;
  restored.begin(block);
  expect(restored.end().height).toBe(70);
  expect(restored.unknownRules).toBeUndefined();
  expect(versionAt(restored.state.governance.protocol, 70)).toBe(2);
});

test.each([
  [16, true],
  [17, false],
])("in a set of %i members peer keys vote: %s", (count, expected) => {
  const [template] = testChain().genesis.members;
  const members = Array.from({ length: count }, (_, i) => {
    const byte = (16 + i).toString(16);
    return { ...template!, id: `seat-${i}`, blsKey: byte.repeat(48), peerKey: byte.repeat(32) };
  });
  expect(testChain({ members }).ledger.epochConfig.peerVotes === true).toBe(expected);
});
