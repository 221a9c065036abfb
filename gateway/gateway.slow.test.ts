/** The whole gateway: real HTTP requests in front, real settlement services behind. */

import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { verifyEd25519 } from "../lib/keys/ed25519.ts";
import { seedSigner } from "../lib/keys/signer.ts";
import { checkMessage, messageSignedBytes } from "../protocol/codec/payment-message.ts";
import { unwrap } from "../protocol/codec/testing/unwrap.ts";
import { RetryInfoSchema } from "../protocol/proto/google/rpc/error_details_pb.js";
import { SubmitResponse_Outcome as Outcome } from "../protocol/proto/validator/v1/validator_pb.js";
import { failLookups, failWith } from "../testkit/virtual-time/lying-proxy.ts";
import { unfunded } from "../testkit/virtual-time/stepped-swarm.ts";
import { deriveSalts } from "./chain/institution-keys.ts";
import { parseCreditTransfer } from "./iso20022/reader/parser.ts";
import { bankSeed } from "./testing/directory-fixture.ts";
import { asSender, harness, until } from "./testing/harness.ts";
import { fetchChecked, loadContract, readCheckedStatus, readWholeFeed } from "./testing/openapi-client.ts";
import { longestRemittance, uetrAt, writeFile, writeHeader } from "./testing/pacs008-fixtures.ts";

const it = harness();

test("a file settles, is delivered to the creditor's bank and reported to the sender", async () => {
  const answer = await it.post(
    writeFile({ payments: [{}, { creditorAgent: "QSWBUS33XXX", amount: "12.34", currency: "USD" }] }),
  );
  expect(answer.status).toBe(200);
  expect(answer.headers.get("x-message-id")).toBe("FILE-1");
  const report = await answer.text();
  expect(report).toContain("urn:iso:std:iso:20022:tech:xsd:pacs.002.001.10");
  expect(report).toContain("<GrpSts>ACSC</GrpSts>");
  expect(await it.statusOf()).toMatchObject({ status: "ACSC", payments: [{ status: "ACSC" }, { status: "ACSC" }] });
  const [delivered, ...rest] = await it.feedOf("QSWDSESSXXX");
  expect(rest).toEqual([]);
  expect(delivered!.uetrs).toEqual([uetrAt(1)]);
  const parsed = parseCreditTransfer(Buffer.from(delivered!.xml));
  if (parsed.kind !== "parsed") throw new Error(JSON.stringify(parsed));
  expect(parsed.transfer.group).toMatchObject({
    instructingAgent: "QSWADEFFXXX",
    instructedAgent: "QSWDSESSXXX",
    numberOfTransactions: "1",
  });
  expect(parsed.transfer.transactions[0]).toMatchObject({
    uetr: uetrAt(1),
    amount: "100.00",
    currency: "EUR",
    debtorName: "Erika Mustermann",
    creditorName: "Astrid & Co",
    creditorIban: "SE4550000000058398257466",
    findings: [],
  });
  expect(delivered!.xml).toContain("<RmtInf><Ustrd>Invoice 7</Ustrd></RmtInf>");
  expect((await it.feedOf("QSWBUS33XXX"))[0]!.xml).toContain('<IntrBkSttlmAmt Ccy="USD">12.34</IntrBkSttlmAmt>');
  const [final] = await it.feedOf("QSWADEFFXXX", "", "reports");
  expect(final!.xml).toBe(report);
  expect(await it.metrics()).toContain('gateway_files_total{result="accepted"} 1');
});

test("a file that waits for its block is neither reported nor delivered", async () => {
  const answer = await it.submit(writeFile());
  expect([answer.status, await answer.text()]).toEqual([202, ""]);
  expect((await it.get("/messages/FILE-1")).status).toBe(404);
  expect([await it.feedOf("QSWDSESSXXX"), await it.feedOf("QSWADEFFXXX", "", "reports")]).toEqual([[], []]);
  await it.settle();
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
});

test("the longest remittance that a scheme allows is delivered as it came, beside a short payment", async () => {
  expect((await it.post(writeFile({ payments: [{}, { after: longestRemittance }] }))).status).toBe(200);
  await it.settle();
  expect(await it.statusOf()).toMatchObject({ status: "ACSC", payments: [{ status: "ACSC" }, { status: "ACSC" }] });
  expect((await it.feedOf("QSWDSESSXXX")).some(({ xml }) => xml.includes(longestRemittance))).toBe(true);
});

