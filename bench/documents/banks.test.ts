import { createSecureContext } from "node:tls";
import { expect, test, vi } from "vitest";
import { connectBanks } from "./banks.ts";
import type { Listener } from "./transport.ts";

function sendOne() {
  const common = {
    currency: "EUR",
    servername: "",
    ports: { clients: 0, grpc: 0 },
    secureContext: createSecureContext(),
  };
  const states = ["A", "B"].map((bic) => ({ ...common, bic, cursors: { deliveries: "", reports: "" } }));
  const listeners: Listener[] = [];
  const [submit, done] = [vi.fn(), vi.fn()];
  const banks = connectBanks(states, (_, __, listener) => {
    listeners.push(listener);
    return { submit, close() {} };
  });
  banks.send(0, done);
  const [uetr, xml] = submit.mock.calls[0]!;
  return {
    banks,
    done,
    answer: () => listeners[0]!.accepted(uetr),
    report: (status = "ACSC") => listeners[0]!.entry("reports", "1", [uetr], `${uetr}</OrgnlUETR><TxSts>${status}`),
    deliver: (bank = 1, text = xml) => listeners[bank]!.entry("deliveries", "1", [uetr], text),
  };
}

const events = ["answer", "report", "deliver"] as const;

test.each(events)("a payment does not count without %s", (last) => {
  const payment = sendOne();
  for (const event of events) if (event !== last) payment[event]();
  expect(payment.done).not.toHaveBeenCalled();
  payment[last]();
  expect(payment.done).toHaveBeenCalledOnce();
  expect([payment.banks.inFlight(), payment.banks.failure.aborted]).toEqual([0, false]);
});

test.each<[string, (payment: ReturnType<typeof sendOne>) => unknown]>([
  ["a rejection", ({ report }) => report("RJCT")],
  ["a delivery to another bank", ({ deliver }) => deliver(0)],
  ["a delivery without its private payload", ({ deliver }) => deliver(1, "")],
  ["a second delivery", ({ deliver }) => [deliver(), deliver()]],
])("%s fails the run", (_, fault) => {
  const payment = sendOne();
  fault(payment);
  expect(payment.banks.failure.aborted).toBe(true);
});
