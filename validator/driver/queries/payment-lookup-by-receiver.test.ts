import { expect, test } from "vitest";
import { recordLength } from "../../../protocol/codec/payment-message.ts";
import { height } from "../../../protocol/consensus/types.ts";
import type { PaymentState } from "../service-interfaces.ts";
import { createReceivedPaymentLookup } from "./payment-lookup-by-receiver.ts";

test("a payment whose block was pruned is returned to no receiver, and hides no other with its UETR", async () => {
  const settled = { kind: "settled", height: height(1), code: 0, messageKey: new Uint8Array(32) } as const;
  const forgotten: PaymentState = { ...settled, record: new Uint8Array(0) };
  const kept: PaymentState = { ...settled, record: new Uint8Array(recordLength) };
  const options: unknown = {
    clock: { yield: async () => {} },
    store: { keys: { find: () => ({ height: 1, position: 0 }) } },
    batches: { recentDigests: () => [] },
    chain: { directory: () => ({ institutions: [{ index: 0 }, { index: 1 }], accounts: [{ institution: 2 }] }) },
  };
  const find = (...payments: readonly PaymentState[]) => {
    const payment = async (sender: number) => payments[sender] ?? { kind: "unknown" as const };
    const received = createReceivedPaymentLookup(options as Parameters<typeof createReceivedPaymentLookup>[0], {
      payment,
    });
    return received(2, new Uint8Array(16), new AbortController().signal);
  };
  expect(await find(forgotten)).toBeUndefined();
  expect(await find(forgotten, kept)).toEqual({ sender: 1, state: kept });
});