test("the signed message carries nothing private, and its payload matches its commitments", async () => {
  await it.post(writeFile());
  const [{ message, private: content }] = it.swarm.submissions as [(typeof it.swarm.submissions)[0]];
  expect(Buffer.from(message).includes("Mustermann")).toBe(false);
  expect(Buffer.from(message).includes("DE8937")).toBe(false);
  expect(Buffer.from(content).includes("Mustermann")).toBe(true);
});

test("a payment the ledger rejects is reported with its reason and not delivered", async () => {
  await it.post(writeFile({ payments: [{}, unfunded, {}] }));
  await it.settle();
  expect(await it.statusOf()).toMatchObject({
    status: "PART",
    payments: [{ status: "ACSC" }, { status: "RJCT", reason: { code: "AM04" } }, { status: "ACSC" }],
  });
  expect((await it.feedOf("QSWDSESSXXX"))[0]!.uetrs).toEqual([uetrAt(1), uetrAt(3)]);
  const xml = await (await it.get("/messages/FILE-1", "QSWADEFFXXX", { accept: "application/xml" })).text();
  expect(xml).toContain("<TxSts>RJCT</TxSts><StsRsnInf><Rsn><Cd>AM04</Cd></Rsn>");
  expect(await (await it.get(`/payments/${uetrAt(2)}`)).json()).toMatchObject({
    status: "RJCT",
    payments: [{ reason: { code: "AM04" } }],
  });
});

test("a retry with the same message id is idempotent, also after a restart", async () => {
  const first = await (await it.post(writeFile())).text();
  expect(await (await it.post(writeFile())).text()).toBe(first);
  expect(it.swarm.submissions).toHaveLength(1);
  await it.settle();
  await it.restart();
  const again = await it.post(writeFile());
  expect(again.status).toBe(200);
  expect(await again.text()).toBe(first);
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
});

test("the same message id with other content is a duplicate", async () => {
  await it.post(writeFile());
  const answer = await it.post(writeFile({ payments: [{ amount: "1.00" }] }));
  expect(answer.status).toBe(422);
  expect(await answer.text()).toContain("<Cd>DU01</Cd>");
});

test("the same message id with another account is a duplicate, also where accounts have no IBAN", async () => {
  const to = (account: string) => writeFile().replace(/<IBAN>SE\d+<\/IBAN>/, `<Othr><Id>${account}</Id></Othr>`);
  expect((await it.post(to("1001"))).status).toBe(200);
  await it.settle();
  expect(await (await it.post(to("1002"))).text()).toContain("<Cd>DU01</Cd>");
});

test("the same payments with another envelope, copy mark, version or time get the first response", async () => {
  const file = { payments: [{ uetr: undefined }, { uetr: undefined }] };
  const first = await (await it.post(writeFile(file))).text();
  await it.settle();
  const duplicate = writeHeader("pacs.008.001.08", "<CpyDplct>DUPL</CpyDplct>");
  const again = [
    `<Envelope>${duplicate}${writeFile({ ...file, head: "" })}</Envelope>`,
    writeFile({ ...file, version: 2 }),
    writeFile({ ...file, creationTime: "2026-11-23T10:30:00Z" }),
  ];
  for (const other of again) expect(await (await it.post(other)).text()).toBe(first);
  expect(it.swarm.submissions).toHaveLength(1);
});

test("a file whose first attempt failed has no status, and is paid when it is resent, after a restart too", async () => {
  it.swarm.scriptAll({ submit: failWith("stopping", Code.Unavailable) });
  const refused = await it.post(writeFile());
  expect(refused.status).toBe(503);
  expect(refused.headers.get("retry-after")).toBe("1");
  expect(new Set(it.swarm.submissions.map(({ seat }) => seat)).size).toBe(4);
  for (const path of ["/messages/FILE-1", `/payments/${uetrAt(1)}`]) expect((await it.get(path)).status).toBe(404);
  it.swarm.scripts.clear();
  await it.restart();
  expect((await it.post(writeFile())).status).toBe(200);
  const [first, last] = [it.swarm.submissions[0]!, it.swarm.submissions.at(-1)!];
  expect(Buffer.compare(first.private, last.private)).toBe(0);
});

