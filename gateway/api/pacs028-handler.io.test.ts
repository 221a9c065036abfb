/** Status requests by any reference. */
import { expect, test, vi } from "vitest";
import { unfunded } from "../../testkit/virtual-time/stepped-swarm.ts";
import { harness, statusesIn, until } from "../testing/harness.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness();

const by = (name: string, value: string) => `<Orgnl${name}>${value}</Orgnl${name}>`;
const inFile = (id: string) => by("GrpInf", by("MsgId", id) + by("MsgNmId", "pacs.008.001.08"));
const ofAgent = (bic: string) => by("TxRef", `<DbtrAgt><FinInstnId><BICFI>${bic}</BICFI></FinInstnId></DbtrAgt>`);

function send(references: string, bic = "QSWADEFFXXX"): Promise<Response> {
  const request = `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.028.001.03"><FIToFIPmtStsReq><GrpHdr><MsgId>ASK</MsgId><CreDtTm>2026-11-23T09:00:00Z</CreDtTm></GrpHdr><TxInf>${references}</TxInf></FIToFIPmtStsReq></Document>`;
  return it.post(request, { "x-institution": bic });
}

const ask = async (references: string, bic?: string) => statusesIn(await send(references, bic));

test("a payment is found by any of its references, at any gateway", async () => {
  await it.post(
    writeFile({ payments: [{ endToEndId: "E-1" }, { endToEndId: "RENT", ...unfunded }, { endToEndId: "RENT" }] }),
  );
  const copy = { uetr: uetrAt(9), transactionId: "TX-1", endToEndId: "E-9" };
  await it.post(writeFile({ messageId: "COPY", payments: [copy] }));
  for (const isNew of [false, true]) {
    if (isNew) await it.restart();
    for (const [references, expected] of [
      [by("TxId", "TX-1"), "ACSC"],
      [by("EndToEndId", "E-1") + by("TxId", "TX-1"), "ACSC"],
      [inFile("NONREF") + by("EndToEndId", "E-1"), "ACSC"],
      [by("EndToEndId", "NOTPROVIDED") + by("TxId", "TX-3"), "ACSC"],
      [inFile("FILE-1") + by("InstrId", "I-2"), "AM04"],
      [by("EndToEndId", "E-9") + by("TxId", "TX-1"), "DU03"],
      [by("EndToEndId", "NEVER SENT") + by("TxId", "TX-1"), "DU03"],
      [by("TxId", "TX-1") + by("UETR", uetrAt(8)), "DU03"],
      [by("UETR", uetrAt(8)), "NOTFOUND"],
      [by("EndToEndId", "RENT"), "NOTSUPPORTED"],
    ] as const)
      expect(await ask(references), references).toBe(expected);
  }
});

test("a gateway that never saw a payment finds it by its file or its id, and never denies it", async () => {
  await it.submit(writeFile({ payments: [{ endToEndId: "E-1" }, { debtorAgent: "KLNBDE33XXX" }] }));
  await it.restart();
  it.swarm.scriptAll({ report: () => undefined });
  await it.swarm.settle();
  const waits = vi.spyOn(it.gateway.recent, "waitFor");
  const answer = ask(inFile("FILE-1") + by("EndToEndId", "E-1"));
  await until(() => waits.mock.calls.length > 0);
  it.swarm.scripts.clear();
  it.swarm.disconnect();
  expect(await answer).toBe("ACSC");
  await it.swarm.prune();
  await it.restart();
  expect(await ask(by("TxId", "TX-1"))).toBe("ACSC");
  const indirect = by("TxId", "TX-2") + ofAgent("KLNBDE33");
  for (const bic of ["QSWADEFFXXX", "QSWDSESSXXX"]) expect(await ask(indirect, bic)).toBe("ACSC");
  expect(await ask(indirect, "QSWCSGSGXXX")).toBe("NOLONGERKNOWN");
  for (const references of [by("TxId", "TX-2"), by("EndToEndId", "E-1")])
    expect(await ask(references)).toBe("NOLONGERKNOWN");
  await it.swarm.forget();
  expect(await ask(by("UETR", uetrAt(1)))).toBe("NOLONGERKNOWN");
});

