/** Every message type and profile through real gateways and validators, with all output judged by libxml2. */
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { writeFile, writeHeader } from "../../../gateway/testing/pacs008-fixtures.ts";
import { SAMPLE_UETR, sample } from "../../../gateway/testing/sample-documents.ts";
import { expectNoFaults, scenario, step, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { frankfurt, newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import { root } from "../../../tools/image/bundle.ts";
import { fedwireSchemas, findFedwireViolations, validateWithFedwireSchema } from "../schemas/fedwire.ts";
import { validateGatewayOutput } from "../schemas/xmllint.ts";
import { type Banks, instantSample, outcomeIn, patience, startBanks } from "./document-client.ts";
import { fedwireSample, imad, ROUTING_NUMBERS } from "./fedwire-documents.ts";

const directory = useLogDirectory("messages-");
const defer = useCleanup();
const payer = "WIRAUS33XXX";
const payee = "WIRBUS33XXX";
const sepa = "SEPADEFFXXX";
const fedNow = "NOWAUS33XXX";
const target = "TGTADEFFXXX";
const COVER_UETR = "c3a1e6f0-52d7-4b19-8e44-0f9b7a2d6c15";
const day = (offset: number) => new Date(Date.now() + offset * 86_400_000).toISOString().slice(0, 10);
let banks: Banks;

beforeAll(async () => {
  banks = await startBanks(directory, [
    ...[frankfurt, newYork, stockholm].map((bic) => ({ bic })),
    { bic: payer, profile: "Fedwire", reachableParties: [`USABA/${ROUTING_NUMBERS.payer}`] },
    { bic: payee, profile: "Fedwire", reachableParties: [`USABA/${ROUTING_NUMBERS.payee}`] },
    { bic: fedNow, profile: "FedNow", reachableParties: ["USABA/071000013"] },
    { bic: sepa, profile: "SCTInst" },
    { bic: target, profile: "T2" },
  ]);
  defer(banks.close);
});

const expectFeed = (bic: string, kinds: string) =>
  expect.poll(async () => (await banks.feed(bic)).map(({ kind }) => kind).join(" "), patience).toBe(kinds);
const expectBalances = (bic: string, balances: number[]) =>
  expect.poll(() => banks.balances(bic), patience).toEqual(balances);

const ORDERS = [
  ["first-payment", frankfurt],
  ["pacs.009", frankfurt],
  ["camt.056", frankfurt],
  ["camt.029", stockholm],
  ["pacs.004", stockholm],
  ["camt.050", frankfurt],
] as const;

const eachType = step(
  "each type is executed and delivered once: sent twice, at two gateways, and under a new message id",
  async () => {
    for (const [name, bic] of ORDERS) {
      const status = ["camt.056", "camt.029"].includes(name) ? "RCVD" : "ACSC";
      for (const at of [0, 0, 1]) expect(await banks.send(bic, sample(name), at), name).toBe(status);
      expect(await banks.send(bic, sample(name).replace("FIRST-", "AGAIN-"), 1), name).toBe("DU03");
    }
    await expectFeed(stockholm, "pacs.008 camt.056");
    await expectFeed(newYork, "pacs.009");
    await expectFeed(frankfurt, "camt.029 pacs.004 camt.050");
    await expectBalances(frankfurt, [94_250_000, 5e6, 99_952_000]);
    await expectBalances(stockholm, [100_750_000, 0, 100e6]);
    // Every value of a sample arrives, apart from its own id and time.
    for (const [name] of ORDERS.slice(1)) {
      const { xml = "" } = banks.written.find((one) => one.xml.includes(`xsd:${name}`)) ?? {};
      for (const value of sample(name).match(/<(?!CreDtTm|\w*Id>FIRST-(?!PAY))[^/>]+>[^<]+/g) ?? [])
        if (name !== "camt.050" || !value.includes("BICFI")) expect(xml).toContain(value);
    }
  },
);

scenario("swarm bank check and swarm submit take each sample", async () => {
  await eachType();
  const swarm = (...args: string[]) => banks.cli(...args, "--today");
  const files = [...ORDERS.map(([name]) => name), "pacs.028", "pacs.002"].map(
    (name) => `${root}/manifests/samples/${name}.xml`,
  );
  for (const where of [["--offline"], []])
    expect(await swarm("bank", "check", ...files, ...where)).toMatchObject({ code: 0 });
  const change = `${root}/manifests/samples/camt.007.xml`;
  expect(await swarm("bank", "check", change, "--offline")).toMatchObject({ code: 0 });
  expect((await swarm("submit", change)).stdout, "its payment has settled").toContain("AG09");
  for (const file of files.slice(1, -1))
    expect(await swarm("submit", file), file).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(/camt\.0(56|29)/.test(file) ? "RCVD" : "ACSC"),
    });
});

