import { describe, expect, test } from "vitest";
import type { PaymentMessage } from "../../codec/payment-message.ts";
import { receiptOf } from "../state/receipt-codes.ts";
import { batchOf, bundle, delegating, message, type PaymentFields, testChain } from "../testing/chain.ts";

/** The first bank has an account of 100 cents. */
function createBank(settings: { readonly queue?: boolean } = {}) {
  const { accounts } = testChain().genesis;
  const chain = testChain({
    ...delegating(),
    accounts: accounts.with(0, { ...accounts[0]!, openingBalance: 100, debitCap: 0, ...settings }),
  });
  /** Also expects that validators would have foreseen the result. */
  function send(sent: PaymentMessage): string {
    const isForeseen = chain.ledger.lacksCover(sent);
    const names = Array.from(chain.execute([batchOf(sent)]).messages[0]!.codes, (code) => receiptOf(code)!.name);
    expect(isForeseen).toBe(names.every((name) => name === "not-covered"));
    return names.join(" ");
  }
  const file = (amounts: readonly number[], atomic = false) =>
    message(
      chain,
      "file",
      amounts.map((amount, at) => ({ id: at + 1, amount, ifCovered: at === 0 })),
      { atomic },
    );
  return { chain, send, file };
}

describe.each(["message", "bundle"])("in a %s", (route) => {
  function createSender() {
    const { chain, send } = createBank();
    return (id: string, payment: PaymentFields) =>
      send(route === "bundle" ? bundle(chain, [{ ...payment, message: id }]) : message(chain, id, [payment]));
  }

  test("a payment that is not covered leaves its id free, and only a copy without the flag is rejected", () => {
    const send = createSender();
    expect(send("m", { id: 1, amount: 101, ifCovered: true })).toBe("not-covered");
    expect(send("m", { id: 1, amount: 101 })).toBe("insufficient-funds");
  });

  test("the flag hides no other verdict", () => {
    const send = createSender();
    expect(send("paid", { id: 1, amount: 100, ifCovered: true })).toBe("settled");
    expect(send("copy", { id: 1, amount: 100, ifCovered: true })).toBe("duplicate-payment");
    expect(send("wrong", { id: 2, creditor: 999, ifCovered: true })).toBe("unknown-creditor");
    expect(send("later", { id: 3, valueDate: 20_260_102, ifCovered: true })).toBe("scheduled");
  });
});

test.for([false, true])("a file is passed over as a whole if a later payment is short (atomic: %s)", (atomic) => {
  const { send, file } = createBank();
  expect(send(file([60, 60], atomic))).toBe("not-covered not-covered");
  expect(send(file([60, 40], atomic))).toBe("settled settled");
});

test("a payment that can be queued is", () => {
  const { send, file } = createBank({ queue: true });
  expect(send(file([60, 60]))).toBe("settled queued");
});

test("one entry that is not covered holds up no other of its bundle", () => {
  const { chain, send } = createBank();
  const entries = [60, 60, 40].map((amount, id) => ({ id: id + 1, message: `m${id}`, amount, ifCovered: true }));
  expect(send(bundle(chain, entries))).toBe("settled not-covered settled");
});
