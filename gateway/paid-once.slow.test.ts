/** A copy that the gateway can tell for one is never paid, however old. docs/reference/duplicates.md has what remains. */
import { expect, test } from "vitest";
import { ed25519Signer } from "../lib/keys/ed25519.ts";
import { findFreePort } from "../lib/testing/free-port.ts";
import { utcDayOf } from "../lib/utc-day.ts";
import { buildAgentTransaction, buildInstitutionTransaction } from "../protocol/ledger/state/governance/transaction.ts";
import { agent, entry, hpkeKey, netIn, opening, signCycle } from "../protocol/ledger/testing/netting.ts";
import { bankSeed } from "./testing/directory-fixture.ts";
import { harness, shardsOf } from "./testing/harness.ts";
import { dayMs, fresh, said, useOthers } from "./testing/other-gateways.ts";
import { type TestPayment, uetrAt, writeFile, writeHeader } from "./testing/pacs008-fixtures.ts";

const it = harness();
const { balance, startOther } = useOthers(it);
const frankfurt = "QSWADEFFXXX";
const stockholm = "QSWDSESSXXX";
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
    const before = balance();
    const response = await other.post(marked("COPY", original, time));
    expect([response.status, balance()]).toEqual([410, before]);
    expect(await response.text()).toContain("without the mark");
    expect(await said(other.post(unmarked("NEW", another, time)))).toBe("200 ACSC");
    expect(await said(other.post(marked("NEW", another, time))), "a resend gets its outcome").toBe("200 ACSC");
    expect(await said(other.post(marked("AGAIN", another, time)))).toBe("422 DU03");
  },
  20_000,
);

test("a marked copy is not paid although its original is years older than the archive", async () => {
  const { time, other } = await payAndWait(1_000, "only later");
  expect((await other.post(marked("COPY", original, time))).status).toBe(410);
}, 20_000);

test("an archive of the whole chain tells a marked copy from a new payment at any age", async () => {
  const { time, other } = await payAndWait(1_000, "always");
  expect(await said(other.post(marked("COPY", original, time)))).toBe("422 DU03");
  expect(await said(other.post(marked("NEW", another, time)))).toBe("200 ACSC");
}, 20_000);

test("a marked copy that has lost or changed its UETR is not paid, and a new payment without one is", async () => {
  const { time, other } = await payAndWait(8, "always");
  for (const uetr of [undefined, uetrAt(7)])
    expect((await other.post(marked("COPY", { ...original, uetr }, time))).status).toBe(410);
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
  for (const later of [time, time + 1_000 * dayMs]) {
    await it.swarm.pass(later);
    await it.restart({ shards: [] }, undefined, () => later);
    expect((await it.post(marked("AGAIN", original, later))).status).toBe(410);
  }
}, 30_000);

const groups = () => it.swarm.validator.services.settledSections()!.sections.netting;

/** Opens a netting group whose agent never answers. In its one cycle, this member pays the other. Frankfurt is 0. */
async function settleCycle(debtor: 0 | 1): Promise<void> {
  const { services, chain } = it.swarm.validator;
  const bics = [frankfurt, stockholm];
  const keys = bics.map((bic) => ({ key: "", sign: ed25519Signer(bankSeed(bic)).sign }));
  async function execute({ bytes }: { readonly bytes: Uint8Array }) {
    expect(await services.submitGovernance(bytes)).toMatchObject({ kind: "accepted" });
    // Only a later header makes the state a settled one.
    for (const _ of [1, 2]) await it.swarm.pass();
  }
  const members = bics.map((bic) => ({ bic, paymentLimit: 1_000, cycleLimit: 5_000 }));
  const silent = { key: agent.key, address: `https://127.0.0.1:${await findFreePort()}` };
  await it.swarm.govern({ ...opening({ members }), agent: silent } as ReturnType<typeof opening>);
  const order = { group: "retail", bic: bics[debtor]!, expiresAt: Date.now() + 60_000 };
  for (const action of [
    { kind: "prefund-netting", ...order, sequence: 0, amount: 100 },
    { kind: "register-netting-writer", ...order, sequence: 1, writer: { id: "a".repeat(32), key: hpkeKey } },
  ] as const)
    await execute(buildInstitutionTransaction(chain.chainId, action, keys[debtor]!.sign));
  const group = groups()![0]!;
  const cycle = signCycle(chain.chainId, group, netIn(group, [entry(debtor, 1 - debtor, 100)]), { keys });
  await execute(buildAgentTransaction(chain.chainId, cycle, agent.sign));
  expect(groups()![0]!.cycles).toHaveLength(1);
}

