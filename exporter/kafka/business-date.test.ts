import { expect, test } from "vitest";
import { message } from "../../protocol/ledger/testing/chain.ts";
import { createSignedChain } from "../../protocol/ledger/testing/signed-chain.ts";
import { advance } from "../cursor.ts";
import { exportedChain, responseOf } from "../testing/ranges.ts";
import { recordsOf } from "./record.ts";

test("a payment that settles with an impossible date is exported with a valid one", () => {
  const chain = createSignedChain();
  chain.execute([message(chain, "odd", [{ id: 1, amount: 1, valueDate: 2025_12_32, instant: true }])]);
  const step = advance(undefined, responseOf(chain, 1), exportedChain(chain));
  if (step.kind === "refused") throw new Error(step.reason);
  expect(recordsOf(step.bookings, step.after).at(-1)).toMatchObject({
    kind: "customer-transfer",
    valueDate: "2026-01-01",
  });
});
