/** Files that wait for their outcome, with and without their client. */
import { expect, test, vi } from "vitest";
import { unfunded } from "../../testkit/virtual-time/stepped-swarm.ts";
import { BANKS } from "../testing/directory-fixture.ts";
import { asSender, harness, statusesIn, until } from "../testing/harness.ts";
import { outcomesIn, writeDecision, writeHeld } from "../testing/instant-fixtures.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness({ euro: { confirmInstant: true } });
const [payer, other, , payee] = BANKS;

const payment = (n: number, bic: string = payer, more = {}) =>
  writeFile({
    messageId: `F-${n}`,
    instructingAgent: bic,
    payments: [{ uetr: uetrAt(n), debtorAgent: bic, creditorAgent: bic === payee ? payer : payee, ...more }],
  });
const submitAs = async (bic: string, n: number) => (await it.submit(payment(n, bic), { "x-institution": bic })).status;
const reported = async () => (await it.feedOf(payer, "", "reports")).map(({ xml }) => outcomesIn(xml));
const queued = (count: number) => until(() => it.swarm.validator.services.status().queuedPayments === count);

test("respond-async gets an empty 202 before any block, and the outcome comes in the feed", async () => {
  const response = await it.submit(payment(1));
  const headers = ["preference-applied", "location", "content-type"].map((name) => response.headers.get(name));
  expect([response.status, await response.text(), ...headers]).toEqual([
    202,
    "",
    "respond-async",
    "/messages/F-1",
    null,
  ]);
  expect((await it.submit(payment(2, payer, unfunded))).status).toBe(202);
  expect([(await it.get("/messages/F-1")).status, await reported()]).toEqual([404, []]);
  await it.settle();
  expect((await reported()).sort()).toEqual(["ACSC", "AM04"]);
  await until(() => it.served.quotas.outcomes.used === 0);
});

test("respond-async hides neither a replay, nor a dry run's result, nor a document that cannot be read", async () => {
  const report = await (await it.post(payment(1))).text();
  const replay = await it.submit(payment(1));
  expect([replay.status, replay.headers.get("x-repeated"), await replay.text()]).toEqual([200, "true", report]);
  expect(await statusesIn(await it.post(payment(2), { ...asSender, prefer: "respond-async" }, "?dry-run"))).toBe(
    "ACTC",
  );
  expect((await it.submit("<")).status).toBe(400);
});

test.for([
  ["wait=5, Respond-Async", 202],
  ["respond-async; a=b, return=minimal", 202],
  ["return=minimal", 200],
  ["respond-asynchronously", 200],
] as const)("Prefer: %s gets %i", async ([prefer, status]) => {
  it.swarm.settlesAtOnce = "none";
  const response = it.post(payment(1), { ...asSender, prefer });
  await until(() => it.served.quotas.outcomes.used === 1 && it.served.quotas.files.used === 0);
  await it.settle();
  expect((await response).status).toBe(status);
});

test("a withdrawal gets its final answer, even with respond-async", async () => {
  it.swarm.settlesAtOnce = "none";
  const response = it.withdraw(payment(1), { ...asSender, prefer: "respond-async" });
  await until(() => it.served.quotas.outcomes.used === 1 && it.served.quotas.files.used === 0);
  await it.settle();
  expect(await statusesIn(await response)).toBe("DS02");
});

test("a bank's waiting files get 429 at their bound, and leave places to other banks", async () => {
  await it.restart({ limits: { maxWaitingFiles: 24 }, submitTimeoutMs: 60_000 });
  it.swarm.settlesAtOnce = "none";
  const waiting = it.post(payment(1));
  for (let n = 10; n < 27; n++) expect(await submitAs(payer, n)).toBe(202);
  await queued(18);
  const refused = await it.post(payment(4));
  expect([refused.status, refused.headers.get("retry-after")]).toEqual([429, "1"]);
  expect(await submitAs(other, 5)).toBe(202);
  await expect.poll(it.metrics).toMatch(/^gateway_files_in_flight 0$/m);
  expect(await it.metrics()).toMatch(/^gateway_files_waiting 19$/m);
  await it.settle();
  expect([(await waiting).status, await reported()]).toEqual([200, Array(18).fill("ACSC")]);
  await until(() => it.served.quotas.outcomes.used === 0);
  expect(await submitAs(payer, 4)).toBe(202);
});

test("a bank decides on an instant payment while its waiting places are full", async () => {
  // Its 30 places outnumber its 24 slots, so files that kept their slots would show too.
  await it.restart({ limits: { maxWaitingFiles: 40, maxConcurrentFiles: 1 }, submitTimeoutMs: 60_000 });
  for (let n = 10; n < 40; n++) expect(await submitAs(payee, n)).toBe(202);
  expect(await statusesIn(await it.post(writeHeld({})))).toBe("PDNG");
  const [request] = await it.feedOf(payee, "?wait=5", "requests");
  expect(await submitAs(payee, 40)).toBe(429);
  const decided = await it.post(writeDecision({ messageId: request!.messageId }), { "x-institution": payee });
  expect([await statusesIn(decided), await submitAs(payee, 40)]).toEqual(["ACSC", 429]);
});

test("only as many files wait for a bank's key as it has slots, and their resends take none", async () => {
  await it.restart({ limits: { maxConcurrentFiles: 1 }, submitTimeoutMs: 30_000 });
  const { signer } = it.gateway.institutions.get(payer)!.keys.all()[0]!;
  const { sign } = signer;
  const gate = Promise.withResolvers<void>();
  vi.spyOn(signer, "sign").mockImplementation((bytes) => gate.promise.then(() => sign(bytes)));
  const { files, outcomes } = it.served.quotas;
  const answers: Promise<Response>[] = [];
  for (const n of [...Array(30).fill(1), ...Array.from({ length: 23 }, (_, at) => at + 2)]) {
    answers.push(it.post(payment(n)));
    await until(() => outcomes.used === answers.length && files.used === n);
  }
  expect((await it.post(payment(25))).status).toBe(429);
  gate.resolve();
  expect(new Set((await Promise.all(answers)).map(({ status }) => status))).toEqual(new Set([200]));
});