const covered = step(
  "a cover settles beside the customer transfer with its UETR, and each has its own status",
  async () => {
    await eachType();
    expect(await banks.call(frankfurt, `/payments/${COVER_UETR}`, 1)).toMatch(/pacs\.009.*ACSC/);
    expect(await banks.send(frankfurt, sample("pacs.009", { [COVER_UETR]: SAMPLE_UETR, FIRST: "SECOND" }))).toBe(
      "ACSC",
    );
    expect(await banks.call(frankfurt, `/payments/${SAMPLE_UETR}`)).toMatch(/pacs\.008.*ACSC/);
  },
);

const returning = (id: string, amount: string, more = {}) =>
  sample("pacs.004", { "FIRST-RETURN": id, "RETURN-1": id, "250000.00": amount, ...more });

const returned = step("a return is refused above its original, and without one", async () => {
  await eachType();
  expect(await banks.send(stockholm, returning("ABOVE", "1000000.01"))).toBe("AM09");
  expect(await banks.send(stockholm, returning("DOLLARS", "1.00", { EUR: "USD" }))).toBe("AM09");
  const ofCover = { [stockholm]: newYork, [SAMPLE_UETR]: COVER_UETR, "pacs.008": "pacs.009", EUR: "USD" };
  expect(await banks.send(newYork, returning("MIXED", "1.00", ofCover))).toBe("AG09");
  const quoted = { ...ofCover, "EndToEndId>FIRST-PAYMENT": "EndToEndId>COVER-1" };
  expect(await banks.send(newYork, returning("COVER", "48000.01", quoted))).toBe("AM09");
  const twice = returning("TWO", "600000.00", { ">1<": ">2<" }).replace(
    /<TxInf>.*<\/TxInf>/,
    (one) => one + one.replace("TWO", "2"),
  );
  for (const xml of [twice, `${twice}\n`])
    expect(await banks.post(stockholm, xml)).toMatch(/PART.*ACSC<\/TxSts>.*AM09/);
  expect(await banks.send(stockholm, returning("OLD", "7.00", { [SAMPLE_UETR]: randomUUID() }))).toBe("AG09");
  await expectBalances(stockholm, [100_150_000, 0, 100e6]);
});

scenario("pacs.028 reports on returns and recalls, which never answer for their original", async () => {
  await returned();
  const ask = (bic: string, id: string, name: string, references: string, at: number) =>
    banks.post(
      bic,
      sample("pacs.028", { [stockholm]: bic, "FIRST-RETURN": id, "pacs.004.001.10": name }).replace(
        /<OrgnlUETR>.*UETR>/,
        references,
      ),
      at,
    );
  const uetr = `<OrgnlUETR>${SAMPLE_UETR}</OrgnlUETR>`;
  const likeNoPayment = { "FIRST-RECALL": "NOTHING", "RECALL-1": "T-NOTHING" };
  expect(await banks.send(frankfurt, sample("camt.056", likeNoPayment))).toBe("RCVD");
  expect(outcomeIn(await ask(stockholm, "ABOVE", "pacs.004.001.10", uetr, 0))).toBe("AM09");
  for (const at of [0, 1]) {
    expect(await ask(stockholm, "FIRST-RETURN", "pacs.004.001.10", uetr, at)).toMatch(
      new RegExp(`RETURN-1.*${SAMPLE_UETR}.*ACSC`),
    );
    expect(outcomeIn(await ask(stockholm, "NONREF", "pacs.004", "<OrgnlTxId>RETURN-1</OrgnlTxId>", at))).toBe("ACSC");
    expect(outcomeIn(await ask(stockholm, "NEVER", "pacs.004.001.10", uetr, at))).toBe("NOTFOUND");
    expect(await ask(frankfurt, "FIRST-RECALL", "camt.056.001.08", uetr, at)).toContain("delivered to the assignee");
    expect(await ask(frankfurt, "NONREF", "camt.056", "<OrgnlInstrId>RECALL-1</OrgnlInstrId>", at)).toContain(
      "delivered to",
    );
    expect(outcomeIn(await ask(frankfurt, "NONREF", "pacs.008", "<OrgnlTxId>T-NOTHING</OrgnlTxId>", at))).toBe(
      "NOLONGERKNOWN",
    );
  }
});