test("a refused payment is reported with its reason, after a restart too, until its corrected file settles", async () => {
  const unroutable = { creditorAgent: "FARBMXMMXXX" };
  for (const _ of ["first", "again"]) await it.post(writeFile({ payments: [unroutable] }));
  await it.post(writeFile({ messageId: "PART", payments: [{ uetr: uetrAt(7) }, unroutable] }));
  await it.post(writeFile({ messageId: "HEADER", numberOfTransactions: "2", payments: [{ uetr: uetrAt(8) }] }));
  const withoutIds = { uetr: undefined, transactionId: undefined, endToEndId: "E-9" };
  await it.post(writeFile({ messageId: "NO-IDS", payments: [withoutIds] }));
  await it.restart();
  const first = [inFile("FILE-1") + by("TxId", "TX-1"), inFile("FILE-1"), by("TxId", "TX-1"), by("UETR", uetrAt(1))];
  for (const references of [...first, by("UETR", uetrAt(2))]) expect(await ask(references), references).toBe("CNOR");
  expect([await ask(inFile("HEADER")), await ask(by("EndToEndId", "E-9"))]).toEqual(["AM18", "CH21"]);
  expect(await ask(by("UETR", uetrAt(1)), "QSWDSESSXXX")).toBe("NOTFOUND");
  await it.post(writeFile({ messageId: "CORRECTED" }));
  expect(await Promise.all(first.map((references) => ask(references)))).toEqual(["ACSC", "CNOR", "ACSC", "ACSC"]);
});

test("a rejected copy of a payment does not hide the attempt that settled", async () => {
  await it.post(writeFile());
  await it.restart();
  const copy = { uetr: uetrAt(9), transactionId: "TX-1", date: "2026-01-02" };
  expect(await statusesIn(await it.post(writeFile({ messageId: "COPY", payments: [copy] })))).toBe("DU03");
  expect(await ask(by("TxId", "TX-1"))).toBe("ACSC");
  expect(await ask(inFile("COPY") + by("TxId", "TX-1"))).toBe("DU03");
});

test("a copy that was refused for its message id does not make a settled payment look unpaid", async () => {
  await it.post(writeFile());
  await it.restart();
  const copy = writeFile({ payments: [{ uetr: uetrAt(9), transactionId: "TX-1" }] });
  expect(await statusesIn(await it.post(copy))).toBe("DU01");
  expect(await ask(by("UETR", uetrAt(9)))).toBe("NOTFOUND");
  expect(await ask(by("TxId", "TX-1") + by("UETR", uetrAt(9)))).toBe("DU03");
  await it.swarm.forget();
  expect(await ask(by("UETR", uetrAt(9)))).toBe("NOLONGERKNOWN");
});

test("a received payment does not answer for the one that passes it on under the same UETR", async () => {
  const [bank, uetr] = ["QSWDSESSXXX", by("UETR", uetrAt(1))];
  await it.post(writeFile());
  const [, delivery = ""] = /<MsgId>(\w+)/.exec((await it.feedOf(bank))[0]?.xml ?? "") ?? [];
  for (const references of [uetr, by("TxId", "TX-1") + ofAgent("QSWADEFFXXX")]) {
    expect(await ask(inFile("ONWARD") + references, bank)).toBe("NOTSUPPORTED");
    expect(await ask(inFile(delivery) + references, bank)).toBe("ACSC");
  }
  expect(await (await send(uetr, bank)).text()).toContain("received this payment from QSWADEFFXXX");
  const unroutable = { creditorAgent: "FARBMXMMXXX" };
  const onward = { messageId: "ONWARD", instructingAgent: bank, payments: [unroutable, unroutable] };
  await it.post(writeFile(onward), { "x-institution": bank });
  expect(await ask(uetr, bank)).toBe("CNOR");
});

test("without the block, a report confirms only the reference that the ledger has", async () => {
  await it.post(writeFile());
  await it.swarm.prune();
  await it.restart();
  for (const id of [by("TxId", "TX-1"), by("UETR", uetrAt(1))])
    expect(await (await send(by("EndToEndId", "NEVER SENT") + id)).text()).toContain(`<TxInfAndSts>${id}<TxSts>ACSC`);
});
