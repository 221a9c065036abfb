/** A copy that the gateway can tell for one is never paid, however old. docs/reference/duplicates.md has what remains. */
import { expect, onTestFinished, test, vi } from "vitest";
import { utcDayOf } from "../lib/utc-day.ts";
import { Netting } from "./netting/netting.ts";
import type { WriterApi } from "./netting/writer-api.ts";
import { harness, shardsOf } from "./testing/harness.ts";
import { dayMs, fresh, said, useOthers } from "./testing/other-gateways.ts";
import { type TestPayment, uetrAt, writeFile, writeHeader } from "./testing/pacs008-fixtures.ts";

const it = harness();
const { balance, startOther } = useOthers(it);
const frankfurt = "QSWADEFFXXX";
const original = { transactionId: "TX-A", endToEndId: "E2E-A" };
const another = { uetr: uetrAt(2), transactionId: "TX-B", endToEndId: "E2E-B" };

/** Returns a document that is created and dated at this time, ms. */
const unmarked = (messageId: string, payment: TestPayment, time = Date.now()) =>
  writeFile({
    head: "",
    messageId,
    creationTime: new Date(time).toISOString(),
    payments: [{ ...payment, date: utcDayOf(time) }],
  });

const marked = (...document: Parameters<typeof unmarked>) =>
  `<Envelope>${writeHeader(undefined, "<PssblDplct>true</PssblDplct>")}${unmarked(...document)}</Envelope>`;

/** Pays the original, and starts a gateway that many days later, when validators have forgotten it. */
async function payAndWait(days: number, archived: "never" | "always" | "only later") {
  expect(await said(it.post(fresh({ payments: [original] })))).toBe("200 ACSC");
  const horizon = it.swarm.validator.services.horizon();
  const time = Date.now() + days * dayMs;
  if (archived === "only later") await it.swarm.prune();
  // An archive takes its time from blocks with payments.
  await it.post(fresh({ messageId: "LATER", payments: [{ uetr: uetrAt(9) }] }));
  const archive = archived === "never" ? undefined : await it.swarm.startArchive();
  it.swarm.validator.forgetUpTo(horizon);
  await it.swarm.pass(time);
  return { time, other: await startOther(archive?.settings, () => time) };
}

test.each(["never", "only later"] as const)(
  "a marked copy with a new date is not paid if blocks were archived %s, unless its bank removes the mark",
  async (archived) => {
    const { time, other } = await payAndWait(8, archived);
    const opening = balance();
    const response = await other.post(marked("COPY", original, time));
    expect([response.status, balance()]).toEqual([410, opening]);
    expect(await response.text()).toContain("without the mark");
    expect(await said(other.post(unmarked("NEW", another, time)))).toBe("200 ACSC");
    expect(await said(other.post(marked("NEW", another, time))), "a resend gets its outcome").toBe("200 ACSC");
    expect(await said(other.post(marked("AGAIN", another, time)))).toBe("422 DU03");
  },
  20_000,
);

test("an archive that reaches back a year lets a marked payment through", async () => {
  const { time, other } = await payAndWait(367, "only later");
  expect(await said(other.post(marked("NEW", another, time)))).toBe("200 ACSC");
}, 20_000);

test("a marked copy that has lost its UETR is not paid, and a new payment without one is", async () => {
  const { time, other } = await payAndWait(8, "always");
  expect((await other.post(marked("COPY", { ...original, uetr: undefined }, time))).status).toBe(410);
  expect(await said(other.post(marked("NEW", { ...another, uetr: undefined }, time)))).toBe("200 ACSC");
}, 20_000);

test("a marked copy is not paid long after its bank has moved, nor once its former shard is retired", async () => {
  await it.startOver({ shards: { north: [frankfurt] } });
  expect(await said(it.post(fresh({ payments: [original] })))).toBe("200 ACSC");
  for (const step of ["begin", "finish"] as const) await it.swarm.move(step, frankfurt, "hub");
  const time = Date.now() + 18 * dayMs;
  for (const chain of [it.swarm, it.swarm.chain("north")]) await chain.pass(time);
  await it.restart({ shards: shardsOf(it.swarm) }, undefined, () => time);
  expect(await said(it.post(marked("COPY", original, time)))).toBe("422 DU03");
  await it.swarm.validator.govern({ kind: "retire-link", name: "north" });
  await it.swarm.pass(time);
  await it.restart({ shards: [] }, undefined, () => time);
  expect((await it.post(marked("AGAIN", original, time))).status).toBe(410);
}, 30_000);

/** Makes Frankfurt a netting member whose writer has no payments. */
function useWriter(more: Partial<WriterApi> = {}): void {
  const { of } = Netting.prototype;
  const spies = [
    vi.spyOn(Netting.prototype, "of").mockImplementation(function (this: Netting, bic) {
      return { ...of.call(this, bic), ...more };
    }),
    vi.spyOn(Netting.prototype, "ofMember").mockImplementation(function (this: Netting) {
      return this.of(frankfurt);
    }),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
}

test("a netting member's marked payment is not paid, because no archive has netted ones", async () => {
  useWriter();
  expect((await it.post(marked("COPY", original))).status).toBe(410);
  expect(await said(it.post(unmarked("COPY", original)))).toBe("200 ACSC");
  expect(await said(it.post(marked("AGAIN", original)))).toBe("422 DU03");
});

test("a file that a rebuilt writer may have skipped is neither paid nor rejected, on either route", async () => {
  const reconciledUntil = Date.now() - 1_000;
  const before = reconciledUntil - 1_000;
  const paid = unmarked("PAID", { uetr: uetrAt(3), transactionId: "TX-C" }, before);
  expect(await said(it.post(paid))).toBe("200 ACSC");
  useWriter({ findFile: async () => ({ payments: [], fence: { token: 0, closesAt: 0, reconciledUntil } }) });
  const [open, opening] = [unmarked("OLD", original, before), balance()];
  const netted = open.replace("</SttlmMtd>", "$&<ClrSys><Prtry>NG/euro</Prtry></ClrSys>");
  for (const file of [open, netted])
    expect([(await it.post(file)).status, (await it.withdraw(file)).status]).toEqual([410, 410]);
  expect([await said(it.post(paid)), balance()]).toEqual(["200 ACSC", opening]);
  expect(await said(it.post(unmarked("NEW", another)))).toBe("200 ACSC");
});