scenario("a payment dated ahead waits, and one for today is reported with the day that booked it", async () => {
  const dated = (messageId: string, date: string) => writeFile({ messageId, payments: [{ uetr: randomUUID(), date }] });
  const before = day(0);
  expect(await banks.send(frankfurt, dated("DATED", before))).toBe("ACSC");
  for (const at of [0, 1])
    await expect
      .poll(() => banks.call(frankfurt, "/messages/DATED", at), patience)
      .toMatch(new RegExp(`<FctvIntrBkSttlmDt><Dt>(${before}|${day(0)})<`));
  // Two days stay ahead even if midnight passes now.
  expect(outcomeIn(await banks.post(frankfurt, dated("AHEAD", day(2))))).toBe("PDNG");
});

scenario("a payment waits for its FrTm", async () => {
  const from = new Date(Date.now() + 4_000);
  const [date, time] = from.toISOString().split("T");
  const xml = writeFile({ messageId: "LATER", payments: [{ uetr: randomUUID(), date }] });
  expect(await banks.send(frankfurt, xml.replace("<ChrgBr>", `<SttlmTmReq><FrTm>${time}</FrTm></SttlmTmReq>$&`))).toBe(
    "ACSC",
  );
  expect(Date.now()).toBeGreaterThanOrEqual(from.getTime());
});

scenario("swarm submit reports a scheduled payment, and cancels it with a recall", async () => {
  const own = { FIRST: "NEXT-WEEK", [SAMPLE_UETR]: randomUUID() };
  function submit(xml: string) {
    writeFileSync(join(directory, "submitted.xml"), xml);
    return banks.cli("submit", "submitted.xml", "--timeout", "10");
  }
  const scheduled = await submit(sample("first-payment", { ...own, "Dt>2026-11-23": `Dt>${day(7)}` }));
  expect(scheduled).toMatchObject({ code: 5, stdout: expect.stringContaining("PDNG") });
  expect(await submit(sample("camt.056", { ...own, "RECALL-1": "RECALL-2" }))).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("CNCL"),
  });
});

const profiles = step("banks with the profiles SCT Inst, FedNow and T2 get their scheme's forms", async () => {
  for (const [bic, settled, second, shape] of [
    [sepa, "ACCP", "AM05", /^<\?xml.*\n<Document/],
    [fedNow, "ACSC", "ACSC", /head\.001\.001\.02.*<To>.*071000013.*<MsgId>\d{8}021150706.*<Cd>FDN</],
    [target, "ACSC", "ACSC", /head\.001\.001\.04.*<BizMsgIdr>D.*<MsgId>NONREF<.*<Cd>TGT</],
  ] as const) {
    const own = { [stockholm]: bic, [SAMPLE_UETR]: randomUUID(), FIRST: bic };
    expect(await banks.send(frankfurt, sample("first-payment", own))).toBe("ACSC");
    expect(await banks.send(frankfurt, sample("camt.056", own).replace("RECALL-1", bic))).toBe("RCVD");
    expect(await banks.send(bic, returning("ONE", "1.00", own))).toBe(settled);
    expect(await banks.send(bic, returning("TWO", "1.00", own), 1)).toBe(second);
    const liquidity = sample("camt.050", { "FIRST-LIQUIDITY": "NONREF" });
    expect(
      await banks.send(bic, `<E>${writeHeader("camt.050.001.05")}${liquidity}</E>`.replaceAll(frankfurt, bic)),
    ).toBe("ACSC");
    expect(await banks.send(bic, "<")).toBe("FF01");
    await expectFeed(bic, "pacs.008 camt.056 camt.050");
    expect((await banks.feed(bic))[0]?.xml).toMatch(shape);
  }
});

scenario("a decision that is sent twice settles once, and its payment is a known original", async () => {
  for (const [bic, settled, excess] of [
    [sepa, "ACCP", "AM02"],
    [fedNow, "ACSC", "AM09"],
  ] as const) {
    const own = { [stockholm]: bic, [SAMPLE_UETR]: randomUUID(), FIRST: `NOW-${bic}` };
    const [before = 0, ...others] = await banks.balances(bic);
    const outcome = banks.send(frankfurt, instantSample(own));
    await expect.poll(() => banks.feed(bic, "requests"), patience).toHaveLength(1);
    const REQUEST = /<MsgId>(\w+)/.exec((await banks.feed(bic, "requests"))[0]!.xml)![1]!;
    for (const at of [1, 0])
      expect(await banks.send(bic, sample("pacs.002", { [stockholm]: bic, REQUEST, RJCT: "ACCP" }), at)).toBe(settled);
    expect(await outcome).toBe("ACSC");
    await expectBalances(bic, [before + 1e6, ...others]);
    expect(await banks.send(bic, returning("HELD", "1000000.01", own))).toBe(excess);
  }
});

