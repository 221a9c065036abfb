import { expect, test } from "vitest";
import type { ChainState } from "../../state/chain-state.ts";
import {
  referenceNoticeMs,
  referencePauseMs,
  type SecondReference,
} from "../../state/institutions/second-reference.ts";
import { testChain } from "../../testing/chain.ts";
import { setSecondReference } from "./institutions.ts";

const { state: genesis } = testChain().ledger;
const { bic } = genesis.institutions[0]!;
const delayMs = referenceNoticeMs + genesis.expiryWindow;

function set(state: ChainState, secondReference: SecondReference, time: number): ChainState {
  const result = setSecondReference(state, { bic, secondReference }, time);
  if (!("state" in result)) throw new Error(result.reason);
  return result.state;
}

test("a second reference stays in force until every message that was signed before its change has expired", () => {
  expect(set(genesis, "TxId", 0).institutions[0]!.formerReferences).toBeUndefined();
  expect(set(genesis, "EndToEndId", 7).institutions[0]).toMatchObject({
    secondReference: "EndToEndId",
    formerReferences: [{ name: "TxId", until: 7 + delayMs }],
  });
});

test("a mistaken change can be corrected before it takes effect, and followed by another afterwards", () => {
  const announced = set(genesis, "none", 0);
  expect(set(announced, "EndToEndId", delayMs - referenceNoticeMs - 1).institutions[0]).toMatchObject({
    secondReference: "EndToEndId",
    formerReferences: [{ name: "TxId", until: delayMs }],
  });
  for (const time of [delayMs - referenceNoticeMs, delayMs + referencePauseMs])
    expect(() => set(announced, "EndToEndId", time)).toThrow("is taking effect");
  const later = delayMs + referencePauseMs + 1;
  expect(set(announced, "TxId", later).institutions[0]!.formerReferences).toEqual([
    { name: "none", until: later + delayMs },
    { name: "TxId", until: delayMs },
  ]);
});
