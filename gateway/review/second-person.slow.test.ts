/** Entries and sanctions holds, with people who use different gateways. */
import { createServer } from "node:http";
import { connect } from "node:http2";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { afterAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { listenLocally } from "../../lib/testing/free-port.ts";
import type { SomeControls } from "../../protocol/ledger/state/institutions/controls.ts";
import { requestIdOf } from "../chain/pending-lookup.ts";
import { screeningRequest } from "../screening/schema.ts";
import { BANKS } from "../testing/directory-fixture.ts";
import { writeConfirmation, writeLiquidityTransfer, writeRecall, writeReturn } from "../testing/follow-up-documents.ts";
import { openSubmission } from "../testing/grpc-client.ts";
import { asPrincipal, asSender, catchUp, harness, principal, statusesIn } from "../testing/harness.ts";
import { writeHeld } from "../testing/instant-fixtures.ts";
import { fetchChecked } from "../testing/openapi-client.ts";
import { useOthers } from "../testing/other-gateways.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { sample } from "../testing/sample-documents.ts";

const [bic, , , stockholm] = BANKS;
const principals = [
  principal("anna", ["read", "enter", "approve", "screen"]),
  principal("ben", ["approve"]),
  principal("clerk", ["enter"]),
  principal("dora", ["enter", "approve"]),
  ...["olga", "otto", "oscar"].map((name) => principal(name, ["screen"])),
];
const it = harness({ startsGateway: false, access: { [bic]: { principals } } });
const { startOther, balance } = useOthers(it);

/** Undefined: the service fails. */
let verdict: string | undefined;
const service = createServer(async (request, response) => {
  const { subjects } = screeningRequest.parse(await json(request));
  response.end(JSON.stringify({ listVersion: "v1", results: subjects.map(({ id }) => ({ id, verdict })) }));
});
const url = `http://127.0.0.1:${await listenLocally(service)}/`;
afterAll(() => service.close().closeAllConnections());

const settings = () => ({
  institutions: BANKS.map((each) => ({
    bic: each,
    keyFile: join(it.folder, each),
    screening: { url, deadlineMs: 30_000 },
  })),
});
let other: Awaited<ReturnType<typeof startOther>>;
let opening: number;
beforeEach(async () => {
  verdict = "clear";
  await it.start(settings());
  other = await startOther(settings());
  opening = balance();
});

async function change(action: Parameters<typeof it.changePolicy>[0]): Promise<void> {
  await it.changePolicy(action);
  await catchUp(other.gateway, it.swarm);
}
const demand = (controls: SomeControls) => change({ kind: "set-controls", bic, controls });
const revoke = (name: string) => change({ kind: "revoke-access", bic, names: [name] });
/** Cents. */
const paid = () => opening - balance();

async function call(name: string, method: string, path: string, base = it.base) {
  const response = await fetchChecked(base + path, { method, headers: asPrincipal(name) });
  return { ...(await response.json()), status: response.status };
}
const pathOf = (id: string, action: string) => `${action === "release" ? "/desk/holds" : "/approvals"}/${id}/${action}`;
const act = (name: string, action: string, id: string, base?: string) => call(name, "POST", pathOf(id, action), base);
const listed = async (name: string, path: string) => (await call(name, "GET", path, other.base)).holds;

/** Returns the pending id of the document's first payment, which must wait for review. */
async function enter(xml = writeFile(), headers: Record<string, string> = asPrincipal("anna")): Promise<string> {
  const { payments } = await (await it.post(xml, { ...headers, accept: "application/json" })).json();
  expect(payments[0]).toMatchObject({ status: "PDNG", pending: { waitsFor: "review" } });
  await catchUp(other.gateway, it.swarm);
  return payments[0].pendingId;
}

test("an entry waits for another person, also if its enterer may approve, and the record names both", async () => {
  await demand({ approveEntries: true });
  const id = await enter();
  expect(await act("anna", "approve", id)).toMatchObject({ status: 403, detail: expect.stringContaining("another") });
  expect((await act("olga", "release", id)).status).toBe(404);
  expect((await act("olga", "approve", id)).status).toBe(403);
  expect([paid(), await listed("olga", "/desk/holds")]).toEqual([0, []]);
  expect(await listed("ben", "/approvals")).toMatchObject([
    { amount: "100.00", entry: { by: "anna" }, awaits: ["approval"], details: expect.stringContaining("Astrid") },
  ]);

  await it.stop();
  const record = await act("ben", "approve", id, other.base);
  expect(record).toMatchObject({ status: 200, entry: { by: "anna" }, officer: "ben", outcome: "settled" });
  await it.start(settings());
  expect(await call("anna", "GET", `/approvals/${id}/decision`)).toEqual(record);
  expect(await act("ben", "approve", id)).toEqual(record);
  expect([(await act("ben", "reject", id)).status, paid()]).toEqual([409, 100_00]);

  const search = `/payments?reference=${uetrAt(1)}`;
  expect((await (await it.get(search)).json()).payments).toMatchObject([{ enteredBy: "anna" }]);
  const received = JSON.stringify([await it.feedOf(stockholm), await (await it.get(search, stockholm)).json()]);
  expect(received).toContain("Astrid");
  expect(received).not.toMatch(/anna|"ben"/);
});

test("without the control an entry is paid at once and names its person, and a system never waits", async () => {
  expect(await statusesIn(await it.post(writeFile(), asPrincipal("clerk")))).toBe("ACSC");
  await demand({ approveEntries: true });
  expect(await statusesIn(await it.post(writeFile({ messageId: "B", payments: [{ uetr: uetrAt(2) }] })))).toBe("ACSC");
  const entererOf = async (at: number) =>
    (await (await it.get(`/payments?reference=${uetrAt(at)}`)).json()).payments[0].enteredBy;
  expect([await entererOf(1), await entererOf(2)]).toEqual(["clerk", undefined]);
});

test("transfers between banks, returns and liquidity transfers wait too, also over gRPC", async () => {
  const account = { institution: bic, currency: "EUR", name: "reserve", openingBalance: 0 };
  await it.swarm.govern({ kind: "open-account", account });
  const incoming = { debtorAgent: stockholm, creditorAgent: bic };
  await it.post(writeFile({ instructingAgent: stockholm, payments: [incoming] }), { "x-institution": stockholm });
  await demand({ approveEntries: true });
  opening = balance();

  await enter(sample("pacs.009"));
  await enter(writeReturn({ uetr: uetrAt(1), amount: "1.00" }, { from: bic, to: stockholm }));
  const session = connect(`http://127.0.0.1:${it.served.grpcPort}`);
  onTestFinished(() => session.destroy());
  const xml = writeLiquidityTransfer({ uetr: uetrAt(7), transactionId: "L-1", amount: "7.00" });
  expect((await openSubmission(session, asPrincipal("anna")).ask({ xml })).xml).toContain("PDNG");
  await catchUp(other.gateway, it.swarm);
  const entries = await listed("ben", "/approvals");
  expect(entries).toMatchObject([
    { type: "institution-transfer" },
    { type: "return", originalDetails: expect.stringContaining("Erika") },
    { type: "liquidity-transfer", fromAccount: "", toAccount: "reserve" },
  ]);
  expect(paid()).toBe(0);

  for (const { pendingId } of entries.slice(1))
    expect((await act("ben", "approve", pendingId)).outcome).toBe("settled");
  expect(paid()).toBe(8_00);
  expect((await it.feedOf(bic)).map(({ kind }) => kind)).toEqual(["pacs.008", "camt.050"]);
  // Money that stays in the bank uses none of its day limit.
  expect(it.swarm.validator.services.accounts(0).accounts[0]).toMatchObject({
    paidToday: expect.toSatisfy((sum) => Number(sum) === 1_00),
  });
});

test.each([
  ["an instant payment", () => writeHeld({}), {}],
  ["an all-or-none file", () => writeFile(), { "x-atomicity": "message" }],
  ["a netted payment", () => writeFile().replace("</SttlmMtd>", "$&<ClrSys><Prtry>NG/none</Prtry></ClrSys>"), {}],
])("%s cannot wait for approval, and is refused", async (what, write, headers) => {
  await demand({ approveEntries: true });
  const report = await (await it.post(write(), { ...asPrincipal("anna"), ...headers })).text();
  expect(report).toMatch(new RegExp(`RJCT.*AG01.*${what} cannot wait`, "s"));
  expect(paid()).toBe(0);
});

test("no resend, copy, withdrawal or recall gets an entry past its approver", async () => {
  await demand({ approveEntries: true });
  const id = await enter();
  for (const headers of [asPrincipal("clerk"), asSender]) expect(await enter(writeFile(), headers)).toBe(id);
  expect(await statusesIn(await it.post(writeFile({ messageId: "COPY" }), asPrincipal("clerk")))).toBe("PDNG DUPL");
  expect(await statusesIn(await it.withdraw(writeFile()))).toBe("PDNG");
  expect((await it.post(writeRecall({ uetr: uetrAt(1) }), asPrincipal("anna"))).status).toBe(400);
  expect([(await act("anna", "approve", id)).status, paid()]).toEqual([403, 0]);
});

test("an entry that screening holds needs an approver and two officers, none of whom has entered it", async () => {
  await demand({ approveEntries: true, approveReleases: true });
  verdict = "hold";
  const id = await enter();
  verdict = "clear";
  expect((await act("anna", "release", id)).status).toBe(403);
  expect(await act("olga", "release", id)).toMatchObject({ status: 202, awaits: ["approval", "release"] });
  expect(await act("ben", "approve", id, other.base)).toMatchObject({ status: 202, awaits: ["release"] });
  const submitted = it.swarm.submissions.length;
  expect(await act("olga", "release", id, other.base)).toMatchObject({ status: 202, awaits: ["release"] });
  expect([paid(), it.swarm.submissions.length]).toEqual([0, submitted]);
  expect(await listed("otto", "/desk/holds")).toMatchObject([{ steps: [{ officer: "olga" }, { officer: "ben" }] }]);

  await it.restart(settings());
  expect(await act("otto", "release", id)).toMatchObject({
    status: 200,
    entry: { by: "anna" },
    earlier: [
      { action: "release", officer: "olga" },
      { action: "approve", officer: "ben" },
    ],
    officer: "otto",
    outcome: "settled",
  });
  // Steps are no payments, and appear nowhere as such.
  expect(await it.feedOf(bic, "", "reports")).toHaveLength(2);
  expect((await it.feedOf(stockholm)).map(({ kind }) => kind)).toEqual(["pacs.008"]);
});

test("an approver neither sees nor ends the sanctions hold of a system's payment", async () => {
  verdict = "hold";
  const id = await enter(writeFile(), asSender);
  expect(await listed("ben", "/approvals")).toEqual([]);
  for (const action of ["approve", "reject"]) expect((await act("ben", action, id)).status).toBe(404);
  expect((await act("olga", "release", id)).outcome).toBe("settled");
  expect((await call("ben", "GET", `/approvals/${id}/decision`)).status).toBe(404);
});

test("a release no longer counts once its officer is revoked", async () => {
  await demand({ approveReleases: true });
  verdict = "hold";
  const id = await enter(writeFile(), asSender);
  expect((await act("olga", "release", id)).status).toBe(202);
  await revoke("olga");
  expect([(await act("otto", "release", id, other.base)).status, paid()]).toEqual([202, 0]);
  expect(await act("oscar", "release", id)).toMatchObject({ earlier: [{ officer: "otto" }], outcome: "settled" });
});

test("what a stolen certificate has entered or released ends with it, and a renewal ends nothing", async () => {
  await demand({ approveEntries: true, approveReleases: true });
  const revokeSerial = (name: string) => change({ kind: "revoke-access", bic, names: [name], serials: ["A"] });
  const stolen = await enter();
  await revokeSerial("anna");
  expect((await act("ben", "approve", stolen)).status).toBe(409);
  verdict = "hold";
  const id = await enter(writeFile({ messageId: "B", payments: [{ uetr: uetrAt(2) }] }));
  await change({ kind: "grant-access", bic, principals: [{ ...principals[0]!, keys: ["ab".repeat(32)] }] });
  expect([(await act("ben", "approve", id)).status, (await act("olga", "release", id)).status]).toEqual([202, 202]);
  await revokeSerial("olga");
  expect(await listed("otto", "/desk/holds")).toContainEqual(
    expect.objectContaining({ pendingId: id, awaits: ["release", "release"] }),
  );
  expect([(await act("olga", "release", id)).status, paid()]).toEqual([202, 0]);
  expect((await act("otto", "release", id)).outcome).toBe("settled");
});

test("a person who is given a new name cannot approve what they entered under the old one", async () => {
  await demand({ approveEntries: true });
  const id = await enter();
  await revoke("anna");
  await change({ kind: "grant-access", bic, principals: [{ ...principals[0]!, name: "anna-2" }] });
  expect([(await act("anna-2", "approve", id)).status, paid()]).toEqual([409, 0]);
});

test("the service is asked again: its refusal forbids, its hit needs the desk, and its outage delays", async () => {
  await demand({ approveEntries: true });
  const id = await enter();
  verdict = undefined;
  expect((await act("ben", "approve", id)).status).toBe(503);
  verdict = "refuse";
  expect([(await act("ben", "approve", id)).status, (await act("olga", "release", id)).status]).toEqual([409, 409]);
  verdict = "hold";
  expect(await act("ben", "approve", id)).toMatchObject({ status: 202, awaits: ["release"] });
  verdict = "clear";
  expect([(await act("ben", "approve", id)).status, paid()]).toEqual([202, 0]);
  verdict = undefined;
  expect((await act("olga", "release", id)).outcome).toBe("settled");
});

test("a control that is turned on also binds what waits already", async () => {
  verdict = "hold";
  const id = await enter();
  await demand({ approveEntries: true, approveReleases: true });
  expect(await act("olga", "release", id)).toMatchObject({ status: 202, awaits: ["approval", "release"] });
});

test("people who act at the same moment at two gateways pay once, and all are named", async () => {
  await demand({ approveEntries: true, approveReleases: true });
  verdict = "hold";
  const id = await enter();
  const before = it.swarm.submissions.length;
  it.swarm.settlesAtOnce = "none";
  const racing = [act("olga", "release", id), act("otto", "release", id, other.base), act("ben", "approve", id)];
  // All three have then signed the first step.
  await expect.poll(() => it.swarm.submissions.length, { timeout: 20_000 }).toBeGreaterThanOrEqual(before + 3);
  it.swarm.settlesAtOnce = "all";
  await it.settle();
  expect((await Promise.all(racing)).map(({ status }) => status)).toContain(200);
  const { officer, earlier } = await call("olga", "GET", `/desk/holds/${id}/decision`);
  const named = [officer, ...earlier.map((step: { officer: string }) => step.officer)];
  expect([named.toSorted(), paid()]).toEqual([["ben", "olga", "otto"], 100_00]);
});

test("what cannot be read is never approved or released, but one officer can reject it", async () => {
  await demand({ approveEntries: true, approveReleases: true });
  const id = await enter();
  it.swarm.forgePrivate = (content) => (Buffer.from(content).includes("Astrid") ? new Uint8Array(0) : content);
  verdict = undefined;
  expect([(await act("ben", "approve", id)).status, (await act("olga", "release", id)).status]).toEqual([503, 503]);
  expect(await listed("ben", "/approvals")).toEqual([expect.not.objectContaining({ awaits: expect.anything() })]);
  expect((await act("ben", "reject", id)).status).toBe(503);
  expect([(await call("olga", "POST", `/desk/holds/${id}/reject`)).outcome, paid()]).toEqual(["review-rejected", 0]);
});

test.each(["entry", "rejection"])("a hit at the time of the %s is kept for an officer", async (when) => {
  await demand({ approveReleases: true, approveEntries: when === "rejection" });
  verdict = when === "entry" ? "hold" : "clear";
  const id = await enter(writeFile(), asPrincipal("clerk"));
  verdict = when === "entry" ? "clear" : "hold";
  const neutral = { status: 409, detail: expect.not.stringMatching(/screen|sanction|officer|compliance|release|hold/) };
  for (const name of ["clerk", "ben"]) expect(await act(name, "reject", id)).toMatchObject(neutral);
  expect((await call("ben", "POST", "/approvals/files/FILE-1/reject")).results).toMatchObject([neutral]);
  expect((await act("olga", "release", id)).status).toBe(202);
  expect(await act("clerk", "reject", id)).toMatchObject({ officer: "clerk", outcome: "review-rejected" });
});

test("releases and officers are kept from the enterer", async () => {
  await demand({ approveEntries: true, approveReleases: true });
  verdict = "hold";
  const id = await enter(writeFile(), asPrincipal("dora"));
  await act("olga", "release", id, other.base);
  expect(await listed("dora", "/approvals")).toMatchObject([{ steps: [], awaits: ["approval"] }]);
  expect(await listed("ben", "/approvals")).toMatchObject([{ awaits: ["approval", "release"] }]);
  await act("ben", "approve", id);
  await act("otto", "release", id);
  const second = await enter(writeFile({ messageId: "B", payments: [{ uetr: uetrAt(2) }] }), asPrincipal("dora"));
  await call("olga", "POST", `/desk/holds/${second}/reject`);
  const told = [
    await call("dora", "GET", `/approvals/${id}/decision`),
    await act("dora", "reject", id),
    await call("dora", "GET", `/approvals/${second}/decision`),
  ];
  expect(told).toMatchObject([{ officer: "ben", outcome: "settled" }, { status: 409 }, { outcome: "review-rejected" }]);
  expect(JSON.stringify(told)).not.toMatch(/olga|otto|release/);
});

test("a person can confirm a credit without an approver, and cannot decide a hold", async () => {
  await demand({ approveEntries: true });
  const payments = [{ debtorAgent: stockholm, creditorAgent: bic }];
  await it.post(writeFile({ instructingAgent: stockholm, payments }), { "x-institution": stockholm });
  const send = async (name: string, xml: string) => (await it.post(xml, asPrincipal(name))).status;
  const confirmation = writeConfirmation({ uetr: uetrAt(1) });
  expect([await send("ben", confirmation), await send("clerk", confirmation)]).toEqual([403, 200]);
  const request = requestIdOf(new Uint8Array(16), 2027_01_08);
  expect(await send("clerk", writeConfirmation({ messageId: request }))).toBe(403);
});

test("a person without the role approve can reject their own entry, and no other", async () => {
  await demand({ approveEntries: true });
  const [annas, own] = [
    await enter(),
    await enter(writeFile({ messageId: "B", payments: [{ uetr: uetrAt(2) }] }), asPrincipal("clerk")),
  ];
  expect((await act("clerk", "reject", annas)).status).toBe(403);
  expect(await act("clerk", "reject", own)).toMatchObject({ entry: { by: "clerk" }, outcome: "review-rejected" });
});

test("a file is approved page by page, by another person, and without the entries of other files", async () => {
  await demand({ approveEntries: true });
  await enter(writeFile({ messageId: "OTHER", payments: [{ uetr: uetrAt(99) }] }));
  await enter(writeFile({ payments: Array(5).fill({}) }));
  const { height } = (await listed("ben", "/approvals")).at(-1);
  const path = "/approvals/files/FILE-1/approve";
  expect((await call("ben", "POST", path)).status).toBe(400);
  // To an approver who looked a block earlier, this is a file that was slipped in under a MsgId that they know.
  const unseen = await call("ben", "POST", `${path}?up-to-block=${height - 1}`);
  expect([unseen.results, paid()]).toMatchObject([Array(5).fill({ status: 409 }), 0]);
  async function approveAs(name: string): Promise<readonly number[]> {
    const statuses: number[] = [];
    for (let after: string | undefined = ""; after !== undefined;) {
      const page = await call(name, "POST", `${path}?up-to-block=${height}&limit=2&after=${after}`);
      statuses.push(...page.results.map(({ status }: { status: number }) => status));
      after = page.next;
    }
    return statuses;
  }
  expect([await approveAs("anna"), paid()]).toEqual([Array(5).fill(403), 0]);
  expect((await it.gateway.metrics.gateway_access_refusals_total.get()).values.some(({ value }) => value > 0)).toBe(
    true,
  );
  expect([await approveAs("ben"), paid()]).toEqual([Array(5).fill(200), 500_00]);
  await catchUp(other.gateway, it.swarm);
  expect(await listed("ben", "/approvals")).toMatchObject([{ messageId: "OTHER" }]);
});
