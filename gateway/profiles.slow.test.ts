/** Banks with profiles, and schemes' releases from the configuration, through a whole gateway. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { BANKS } from "./testing/directory-fixture.ts";
import { asSender, harness, statusesIn } from "./testing/harness.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const it = harness({ startsGateway: false });
const [payer, bystander, , payee] = BANKS;
const asXml = { ...asSender, accept: "application/xml" };

const startWith = (profile: string | undefined, more = {}) =>
  it.start({ institutions: BANKS.map((bic) => ({ bic, keyFile: join(it.folder, bic), profile })), ...more });

test.each([
  ["feed", payee, [1, 3, 4]],
  ["reports", payer, [1, 2, 3, 4]],
] as const)("under a profile with a header, each entry of `%s` is one document", async (feed, bic, payments) => {
  await startWith("T2");
  expect((await it.post(writeFile({ payments: [{}, { creditorAgent: bystander }, {}, {}] }))).status).toBe(200);
  await it.settle();
  const entries = await it.feedOf(bic, "", feed);
  expect(entries.map(({ uetrs }) => uetrs)).toEqual(payments.map((at) => [uetrAt(at)]));
  for (const { xml, uetrs } of entries) {
    expect(xml.match(/<(Batch|Document)\b/g)).toEqual(["<Document"]);
    expect(xml).toContain(`UETR>${uetrs[0]}<`);
  }
  expect(new Set(entries.map(({ xml }) => /<BizMsgIdr>(\w+)/.exec(xml)![1])).size).toBe(payments.length);
  // A reader that continues in the middle of the file gets the same documents, also from another gateway.
  await it.stop();
  await startWith("T2");
  expect(await it.feedOf(bic, `?from=${entries[0]!.cursor}`, feed)).toEqual(entries.slice(1));
});

test("under a profile with a header, each payment of a withdrawn file has a report of its own", async () => {
  await startWith("T2");
  await it.withdraw(writeFile({ payments: [{}, {}, {}] }));
  await it.withdraw(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(4) }, { uetr: uetrAt(5) }] }));
  const entries = await it.feedOf(payer, "", "reports");
  expect(entries.map(({ uetrs }) => uetrs.join()).sort()).toEqual([1, 2, 3, 4, 5].map(uetrAt));
  expect(new Set(entries.map(({ xml }) => /<BizMsgIdr>(\w+)/.exec(xml)![1])).size).toBe(5);
  for (const [at, { xml, uetrs, cursor }] of entries.entries()) {
    expect(xml.match(/<(Batch|Document)\b/g)).toEqual(["<Document"]);
    expect(xml).toContain(`${uetrs[0]}</OrgnlUETR><TxSts>RJCT<`);
    expect(await it.feedOf(payer, `?from=${cursor}`, "reports")).toEqual(entries.slice(at + 1));
  }
});

test("under the profile SCTInst, a payment without cover gets AM23, and in JSON still AM04", async () => {
  await startWith("SCTInst");
  await it.submit(writeFile());
  await it.settleUnfunded();
  expect(await statusesIn(await it.get("/messages/FILE-1", payer, asXml))).toBe("AM23");
  expect((await it.reportsOf(payer)).at(-1)?.xml).toContain("<Cd>AM23</Cd>");
  expect((await it.statusOf()).payments[0]?.reason?.code).toBe("AM04");
});

test("a release in the configuration changes what the gateway accepts", async () => {
  const release = { scheme: "SCT", release: "next", source: "a test", rules: { chargeBearer: "DEBT" } };
  await startWith(undefined, { schemeReleases: { payments: [release] } });
  const sepa = writeFile().replace("</PmtId>", "$&<PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl></PmtTpInf>");
  const check = async (code: string) => statusesIn(await it.post(sepa.replace("SHAR", code), asXml, "?dry-run=true"));
  expect([await check("DEBT"), await check("SLEV")]).toEqual(["ACTC", "CH16"]);
});