const unposted = step("the status that follows ACWP is delivered to the debtor's bank", async () => {
  await covered();
  const outcome = banks.send(
    newYork,
    instantSample({ [frankfurt]: newYork, [SAMPLE_UETR]: randomUUID(), FIRST: "UNPOSTED" }),
  );
  await expect.poll(() => banks.feed(stockholm, "requests"), patience).toHaveLength(1);
  const REQUEST = /<MsgId>(\w+)/.exec((await banks.feed(stockholm, "requests"))[0]!.xml)![1]!;
  for (const RJCT of ["ACWP", "BLCK"]) await banks.post(stockholm, sample("pacs.002", { REQUEST, RJCT }));
  expect(await outcome).toBe("ACWP");
  await expectFeed(newYork, "pacs.009 pacs.009 pacs.002");
});

const fedwire = step("two banks with the Fedwire profile exchange each of its messages", async () => {
  for (const [at, [name, sender]] of ORDERS.slice(0, -1).entries())
    expect(await banks.send(sender === frankfurt ? payer : payee, fedwireSample(name, at)), name).toBe(
      name.startsWith("camt") ? "TS01" : "ACSC",
    );
  const fresh = () => ({ [SAMPLE_UETR]: randomUUID() });
  expect(
    await banks.send(payer, fedwireSample("first-payment", 10, { ...fresh(), "1000000.00": "999000000.00" })),
  ).toBe("AM04");
  expect(await banks.send(payer, fedwireSample("first-payment", 11, { ...fresh(), ">1<": ">2<" }))).toBe("AM18");
  expect(await banks.send(payer, fedwireSample("camt.056", 12, fresh()))).toBe("NOOR");
  const two = fedwireSample("first-payment", 13, { ">1<": ">2<" }).replace(/<CdtTrfTxInf>.*<\/CdtTrfTxInf>/, "$&$&");
  expect(
    await banks.send(
      payer,
      two.replaceAll(SAMPLE_UETR, () => randomUUID()),
    ),
  ).toBe("ACSC");
  expect(await banks.post(payee, fedwireSample("pacs.004", 14, { ...fresh(), "RETURN-1": "2" }))).toContain("AG09");
  expect(await banks.call(payee, `/payments/${SAMPLE_UETR}`)).toContain("ACSC");

  const scheduled = fresh();
  await banks.post(payer, fedwireSample("first-payment", 15, { ...scheduled, "Dt>2026-11-23": `Dt>${day(10)}` }));
  expect(
    await banks.send(
      payer,
      fedwireSample("camt.056", 16, { ...scheduled, "MsgId>FIRST-PAYMENT": `MsgId>${imad(15)}` }),
    ),
  ).toBe("CNCL");
  await expectFeed(payee, "pacs.008 pacs.009 camt.056 pacs.008 pacs.008");
  await expectFeed(payer, "camt.029 pacs.004");
});

/** Returns the distinct headers and documents that these banks got, by the name of their message. */
function writtenTo(isWanted: (bic: string) => boolean) {
  const parts = banks.written.flatMap(
    ({ bic, xml }) => (isWanted(bic) && xml.match(/<(AppHdr|Document) .*?<\/\1>/gs)) || [],
  );
  return [...Map.groupBy(new Set(parts), (xml) => /xsd:([^"]+)/.exec(xml)![1]!)];
}

const allOutput = step(
  "both gateways write the same feeds, and all output is valid by the official schemas",
  async () => {
    for (const earlier of [eachType, profiles, unposted, fedwire]) await earlier();
    for (const bic of new Set(banks.written.map((one) => one.bic)))
      for (const name of ["feed", "reports"]) {
        const compare = async () => expect(await banks.feed(bic, name, 1)).toEqual(await banks.feed(bic, name, 0));
        await expect.poll(() => compare().then(() => true), patience).toBe(true);
      }
    return writtenTo(() => true)
      .map(([name, all]) => expectNoFaults(`${all.length} ${name}`, validateGatewayOutput(name, all)))
      .join(", ");
  },
);

const isFedwire = (bic: string) => bic === payer || bic === payee;

scenario("all output under the Fedwire profile follows Fedwire's rules", async () => {
  await allOutput();
  expect(banks.written.filter(({ bic, xml }) => isFedwire(bic) && !xml.includes("<AppHdr"))).toEqual([]);
  expect(writtenTo(isFedwire)).toHaveLength(9);
  expect(writtenTo(isFedwire).flatMap(([name, all]) => findFedwireViolations(name, all))).toEqual([]);
});

test("all output under the Fedwire profile is valid by Fedwire's own schemas", async ({ skip }) => {
  const folder = fedwireSchemas ?? skip("FEDWIRE_SCHEMAS names no folder");
  await allOutput();
  expect(writtenTo(isFedwire)).toHaveLength(9);
  expect(writtenTo(isFedwire).flatMap(([name, all]) => validateWithFedwireSchema(folder, name, all))).toEqual([]);
});
