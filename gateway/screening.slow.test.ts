import { createServer, type ServerResponse } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import * as fc from "fast-check";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { listenLocally } from "../lib/testing/free-port.ts";
import { parseMessage, readRecord } from "../protocol/codec/payment-message.ts";
import { unwrap } from "../protocol/codec/testing/unwrap.ts";
import { failLookups } from "../testkit/virtual-time/lying-proxy.ts";
import { MAX_ANSWER_BYTES, TIMED_OUT } from "./screening/connection.ts";
import { type ScreeningRequest, screeningRequest } from "./screening/schema.ts";
import { watchScreening } from "./screening/watch.ts";
import { BANKS } from "./testing/directory-fixture.ts";
import { writeReturn } from "./testing/follow-up-documents.ts";
import { asSender, harness, statusesIn, until } from "./testing/harness.ts";
import { writeInstant } from "./testing/instant-fixtures.ts";
import { type TestPayment, uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";
import { SAMPLE_UETR, sample } from "./testing/sample-documents.ts";

const it = harness({ startsGateway: false });
const bic = "QSWADEFFXXX";
type Answer = { listVersion: unknown; results: { id: string; verdict: unknown }[] };
/** Gets the answer that clears everything. */
type Behaviour = (response: ServerResponse, clear: Answer) => unknown;
const changing =
  (change: (clear: Answer) => unknown): Behaviour =>
  (response, clear) =>
    response.end(JSON.stringify(change(clear)));
const answering = (...verdicts: unknown[]) =>
  changing((clear) => ({
    ...clear,
    results: clear.results.map(({ id }, at) => ({ id, verdict: at in verdicts ? verdicts[at] : "clear" })),
  }));
const failing: Behaviour = (response) => response.destroy();

let behave: Behaviour;
let requests: ScreeningRequest[] = [];
const service = createServer(async (request, response) => {
  const body = screeningRequest.parse(await json(request));
  if (body.purpose === "submission") requests.push(body);
  behave(response, { listVersion: "v1", results: body.subjects.map(({ id }) => ({ id, verdict: "clear" })) });
});
const port = await listenLocally(service);
afterAll(() => service.close().closeAllConnections());

async function start(behaviour: Behaviour, hook = {}) {
  [behave, requests] = [behaviour, []];
  const screening = {
    url: `http://127.0.0.1:${port}/`,
    deadlineMs: 30_000,
    ...hook,
  };
  await it.restart({
    institutions: BANKS.map((each) => ({ bic: each, keyFile: join(it.folder, each), screening })),
  });
}

const three = writeFile({ payments: [{}, {}, {}] });
const send = async (...args: Parameters<typeof it.post>) => {
  const response = await it.post(...args);
  return (await statusesIn(response)) || response.status;
};
/** For each record that a validator has got: `refused`, or whether it waits for the desk. */
const submitted = () =>
  [...new Map(it.swarm.submissions.map(({ message }) => [message.join(), message])).values()].flatMap((message) => {
    const { header, records } = unwrap(parseMessage(message));
    return Array.from({ length: header.count }, (_, at) => readRecord(records, at)).map(
      ({ refused, review = false }) => (refused ? "refused" : review),
    );
  });

const faults = fc.oneof(
  fc.integer({ min: 201, max: 599 }).map(
    (status): Behaviour =>
      (response, clear) =>
        response.writeHead(status, { location: "/" }).end(JSON.stringify(clear)),
  ),
  fc.integer({ min: 1, max: 200 }).map(
    (cut): Behaviour =>
      (response, clear) =>
        response.end(JSON.stringify(clear).slice(0, -cut)),
  ),
  fc.jsonValue().map((value) => changing(() => value)),
  fc
    .oneof(fc.constantFrom("CLEAR", "clear ", undefined, true, ["clear"], "outage"), fc.jsonValue())
    .map((verdict) => answering("clear", verdict)),
);
const knownFaults: Behaviour[] = [
  failing,
  changing(({ results }) => ({ results })),
  changing((clear) => ({ ...clear, listVersion: "Erika Mustermann" })),
  changing((clear) => ({ ...clear, padding: "x".repeat(MAX_ANSWER_BYTES) })),
  ...[[], [0], [1, 0], [0, 0], [0, 1, 1]].map((order) =>
    changing((clear) => ({ ...clear, results: order.map((at) => clear.results[at]) })),
  ),
  (response, clear) => response.write(JSON.stringify(clear), () => response.destroy()),
];

test.each(["Refuse", "Hold"])("no outage or malformed answer clears a payment, with %s", async (onOutage) => {
  await start(answering(), { onOutage });
  let serial = 0;
  const pay = () =>
    send(writeFile({ messageId: `M${serial}`, payments: [{ uetr: uetrAt(++serial) }, { uetr: uetrAt(++serial) }] }));
  const property = fc.property(faults, async (fault) => {
    behave = fault;
    expect(await pay()).toBe(onOutage === "Hold" ? "PDNG PDNG" : 503);
    expect(submitted()).toEqual(Array(onOutage === "Hold" ? serial : 0).fill(true));
  });
  await fc.assert(property, { numRuns: 50, examples: knownFaults.map((fault): [Behaviour] => [fault]) });
  behave = answering();
  await pay();
  expect(submitted().slice(-2)).toEqual([false, false]);
});

test("an answer that does not end by the deadline is an outage, and so is a missing Secret", async () => {
  await start((response, clear) => response.write(JSON.stringify(clear)), { deadlineMs: 50 });
  expect(await send(three)).toBe(503);
  await start(answering(), { url: "https://127.0.0.1:1/", secretFolder: join(it.folder, "missing") });
  expect([await send(three), submitted()]).toEqual([503, []]);
});

test.each([
  [["clear", "refuse", "hold"], "ACSC RR04 PDNG"],
  [["clear", "hold", "refuse"], "ACSC PDNG RR04"],
  [["clear", "clear", "clear"], "ACSC ACSC ACSC"],
])("a file that got %j keeps its answer at any gateway, whatever the service says later", async (verdicts, first) => {
  await start(answering(...verdicts));
  expect(await send(three)).toBe(first);
  expect(await send(three.replace("T09:00", "T09:01"))).toBe(first);
  const signed = submitted();
  const later = [answering(), answering("refuse", "refuse", "refuse"), answering("hold", "refuse"), failing];
  await it.settle();
  for (const behaviour of later) {
    await start(behaviour);
    expect(await send(three)).toBe(first);
  }
  expect(submitted()).toEqual(signed);
});

test("an executed file keeps its verdicts, even after the hook is removed", async () => {
  await start(answering("hold", "refuse"));
  await send(three);
  await it.restart();
  expect([await send(three), submitted()]).toEqual(["PDNG RR04 ACSC", [true, "refused", false]]);
});

/** Has the gateway judge and sign a document, which no validator takes. */
async function sendInVain(...args: Parameters<typeof send>) {
  it.swarm.scriptAll({ submit: () => Promise.reject(new Error("down")) });
  expect(await send(...args)).toBe(503);
  it.swarm.scripts.clear();
  it.swarm.submissions.length = 0;
}

test("a retry with another name is not signed on the first attempt's verdict", async () => {
  await start(answering());
  await sendInVain(three);
  const renamed = three.replace("Erika Mustermann", "Zorvath Quillonek");
  behave = failing;
  expect([await send(renamed), submitted()]).toEqual([503, []]);
  behave = answering("refuse");
  expect([await send(renamed), submitted()]).toEqual(["RR04 ACSC ACSC", ["refused", false, false]]);
  expect(JSON.stringify(requests.at(-1))).toContain("Zorvath");
});

test("a payment that one gateway has refused is not paid on another's earlier verdict", async () => {
  const atomic = { ...asSender, "x-atomicity": "message" };
  await start(answering());
  await sendInVain(three, atomic);
  await start(answering("refuse"));
  expect(await send(three, atomic)).toBe("RR04 ED05 ED05");
  await start(answering());
  expect(await send(three, atomic)).toBe("RR04 ED05 ED05");
  expect((await it.swarm.settle()).messages).toEqual([]);
});

test("a file that was first sent before the hook was added is screened at its retry", async () => {
  await it.start();
  await sendInVain(three);
  await start(answering("clear", "hold"));
  expect([await send(three), submitted()]).toEqual(["ACSC PDNG ACSC", [false, true, false]]);
});

test("the service gets a party that a return names outside its transactions", async () => {
  await start(answering());
  await send(sample("first-payment"));
  await it.settle();
  const original = "<OrgnlMsgId>M</OrgnlMsgId><OrgnlMsgNmId>pacs.008.001.08</OrgnlMsgNmId>";
  const group = `<OrgnlGrpInf>${original}<RtrRsnInf><Orgtr><Nm>Zorvath</Nm></Orgtr></RtrRsnInf></OrgnlGrpInf>`;
  const xml = sample("pacs.004").replace("</GrpHdr>", `</GrpHdr>${group}`);
  expect(await send(xml, { "x-institution": "QSWDSESSXXX" })).toBe("ACSC");
  expect(JSON.stringify(requests)).toContain("Zorvath");
});

test("one document at a time waits for a silent service, until it answers again", async () => {
  await start(() => {});
  const { screening } = it.gateway.institutions.get(bic)!;
  const ask = async () => (await screening!.screen([{ kind: "institution", id: "1", bic }]))[0]?.verdict;
  const timers = vi.spyOn(globalThis, "setTimeout");
  onTestFinished(() => timers.mockRestore());
  const first = ask();
  await until(() => requests.length === 1);
  const calls = timers.mock.calls as unknown as [(reason: string) => void, number, unknown][];
  for (const [expire, , reason] of calls) if (reason === TIMED_OUT) expire(reason);
  expect(await first).toBe("outage");
  behave = answering();
  expect(await Promise.all([ask(), ask()])).toEqual(["clear", "outage"]);
  expect(await Promise.all([ask(), ask()])).toEqual(["clear", "clear"]);
});

test("what cannot wait is refused instead of held, and SCT Inst is screened only on request", async () => {
  const instant = (id: string) => writeInstant({}).replace("</MsgId>", `${id}$&`);
  await start(answering("hold"), { instant: true, onOutage: "Hold" });
  expect(await send(three, { ...asSender, "x-atomicity": "message" })).toBe("RR04 ED05 ED05");
  expect(await send(instant("A"))).toBe("RR04");
  behave = failing;
  expect(await send(instant("B"))).toBe(503);
  await start(answering("refuse"));
  expect(await send(instant("C").replace(/<SvcLvl>.*?<\/SvcLvl>/, ""))).toBe("RR04");
  expect([await send(instant("D")), requests.length]).toEqual(["ACSC", 1]);
});

test.each<[string, TestPayment]>([
  ["a bank outside Europe", { creditorAgent: "QSWBUS33XXX" }],
  ["an account in Switzerland", { creditorIban: "CH9300762011623852957" }],
  [
    "an earlier agent outside Europe",
    { before: "<PrvsInstgAgt1><FinInstnId><BICFI>QSWBUS33XXX</BICFI></FinInstnId></PrvsInstgAgt1>" },
  ],
])("naming SCT Inst does not exempt a payment with %s", async (_, payment) => {
  await start(answering("refuse"));
  expect(await send(writeInstant({ payments: [payment] }))).toBe("RR04");
});

test("recalls and their answers are screened, and cannot be held", async () => {
  await start(answering());
  await send(sample("first-payment"));
  await it.settle();
  const stockholm = { "x-institution": "QSWDSESSXXX" };
  // An answer needs an open recall.
  await it.post(sample("camt.056").replaceAll(/FIRST-RECALL|RECALL-1/g, "EARLIER"));
  await start(failing, { onOutage: "Hold" });
  expect([await send(sample("camt.056")), await send(sample("camt.029"), stockholm)]).toEqual([503, 503]);
  await start(answering("hold"));
  expect(await (await it.post(sample("camt.056"))).text()).toContain("RR04");
  expect(await (await it.post(sample("camt.029"), stockholm)).text()).toContain("RR04");
  expect(requests.flatMap(({ subjects }) => subjects)).toMatchObject([
    { kind: "notice", uetr: SAMPLE_UETR, details: expect.stringContaining("<CxlRsnInf>") },
    { kind: "notice", uetr: SAMPLE_UETR, amount: "0.00" },
  ]);
  expect([await it.feedOf(bic), (await it.feedOf("QSWDSESSXXX")).length]).toEqual([[], 2]);
});

test("a transfer between banks is screened, and a return with the UETR and the parties of its original", async () => {
  await start(answering());
  await send(writeFile({ payments: [{ debtorName: "Listed Ltd" }] }));
  await it.settle();
  await start(answering("refuse"));
  expect(await send(sample("pacs.009"))).toBe("RR04");
  const returned = writeReturn({ transactionId: "TX-1", amount: "1.00" });
  expect(await send(returned, { "x-institution": "QSWDSESSXXX" })).toBe("RR04");
  expect(requests.at(-1)?.subjects).toMatchObject([
    { uetr: uetrAt(1), originalDetails: expect.stringContaining("Listed Ltd") },
  ]);
});

test("the desk sees the original's parties of a held return, and no verdict that was made without them", async () => {
  await start(answering());
  await send(writeFile({ payments: [{ debtorName: "Listed Ltd" }] }));
  await it.settle();
  behave = answering("hold");
  await send(writeReturn({ uetr: uetrAt(1), amount: "1.00" }), { "x-institution": "QSWDSESSXXX" });
  const readHold = async () => (await (await it.get("/desk/holds", "QSWDSESSXXX")).json()).holds[0];
  expect((await readHold()).originalDetails).toContain("Listed Ltd");
  it.swarm.scriptAll(failLookups);
  expect((await readHold()).screening).toBeUndefined();
});

test("a query for a decision that is on its way into a block waits for it", async () => {
  await start(answering("hold"));
  await send(writeFile());
  await it.settle();
  const [{ pendingId }] = (await (await it.get("/desk/holds")).json()).holds;
  const before = it.swarm.submissions.length;
  it.swarm.settlesAtOnce = "none";
  const deciding = fetch(`${it.base}/desk/holds/${pendingId}/release`, { method: "POST", headers: asSender });
  await until(() => it.swarm.submissions.length > before);
  let lookups = 0;
  it.swarm.scriptAll({ findMessages: (_, next) => next().finally(() => lookups++) });
  const asking = it.get(`/desk/holds/${pendingId}/decision`);
  await until(() => lookups > 100);
  await it.settle();
  expect(await (await asking).json()).toMatchObject({ action: "release" });
  expect((await deciding).status).toBe(200);
});

test("a suspension ends a held payment, so that the desk has nothing to reject", async () => {
  await start(answering("hold"));
  await send(writeFile());
  await it.settle();
  expect(it.swarm.pending()).toHaveLength(1);
  await it.swarm.validator.govern({ kind: "suspend-institution", bic });
  for (const _ of [1, 2]) await it.settle();
  expect([(await it.statusOf()).status, it.swarm.pending()]).toEqual(["RJCT", []]);
});

test("concurrent documents share a request, and a large file is split", async () => {
  await start(answering());
  const { screening } = it.gateway.institutions.get(bic)!;
  const subjects = Array.from({ length: 1_100 }, (_, at) => ({ kind: "institution", id: String(at), bic }) as const);
  await Promise.all(subjects.slice(0, 600).map((one) => screening!.screen([one])));
  await screening!.screen(subjects);
  expect(requests.map(({ subjects }) => subjects.length)).toEqual([500, 100, 500, 500, 100]);
});

test("participants are overdue until a run succeeds, and are screened again after an hour", async () => {
  await start(failing);
  const read = async () => (await it.get("/desk/participants")).json();
  expect(await read()).toEqual({ overdue: true });
  const [stop, { screening }] = [new AbortController(), it.gateway.institutions.get(bic)!];
  onTestFinished(() => stop.abort());
  let ahead = 0;
  behave = answering();
  void watchScreening({ ...it.gateway, signal: stop.signal, now: () => Date.now() + ahead }, 5);
  await until(() => screening?.directoryRun !== undefined);
  [behave, ahead] = [answering("clear", "hold"), 3_600_000];
  await until(() => screening?.directoryRun?.hits.length === 1);
  expect(await read()).toMatchObject({ overdue: false, hits: [{ bic: BANKS[1], verdict: "hold" }] });
});

test("a netted payment is screened, and cannot be held", async () => {
  await start(answering("hold", "refuse"));
  const netted = three.replace("</SttlmMtd>", "$&<ClrSys><Prtry>NG/none</Prtry></ClrSys>");
  expect(await statusesIn(await it.post(netted))).toBe("RR04 RR04 AG01");
});
