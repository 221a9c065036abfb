/** Who may send a payment, who is paid, and which agents the delivery names. */
import { expect, test } from "vitest";
import { parseCreditTransfer } from "./iso20022/reader/parser.ts";
import { BANKS } from "./testing/directory-fixture.ts";
import { harness } from "./testing/harness.ts";
import { writeFile, writeHeader } from "./testing/pacs008-fixtures.ts";

const it = harness();
const [frankfurt, newYork, singapore, stockholm] = BANKS;
/** A bank behind Frankfurt, and two that the directory does not know. */
const [small, tokyo, mexico] = ["KLNBDE33XXX", "FARAJPJTXXX", "FARBMXMMXXX"];

/** Writes an agent by its BIC, its `SYSTEM/number` or its name; nothing for "". */
function agent(element: string, name: string): string {
  const [system, number] = name.split("/");
  const member = `<ClrSysMmbId>${system && `<ClrSysId><Cd>${system}</Cd></ClrSysId>`}<MmbId>${number}</MmbId></ClrSysMmbId>`;
  const id = number ? member : name.includes(" ") ? `<Nm>${name}</Nm>` : `<BICFI>${name}</BICFI>`;
  return name && `<${element}><FinInstnId>${id}</FinInstnId></${element}>`;
}

type Agents = readonly [debtor: string, instructing: string, instructed: string, creditor: string];

function fileOf(...payments: readonly Agents[]): string {
  const xml = writeFile({
    payments: payments.map(([debtorAgent, instructing, instructed, creditorAgent]) => ({
      debtorAgent,
      creditorAgent,
      before: agent("InstgAgt", instructing) + agent("InstdAgt", instructed),
    })),
  });
  return xml.replace(agent("InstgAgt", frankfurt), "").replace(/<BICFI>(\w+ \w+)<\/BICFI>/g, "<Nm>$1</Nm>");
}

/** Sends a file as Frankfurt. Returns the refusal, or receiver, instructing and instructed agent of each delivery. */
async function send(xml: string): Promise<unknown> {
  const refusal = /<Cd>(\w+)<\/Cd><\/Rsn><AddtlInf>\w+(?:\[1\])?\/(\w+)/.exec(await (await it.post(xml)).text());
  if (refusal !== null) return refusal.slice(1).join(" ");
  await it.settle();
  const delivered: unknown[] = [];
  for (const bic of BANKS)
    for (const entry of await it.feedOf(bic)) {
      const parsed = parseCreditTransfer(Buffer.from(entry.xml));
      if (parsed.kind !== "parsed") throw new Error(entry.xml);
      for (const { findings, instructingAgent, instructedAgent } of parsed.transfer.transactions) {
        expect([...parsed.transfer.findings, ...findings]).toEqual([]);
        delivered.push([bic, instructingAgent, instructedAgent]);
      }
    }
  return delivered;
}

const toStockholm = [[stockholm, frankfurt, stockholm]];

test.each<[string, Agents, unknown]>([
  ["from and to abroad", [tokyo, frankfurt, stockholm, mexico], toStockholm],
  ["between banks without a BIC", ["Hill Bank", frankfurt, stockholm, "Lake Bank"], toStockholm],
  ["between participants that use correspondents", [newYork, frankfurt, stockholm, singapore], toStockholm],
  ["from abroad, without instructing agents", [tokyo, "", "", stockholm], toStockholm],
  ["that instructs a clearing house", [frankfurt, frankfurt, "CLRHFRPPXXX", stockholm], toStockholm],
  ["between indirect participants", [tokyo, small, "INFSC/QSWC01", mexico], [[singapore, small, "INFSC/QSWC01"]]],
  ["within one account", [tokyo, frankfurt, small, mexico], [[frankfurt, frankfurt, small]]],
  ["that another participant instructs", [frankfurt, newYork, stockholm, stockholm], "AGNT InstgAgt"],
  ["that a stranger instructs", [frankfurt, tokyo, stockholm, stockholm], "AGNT InstgAgt"],
  ["of another participant", [newYork, "", "", stockholm], "AGNT DbtrAgt"],
  ["to no participant", [frankfurt, frankfurt, tokyo, mexico], "CNOR CdtrAgt"],
  ["that a sponsor forwards unchanged", [small, small, frankfurt, stockholm], "AGNT InstdAgt"],
])("a payment %s", async (_, agents, expected) => {
  expect(await send(fileOf(agents))).toEqual(expected);
});

test("the group's instructed agent applies to payments without their own, and each is delivered with its agents", async () => {
  const file = fileOf([tokyo, "", "", newYork], [tokyo, small, "QSWDSESS777", mexico]);
  expect(await send(file.replace("</GrpHdr>", `${agent("InstdAgt", stockholm)}</GrpHdr>`))).toEqual([
    ...toStockholm,
    [stockholm, small, "QSWDSESS777"],
  ]);
});

test("a file with another instructed agent is no retry", async () => {
  await send(fileOf([tokyo, frankfurt, stockholm, mexico]));
  expect(await send(fileOf([tokyo, frankfurt, newYork, mexico]))).toBe("DU01 MsgId");
});

test.each([
  ["the sender's short BIC", agent("FIId", "QSWADEFF"), "02", toStockholm],
  ["a bank behind the sender", agent("FIId", small), "01", toStockholm],
  ["the sender's bare routing number", agent("FIId", "/011000015"), "02", toStockholm],
  ["another's bare routing number", agent("FIId", "/091000019"), "02", "AGNT Fr"],
  ["another's routing number", agent("FIId", "USABA/091000019"), "03", "AGNT Fr"],
  ["a stranger", agent("FIId", tokyo), "04", "AGNT Fr"],
  ["another organisation", `<OrgId><Id><OrgId><AnyBIC>${newYork}</AnyBIC></OrgId></Id></OrgId>`, "02", "AGNT Fr"],
  ["another participant, in an unknown version", agent("FIId", newYork), "99", "AGNT Fr"],
])("a header from %s", async (_, from, version, expected) => {
  const header = writeHeader().replace(agent("FIId", frankfurt), from).replace("001.001.02", `001.001.${version}`);
  expect(await send(`<Envelope>${header}${writeFile({ head: "" })}</Envelope>`)).toEqual(expected);
});

test("a status request is answered only to the sender in its header", async () => {
  await send(writeFile());
  const request = `<Envelope>${writeHeader("pacs.028.001.03")}<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.028.001.03">
<FIToFIPmtStsReq><GrpHdr><MsgId>Q</MsgId><CreDtTm>2026-11-23T09:00:00Z</CreDtTm></GrpHdr><TxInf><OrgnlTxId>TX-1</OrgnlTxId></TxInf></FIToFIPmtStsReq></Document></Envelope>`;
  expect(await (await it.post(request)).text()).toContain(">ACSC<");
  expect(await (await it.post(request.replace(frankfurt, newYork))).text()).toContain(">AGNT<");
});