test("a file that no validator took is signed with the rotated key at its retry, and settles", async () => {
  const unavailable = { submit: failWith("stopping", Code.Unavailable) };
  it.swarm.scriptAll(unavailable);
  expect((await it.post(writeFile())).status).toBe(503);
  it.swarm.scripts.clear();
  const seed = bankSeed("next");
  const next = { signer: seedSigner(seed), salts: deriveSalts(seed) };
  const key = Buffer.from(next.signer.publicKey).toString("hex");
  await it.swarm.validator.govern({ kind: "rotate-institution", bic: "QSWADEFFXXX", key, overlapSeconds: 3_600 });
  await it.settle();
  await it.restart();

  const bank = it.gateway.institutions.get("QSWADEFFXXX")!;
  const [old] = bank.keys.all();
  Object.assign(bank, { keys: { ...bank.keys, all: () => [next, old] } });
  expect((await it.post(writeFile())).status).toBe(200);
  expect((await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(9) }] }))).status).toBe(200);
  const [first, again, other] = [0, -2, -1].map((at) => it.swarm.submissions.at(at)!.message);
  const signedBy = (message: Uint8Array) => {
    const checked = unwrap(checkMessage(message));
    const [text, { signature }] = [messageSignedBytes(checked.bytes), checked.header];
    return [old!, next].findIndex(({ signer }) => verifyEd25519(signer.publicKey, text, signature));
  };
  expect([first!, again!, other!].map(signedBy)).toEqual([0, 1, 1]);
  await it.settle();
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
});

test("full queues become 429 with a validator's retry delay, and only two validators read the payment", async () => {
  const full = (): never => {
    throw new ConnectError("full", Code.ResourceExhausted, undefined, [
      { desc: RetryInfoSchema, value: { retryDelay: { seconds: 6n, nanos: 1 } } },
    ]);
  };
  it.swarm.scriptAll({ submit: full });
  const answer = await it.post(writeFile());
  expect(answer.status).toBe(429);
  expect(answer.headers.get("retry-after")).toBe("7");
  expect(it.swarm.submissions).toHaveLength(2);
});

test("one full validator is skipped", async () => {
  it.swarm.scripts.set(it.swarm.validators[0]!.seat, { submit: failWith("full", Code.ResourceExhausted) });
  expect((await it.post(writeFile())).status).toBe(200);
});

test("payments of a residency zone go to its validators alone", async () => {
  await it.serve(["QSWADEFFXXX"], { zone: "EU" });
  for (const { seat } of it.swarm.validators.slice(0, -1))
    it.swarm.scripts.set(seat, {
      submit: () => ({ outcome: Outcome.REFUSED, reasonCode: "AG01", reason: "not of this zone" }),
    });
  for (const at of [1, 2, 3, 4])
    expect((await it.post(writeFile({ messageId: `FILE-${at}`, payments: [{ uetr: uetrAt(at) }] }))).status).toBe(200);
});

test("an unknown residency zone submits nothing, and the file is accepted once the zone is corrected", async () => {
  await it.serve(["QSWADEFFXXX"], { zone: "EUU" });
  for (const query of ["", "?dry-run"]) {
    const refused = await it.post(writeFile(), asSender, query);
    expect([refused.status, await refused.text()]).toEqual([503, expect.stringContaining("no residency zone EUU")]);
  }
  const ready = it.warnings();
  expect(ready).toMatch("QSWADEFFXXX cannot send: the chain has no residency zone EUU");
  expect(it.swarm.submissions).toEqual([]);
  await it.serve(["QSWADEFFXXX"], { zone: "EU" });
  expect((await it.post(writeFile())).status).toBe(200);
});

