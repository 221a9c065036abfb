/** Acceptance is only one validator's claim, so a request signs again until a block has its id, or its time is up. */

import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { beforeEach, expect, test, vi } from "vitest";
import { creditBundle, creditTransfer, parseMessage } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import {
  SubmitResponse_Outcome as Outcome,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { acceptAndDrop, failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { harness, statusesIn, until } from "../testing/harness.ts";
import { writeInstant } from "../testing/instant-fixtures.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness({ startsGateway: false });
const patient = { submitTimeoutMs: 20_000 };
beforeEach(() => it.start(patient));

const signers = {
  message: () => ({}),
  bundle: () => ({ delegateKeyFile: join(it.folder, "delegate") }),
};
const kinds = ["message", "bundle"] as const;
const fileOf = (n: number) => writeFile({ messageId: `FILE-${n}`, payments: [{ uetr: uetrAt(n) }] });
const seats = () => it.swarm.submissions.map(({ seat }) => seat);
const delivered = async () => (await it.feedOf("QSWDSESSXXX")).flatMap(({ uetrs }) => uetrs);
const scrape = async () => (await it.gateway.metrics.scrape()).text;

/** Returns the seats that are blamed for a missing message. */
async function blamed(): Promise<string[]> {
  const lines = (await scrape()).matchAll(/^gateway_missing_messages_total.*seat="(\w+)".* [1-9]/gm);
  return Array.from(lines, ([, seat]) => seat!);
}

/** Posts the first file, and resolves once a validator has accepted it. */
async function postAndWait() {
  const { length } = it.swarm.submissions;
  const answer = it.post(fileOf(1));
  await until(() => it.swarm.submissions.length > length);
  await expect.poll(scrape).toMatch(/^gateway_acceptance_seconds_count\S* [1-9]/m);
  return { answer };
}

test.each(kinds)("a %s that one validator accepts and drops gets into a block by another one", async (kind) => {
  await it.restart({ ...patient, ...signers[kind]() });
  it.swarm.scriptAll(acceptAndDrop);
  const { answer } = await postAndWait();
  const [byzantine = ""] = seats();
  it.swarm.scripts.clear();
  it.swarm.scripts.set(byzantine, acceptAndDrop);
  await it.swarm.pass(Date.now() + 10_000);
  await until(() => seats().length > 1);
  expect(seats()[1]).not.toBe(byzantine);
  expect(await statusesIn(await answer)).toBe("ACSC");
  expect(await blamed()).toEqual([byzantine]);

  // Validators do not order the same bytes twice.
  const [dropped, again] = it.swarm.submissions;
  expect(again!.message).not.toEqual(dropped!.message);
  expect(unwrap(parseMessage(again!.message)).header.kind).toBe(kind === "bundle" ? creditBundle : creditTransfer);
  await it.swarm.validator.services.submit(dropped!.message, dropped!.private, "");
  await it.settle();
  expect(await delivered()).toEqual([uetrAt(1)]);

  for (const n of [2, 3, 4, 5]) expect((await it.submit(fileOf(n))).status).toBe(202);
  expect(seats().slice(1)).not.toContain(byzantine);
});

test("every payment of a lost bundle is paid, each once", async () => {
  await it.restart({ ...patient, ...signers.bundle() });
  it.swarm.scriptAll(acceptAndDrop);
  const numbers = Array.from({ length: 20 }, (_, n) => n);
  await Promise.all(numbers.map((n) => it.submit(fileOf(n))));
  expect(seats().length).toBeLessThan(numbers.length);
  it.swarm.scripts.clear();
  await it.swarm.pass(Date.now() + 10_000);
  await expect.poll(async () => (await delivered()).toSorted(), { timeout: 20_000 }).toEqual(numbers.map(uetrAt));
});

test("a message is signed again only if a later block lacks it, each time for a validator that has not accepted it", async () => {
  const asked = vi.fn(() => undefined);
  it.swarm.scriptAll({ ...acceptAndDrop, getMessage: asked });
  const before = Date.now();
  await it.submit(fileOf(1));
  await it.settle(before);
  expect((await it.get("/messages/FILE-1")).status).toBe(404);
  expect([seats().length, asked.mock.calls.length]).toEqual([1, 0]);
  await expect
    .poll(() => it.settle(Date.now() + 10_000).then(() => seats().length), { timeout: 10_000 })
    .toBeGreaterThan(2);
  expect(new Set(seats().slice(0, 3)).size).toBe(3);
});

test("a message that other validators hold waits for block capacity, and no seat is blamed", async () => {
  const held = vi.fn(() => ({ state: State.PENDING }));
  it.swarm.scriptAll({ ...acceptAndDrop, getMessage: held });
  const before = Date.now();
  await it.submit(fileOf(1));
  const accepted = Date.now();
  await it.settle(Math.min(accepted + 2_000, before + 4_999));
  await until(() => held.mock.calls.length === it.swarm.validators.length);
  expect([(await it.get("/messages/FILE-1")).status, seats().length]).toEqual([404, 1]);
  // What they have may be a forgery with the message's id.
  await it.settle(accepted + 10_000);
  await until(() => seats().length > 1);
  expect(await blamed()).toEqual([]);
});

test("a resend that comes while its file waits is not submitted, and shares the answer", async () => {
  await it.submit(fileOf(1));
  const receive = vi.spyOn(it.gateway.files, "receive");
  const again = it.post(fileOf(1));
  await until(() => receive.mock.calls.length === 1);
  await it.settle();
  expect([await statusesIn(await again), seats().length]).toEqual(["ACSC", 1]);
});

test("a dropped payment is signed again only for validators of its residency zone", async () => {
  const { seat = "" } = it.swarm.validators.at(-1) ?? {};
  await it.serve(["QSWADEFFXXX"], { zone: "EU", ...patient });
  it.swarm.scripts.set(seat, acceptAndDrop);
  expect((await it.submit(writeFile())).status).toBe(202);
  await it.swarm.pass(Date.now() + 10_000);
  await until(() => it.swarm.submissions.length > 1);
  expect(seats().slice(0, 2)).toEqual([seat, seat]);
});

test("a file that no validator accepted before its bank's residency zone changed is paid in the new zone", async () => {
  it.swarm.scriptAll({ submit: failWith("full", Code.ResourceExhausted) });
  expect((await it.post(writeFile())).status).toBe(429);
  it.swarm.scripts.clear();
  await it.serve(["QSWADEFFXXX"], { zone: "EU" });
  expect((await it.submit(writeFile())).status).toBe(202);
  expect(it.swarm.submissions.at(-1)?.seat).toBe(it.swarm.validators.at(-1)?.seat);
  await it.settle();
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
  expect(await it.feedOf("QSWADEFFXXX", "", "reports")).toHaveLength(1);
});

test.each([
  { says: "another message has this message id", answer: { outcome: Outcome.REFUSED, reasonCode: "DU01" } },
  { says: "a block has the message", answer: { outcome: Outcome.ACCEPTED, height: 1n } },
])("a single validator's claim that $says blocks no payment", async ({ answer }) => {
  await it.settle();
  it.swarm.scripts.set(it.swarm.validators[0]!.seat, { submit: () => answer });
  for (const n of [1, 2, 3, 4]) expect(await statusesIn(await it.post(fileOf(n)))).toBe("ACSC");
});

test.each(kinds)(
  "a %s that its block passes over for a full share gets 503, and is paid when it is resent",
  async (kind) => {
    const setShare = (ids: number) => it.swarm.govern({ kind: "set-share", bic: "QSWADEFFXXX", share: { ids } });
    await it.post(fileOf(0));
    await it.restart({ ...patient, ...signers[kind]() });
    it.swarm.settlesAtOnce = "none";
    const { answer } = await postAndWait();
    await setShare(1);
    await it.settle();
    await it.settle(Date.now() + 10_000);
    const refused = await answer;
    expect([refused.status, refused.headers.has("retry-after")]).toEqual([503, true]);
    expect(await refused.text()).toContain("share");
    expect((await it.get("/messages/FILE-1")).status).toBe(404);
    await setShare(1_000);
    it.swarm.settlesAtOnce = "all";
    expect(await statusesIn(await it.post(fileOf(1)))).toBe("ACSC");
    expect(await delivered()).toEqual([uetrAt(0), uetrAt(1)]);
  },
);

test.each(kinds)(
  "a %s gets 503 while the chain stalls, and its resend gets the outcome once it goes on",
  async (kind) => {
    await it.restart({ submitTimeoutMs: 500, ...signers[kind]() });
    it.swarm.settlesAtOnce = "none";
    const answer = await it.post(fileOf(1));
    expect([answer.status, answer.headers.has("retry-after")]).toEqual([503, true]);
    expect([seats().length, await blamed()]).toEqual([1, []]);
    await it.settle();
    const again = await it.post(fileOf(1));
    expect([again.status, again.headers.get("x-repeated"), await statusesIn(again)]).toEqual([200, "true", "ACSC"]);
    expect(await delivered()).toEqual([uetrAt(1)]);
  },
);

test("an entry that two bundles have does not push other banks' payments out of the second", async () => {
  await it.restart({ submitTimeoutMs: 5_000, delegateKeyFile: join(it.folder, "delegate") });
  it.swarm.settlesAtOnce = "none";
  const gates = [0, 1].map(() => Promise.withResolvers<void>());
  it.swarm.scriptAll({ submit: (_, truth) => gates[it.swarm.submissions.length - 1]?.promise.then(truth) });
  // An instant payment's deadline fixes its expiry, so its copy has the same entry.
  const instant = writeInstant({});
  const answers = [it.post(instant)];
  await until(() => it.swarm.submissions.length === 1);
  const stockholm = "QSWDSESSXXX";
  const payments = [{ uetr: uetrAt(2), debtorAgent: stockholm, creditorAgent: "QSWADEFFXXX" }];
  const other = writeFile({ instructingAgent: stockholm, creationTime: new Date().toISOString(), payments });
  answers.push(it.post(`${instant}\n`), it.post(other, { "x-institution": stockholm }));
  await until(() => it.served.quotas.outcomes.used === 3 && it.served.quotas.files.used === 0);
  gates[0]!.resolve();
  await until(() => it.swarm.submissions.length === 2);
  await it.settle();
  gates[1]!.resolve();
  await until(() => it.swarm.validator.services.status().queuedPayments > 0);
  await it.settle();
  for (const answer of answers) expect((await answer).status).toBe(200);
  expect(it.swarm.submissions).toHaveLength(2);
});