test.each([
  ["not paid if its bank has ever paid", 0, "410"],
  ["paid if its bank has only received", 1, "200 ACSC"],
] as const)(
  "a marked payment is %s in a netting group, long after that has closed",
  async (_, debtor, answer) => {
    await settleCycle(debtor);
    await it.swarm.govern({ kind: "close-netting-group", group: "retail" });
    const time = Date.now() + 40 * dayMs;
    for (const at of [Date.now() + dayMs, time, time]) await it.swarm.pass(at);
    expect(groups()).toBeUndefined();
    const other = await startOther({}, () => time);
    expect(await said(other.post(marked("COPY", original, time)))).toMatch(new RegExp(`^${answer}`));
    expect(await said(other.post(unmarked("NEW", another, time)))).toBe("200 ACSC");
    expect(await said(other.post(marked("AGAIN", another, time)))).toBe("422 DU03");
  },
  20_000,
);

/** Starts the gateway as Frankfurt's writer at this time, ms, and makes blocks until it has registered. */
async function startWriter(reconciledUntil: number, time: number): Promise<void> {
  const netting = { port: await findFreePort(), reconciledUntil: new Date(reconciledUntil).toISOString() };
  await it.swarm.pass(time);
  const institutions = [{ bic: frankfurt, keyFile: `${it.folder}/${frankfurt}` }];
  await it.restart({ netting, institutions }, undefined, () => time);
  async function isReady() {
    await it.swarm.pass(time);
    return /gateway_netting_writer_ready\{.*\} 1/.test(await it.metrics());
  }
  await expect.poll(isReady, { interval: 200, timeout: 30_000 }).toBe(true);
}

const netted = (file: string) => file.replace("</SttlmMtd>", "$&<ClrSys><Prtry>NG/retail</Prtry></ClrSys>");

test("a writer that has skipped its bank's payments neither pays nor rejects any until their window has passed", async () => {
  const created = Date.now();
  const paid = unmarked("PAID", { uetr: uetrAt(3), transactionId: "TX-C" });
  expect(await said(it.post(paid))).toBe("200 ACSC");
  await settleCycle(0);
  const [lostAt, before] = [groups()![0]!.cycles[0]!.time, balance()];
  const windowEnd = lostAt + it.gateway.directory()!.duplicateWindow;
  // The second start finds the cycle behind it, and must remember the gap.
  for (const time of [lostAt + 60_000, windowEnd - dayMs]) {
    await startWriter(lostAt, time);
    const copy = unmarked("COPY", original, time);
    for (const file of [copy, netted(copy)])
      expect([(await it.post(file)).status, (await it.withdraw(file)).status]).toEqual([410, 410]);
    expect([await said(it.post(paid)), balance()]).toEqual(["200 ACSC", before]);
  }
  await startWriter(lostAt, windowEnd);
  const old = unmarked("OLD", original, windowEnd).replace(/(?<=<CreDtTm>)[^<]+/, new Date(created).toISOString());
  expect((await it.post(old)).status).toBe(410);
  expect(await said(it.post(unmarked("NEW", another, windowEnd)))).toBe("200 ACSC");
}, 120_000);

test("a writer that has given up only what its bank received goes on paying", async () => {
  await settleCycle(1);
  const created = Date.now();
  await startWriter(created + 1_000, created + 60_000);
  expect(await said(it.post(unmarked("NEW", another, created)))).toBe("200 ACSC");
}, 60_000);