test("no refusal is final while another validator may have the message queued", async () => {
  const [first, ...behind] = it.swarm.validators.map(({ seat }) => seat);
  it.swarm.scripts.set(first!, {
    submit: failWith("too few members have reported the message's batch durable", Code.Unavailable),
  });
  const refused = { outcome: Outcome.REFUSED, reasonCode: "DS17", reason: "not genuine" };
  for (const seat of behind) it.swarm.scripts.set(seat, { submit: () => refused });
  // The second attempt begins with a validator that refuses.
  for (const _ of ["first", "second"]) expect((await it.post(writeFile())).status).toBe(503);
  it.swarm.scripts.delete(first!);
  expect((await it.post(writeFile())).status).toBe(200);
});

test("validators that refuse all of a gateway's messages give no verdict", async () => {
  it.swarm.scriptAll({ submit: () => ({ outcome: Outcome.REFUSED, reasonCode: "DS0E", reason: "no such key" }) });
  const answer = await it.post(writeFile());
  expect(answer.status).toBe(503);
  expect(await answer.text()).toContain("no such key");
});

test("a file with one bad payment is accepted in part", async () => {
  const answer = await it.post(writeFile({ payments: [{}, { debtorIban: "DE00370400440532013000" }] }), {
    ...asSender,
    accept: "application/json",
  });
  expect(answer.status).toBe(200);
  expect(await answer.json()).toMatchObject({
    status: "PART",
    payments: [{ status: "ACSC" }, { status: "RJCT", reason: { code: "AC01" } }],
  });
});

test("all or none: refused with one bad payment, flagged in the message otherwise", async () => {
  const atomic = { ...asSender, "x-atomicity": "message" };
  expect((await it.post(writeFile({ payments: [{}, { currency: "XXX" }] }), atomic)).status).toBe(422);
  expect((await it.post(writeFile({ messageId: "NEW", payments: [{}, {}] }), atomic)).status).toBe(200);
  expect(it.swarm.submissions[1]!.message[14]).toBe(1);
});

test("a file that its deadlines would split into more than 8,000 messages is refused", async () => {
  let at = 0;
  const file = writeFile({ payments: Array.from({ length: 8_001 }, () => ({ after: "" })) }).replaceAll(
    "<ChrgBr>",
    () => `<SttlmTmReq><RjctTm>23:59:5${at++ % 2}-01:00</RjctTm></SttlmTmReq><ChrgBr>`,
  );
  const answer = await it.post(file);
  expect([answer.status, it.swarm.submissions.length]).toEqual([422, 1]);
  expect(await answer.text()).toContain("sort it by deadline");
});

test("a large file is split into numbered messages and its status joins them", async () => {
  const payments = Array.from({ length: 8_001 }, (_, at) => ({ after: "", ...(at === 8_000 && unfunded) }));
  expect((await it.post(writeFile({ payments }))).status).toBe(200);
  expect(it.swarm.submissions.length).toBeGreaterThan(1);
  await it.settle();
  const status = await it.statusOf();
  expect(status.status).toBe("PART");
  expect(status.payments.filter((one) => one.status === "RJCT")).toHaveLength(1);
  expect((await readWholeFeed(it.base, "QSWDSESSXXX", "feed")).flatMap(({ uetrs }) => uetrs)).toHaveLength(8_000);
});

test("a retry completes a partly submitted file, although its first part has settled", async () => {
  const file = writeFile({ payments: Array.from({ length: 8_001 }, () => ({ after: "" })) });
  const isSecond = (message: Uint8Array) => message.length < 100_000;
  it.swarm.scriptAll({
    submit({ message }) {
      if (isSecond(message)) throw new ConnectError("the queue is full", Code.ResourceExhausted);
      return undefined;
    },
  });
  expect((await it.post(file)).status).toBe(429);
  await it.settle();
  it.swarm.scripts.clear();
  const before = it.swarm.submissions.length;
  expect((await it.post(file)).status).toBe(200);
  expect(it.swarm.submissions.slice(before).map(({ message }) => isSecond(message))).toEqual([true]);
  await it.settle();
  expect((await it.statusOf()).status).toBe("ACSC");
});

