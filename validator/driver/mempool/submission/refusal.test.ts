import { expect, test } from "vitest";
import { message, testChain } from "../../../../protocol/ledger/testing/chain.ts";
import type { MessageOptions } from "../../testing/payment-messages.ts";
import { startSwarm } from "../../testing/swarm.ts";
import { allSettled, awaitResult } from "../../testing/swarm-helpers.ts";
import { qualifyRefusal } from "./refusal.ts";

test("a settled payment is never refused as late or as suspended", async () => {
  const swarm = await startSwarm({ seed: 1 });
  const { services } = swarm.driver(0);
  const submit = (bytes: Uint8Array) => awaitResult(swarm, services.submit(bytes, undefined, ""));
  const resend = (of: Partial<MessageOptions>) => submit(swarm.message({ id: "again", ...of }));
  const first = swarm.message({ id: "first", payments: 100 });
  await submit(first);
  await swarm.until(allSettled(swarm, 100), 10_000);

  const { time } = services.horizon();
  swarm.world.suspend(26 * 3_600_000);
  await swarm.until(() => services.horizon().time > time + 26 * 3_600_000, 20_000);
  expect(await submit(first)).toMatchObject({ kind: "accepted", height: expect.any(Number) });
  const late = { life: -60_000, payments: 100 };
  expect(await resend({ ...late, referencesOf: "first" })).toMatchObject({ code: "DU03" });
  expect(await resend({ ...late, uetrsOf: "first", payments: 101 })).toMatchObject({ code: "NARR" });
  expect(await resend(late)).toMatchObject({ code: "TM01" });

  await services.submitGovernance(swarm.governance(0, { kind: "suspend-institution", bic: "QSWADEFFXXX" }).bytes);
  await swarm.until(() => services.directory().institutions[0]?.suspended === true, 20_000);
  expect(await resend({ uetrsOf: "first" })).toMatchObject({ code: "DU03" });
  expect(await resend({})).toMatchObject({ code: "AG10" });
});

test("a payment of a forgotten date is refused as no longer known, not as late", async () => {
  const chain = testChain();
  const horizon = () => ({ forgottenUntil: Date.UTC(2026, 0, 1), height: 0, time: 0 });
  const late = { kind: "refused", code: "TM01", reason: "" } as const;
  const refusalOf = (valueDate: number, pendingId?: Uint8Array) =>
    qualifyRefusal(late, message(chain, "a", [{ id: 1, valueDate }]), {
      paidAt: async () => [{ height: 0, pendingId }],
      horizon,
    });
  expect(await refusalOf(20_260_101)).toMatchObject({ code: "DT01" });
  expect(await refusalOf(20_260_102)).toEqual(late);
  expect(await refusalOf(20_260_102, new Uint8Array(16))).toMatchObject({ code: "NARR" });
});