test("a bank has one large message in flight at a time, and its other payments overtake them", async () => {
  // After a timeout the held message would go to a second validator.
  await it.restart({ submitTimeoutMs: 120_000 });
  const { signer } = it.gateway.institutions.get("QSWADEFFXXX")!.keys.all()[0]!;
  const sign = signer.sign.bind(signer);
  let signed = 0;
  Object.assign(signer, { sign: (bytes: Uint8Array) => Promise.resolve(sign(bytes)).finally(() => signed++) });
  const held = Promise.withResolvers<undefined>();
  const isLarge = (message: Uint8Array) => message.length > 200_000;
  it.swarm.scriptAll({ submit: ({ message }) => (isLarge(message) ? held.promise : undefined) });
  const payments = Array.from({ length: 5_000 }, () => ({ after: "" }));
  const files = ["LARGE-1", "LARGE-2"].map((messageId, file) =>
    it.post(
      writeFile({ messageId, payments: payments.map((one, at) => ({ ...one, uetr: uetrAt(5_000 * file + at) })) }),
    ),
  );
  // A message asks for its turn as soon as it is signed.
  await until(() => signed === 2);
  expect((await it.post(writeFile({ payments: [{ uetr: uetrAt(20_000) }] }))).status).toBe(200);
  const large = () => it.swarm.submissions.filter(({ message }) => isLarge(message)).length;
  await expect.poll(large).toBe(1);
  held.resolve(undefined);
  expect((await Promise.all(files)).map(({ status }) => status)).toEqual([200, 200]);
  expect(large()).toBe(2);
});

test("unauthorized callers are refused", async () => {
  expect((await fetchChecked(`${it.base}/messages/FILE-1`)).status).toBe(401);
  expect((await it.get("/messages/FILE-1", "DEUTDEFFXXX")).status).toBe(403);
  expect((await it.get("/messages/FILE-1")).status).toBe(404);
  expect((await it.get("/nothing")).status).toBe(404);
  expect((await it.get("/messages/%ff")).status).toBe(400);
  expect((await fetchChecked(`${it.base}/iso20022`, { headers: asSender })).status).toBe(405);
  expect((await it.post("{}", { ...asSender, "content-type": "application/json" })).status).toBe(415);
  expect((await it.get("/healthz")).status).toBe(200);
  expect((await it.get("/readyz")).status).toBe(200);
  expect((await it.get("/openapi.json")).status).toBe(200);
});

test("a bank that this gateway does not serve yet is directed to another gateway", async () => {
  await it.serve(["QSWADEFFXXX"]);
  expect((await it.get("/accounts", "QSWDSESSXXX")).status).toBe(503);
});

test("a payment's status is visible only to its two parties", async () => {
  await it.post(writeFile());
  expect(await (await it.get(`/payments/${uetrAt(1)}`, "QSWDSESSXXX")).json()).toMatchObject({
    status: "ACSC",
    from: "QSWADEFFXXX",
  });
  expect((await it.get(`/payments/${uetrAt(1)}`, "QSWCSGSGXXX")).status).toBe(404);
  expect((await it.get("/payments/nonsense")).status).toBe(400);
});

test("a receiver finds its payment however many banks might have sent it", async () => {
  await it.startOver({ otherBanks: 100 });
  await it.post(writeFile());
  expect(await (await it.get(`/payments/${uetrAt(1)}`, "QSWDSESSXXX")).json()).toMatchObject({ from: "QSWADEFFXXX" });
});

test("a receiver must retry while too few validators can look up its payment", async () => {
  const status = async () => (await it.get(`/payments/${uetrAt(1)}`, "QSWDSESSXXX")).status;
  it.swarm.scripts.set("a", failLookups);
  expect(await status()).toBe(404);
  for (const seat of ["b", "c"]) it.swarm.scripts.set(seat, failLookups);
  expect(await status()).toBe(503);
});

test("a validator that takes over a seat at run time is followed", async () => {
  const { validators } = it.swarm;
  await it.submit(writeFile());
  it.gateway.useValidators({ validators: validators.slice(0, 1) });
  await it.swarm.settle();
  it.gateway.useValidators({ validators: [...validators] });
  await until(() => it.settledHeight() === 1);
  expect((await it.statusOf()).status).toBe("ACSC");
});

test("a seat whose power changes keeps its connection", async () => {
  const before = [...it.gateway.validators];
  it.gateway.useValidators({ validators: it.swarm.validators.map((each, i) => ({ ...each, power: i + 1 })) });
  expect(it.gateway.validators.map((each) => before.indexOf(each))).toEqual(before.map((_, i) => i));
  expect(it.gateway.validators.map(({ power }) => power)).toEqual(before.map((_, i) => i + 1));
});

test("a validator that does not answer holds up no payment's status", async () => {
  await it.post(writeFile());
  const waiting: AbortSignal[] = [];
  it.swarm.scripts.set("a", { getPayment: (_request, _truth, signal) => new Promise(() => waiting.push(signal)) });
  expect((await it.get(`/payments/${uetrAt(1)}`, "QSWDSESSXXX")).status).toBe(200);
  expect((await it.get(`/payments/${uetrAt(1)}`, "QSWCSGSGXXX")).status).toBe(404);
  expect(waiting.length).toBeGreaterThan(0);
  expect(waiting.some(({ aborted }) => aborted)).toBe(false);
});

const asLarge = { "content-length": 2 ** 20 };

test("one bank's slow uploads and idle readers leave capacity for the others", async () => {
  await it.restart({ limits: { maxConcurrentFiles: 4, maxWaiting: 4 } });
  const { port } = new URL(it.base);
  const startUpload = () => {
    const file = request({ port, path: "/iso20022", method: "POST", headers: { ...asSender, ...asLarge } });
    file.on("error", () => {});
    file.write("<");
    return file;
  };
  const slow = Array.from({ length: 3 }, startUpload);
  await expect.poll(it.metrics).toMatch(/^gateway_files_in_flight 3$/m);
  expect((await it.post(writeFile())).status).toBe(429);
  slow.push(startUpload());
  const [refused] = (await Promise.race(slow.map((file) => once(file, "response")))) as [IncomingMessage];
  expect(await readCheckedStatus(await loadContract(it.base), "POST", "/iso20022", refused)).toBe(429);
  const path = "/institutions/QSWADEFFXXX/feed";
  const readers = Array.from({ length: 3 }, () => request({ port, path: `${path}?follow=true`, headers: asSender }));
  for (const reader of readers)
    expect((await once(reader.on("error", () => {}).end(), "response"))[0].statusCode).toBe(200);
  expect((await it.get(`${path}?wait=1`)).status).toBe(429);

  const other = { "x-institution": "QSWDSESSXXX" };
  const file = writeFile({
    instructingAgent: "QSWDSESSXXX",
    payments: [{ debtorAgent: "QSWDSESSXXX", creditorAgent: "QSWADEFFXXX" }],
  });
  expect((await it.post(file, other)).status).toBe(200);
  expect((await it.get("/institutions/QSWDSESSXXX/feed", "QSWDSESSXXX")).status).toBe(200);
  for (const each of [...slow, ...readers]) each.destroy();
});

test("the banks of one residency zone cannot take the last eighth of the open files", async () => {
  const banks = ["QSWADEFFXXX", "QSWDSESSXXX", "QSWBUS33XXX"] as const;
  const settings = { zone: "EU", limits: { maxConcurrentFiles: 8 } };
  await it.serve(banks, settings);
  const { port } = new URL(it.base);
  /** Opens one upload more than the bank may, and waits for its refusal. */
  async function fillQuota(bic: string, allowed: number) {
    const headers = { ...asLarge, "x-institution": bic };
    const files = Array.from({ length: allowed + 1 }, () =>
      request({ port, path: "/iso20022", method: "POST", headers }),
    );
    for (const file of files) file.on("error", () => {}).write("<");
    await Promise.race(files.map((file) => once(file, "response")));
    return files;
  }
  const open = [...(await fillQuota(banks[0], 6)), ...(await fillQuota(banks[1], 1))];
  const { status } = await it.post(writeFile(), { "x-institution": banks[2] });
  for (const file of open) file.destroy();
  expect(status).toBe(429);
});

test("a file above the limit is refused", async () => {
  await it.restart({ limits: { maxFileBytes: 4096 } });
  const answer = await it.post(
    writeFile({ payments: [{ after: `<RmtInf><Ustrd>${"x".repeat(5000)}</Ustrd></RmtInf>` }] }),
  );
  expect(answer.status).toBe(422);
  expect(await answer.text()).toContain(">FF01<");
});
