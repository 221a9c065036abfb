/**
 * Compares the gateway's validation against the official schemas with a third-party checker's,
 * and validates what the gateway writes. DOCUMENTS sets how many documents of each version of pacs.008 are compared;
 * other messages get a fifth.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { orderTypeOf } from "../../../gateway/iso20022/message-table.ts";
import { parseCreditTransfer } from "../../../gateway/iso20022/reader/parser.ts";
import { writeBalanceNotice } from "../../../gateway/iso20022/statement/balance-notice.ts";
import { currencyOf } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { createSeededRandom } from "../../../testkit/random.ts";
import { expectNoFaults, scenario } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { generateDocument } from "./document-generator.ts";
import { collectGatewayOutputs } from "./gateway-outputs.ts";
import { bookGenerated, deliverGenerated } from "./generated-deliveries.ts";
import { findIsoSchema, hasSchema, isoSchemas, supportedMessages } from "./official-schemas.ts";
import { renderTables, tablesFile } from "./table-generator.ts";
import { mutateDocument } from "./xml-document-mutator.ts";
import { validateDocuments, validateGatewayOutput, validateWithXmllint } from "./xmllint.ts";

const root = join(import.meta.dirname, "../../..");
const documentCount = Number(process.env["DOCUMENTS"] ?? sized({ usual: 1_000, long: 2_000 }));

test("the tables are those of the schemas", () => {
  if (readFileSync(join(root, tablesFile), "utf8") !== renderTables())
    throw new Error(`${tablesFile} is stale: run node e2e/payments/schemas/write-tables.ts`);
});

test("the tables are those of ISO's own files", async ({ skip, annotate }) => {
  skip(isoSchemas === undefined, "ISO_SCHEMAS names no folder");
  const found = supportedMessages.filter(findIsoSchema);
  expect(found, "schemas in ISO_SCHEMAS").not.toEqual([]);
  expect(renderTables(findIsoSchema)).toBe(readFileSync(join(root, tablesFile), "utf8"));
  await annotate(`${found.length} of ${supportedMessages.length} schemas`);
});

for (const message of supportedMessages.filter((name) => !hasSchema(name))) {
  test(`${message}: the gateway and libxml2 agree`, ({ skip }) => skip(`ISO_SCHEMAS has no ${message}.xsd`));
  scenario(`${message}: Prowide reads what the tables admit, and notices an unknown element`, () => {
    const random = createSeededRandom(3);
    const documents = Array.from({ length: 100 }, () => generateDocument(message, random));
    const [unknown, ...faults] = validateDocuments(message, [
      documents[0]!.replaceAll("MsgId>", "MsgNb>"),
      ...documents,
    ]);
    expect(unknown).toContain("MsgNb");
    expect(faults.filter(Boolean)).toEqual([]);
  });
}

for (const message of supportedMessages.filter((name) => hasSchema(name) && !name.startsWith("head.")))
  scenario(`${message}: the gateway and libxml2 agree`, () =>
    compareWithXmllint(message, message.startsWith("pacs.008") ? documentCount : Math.ceil(documentCount / 5)),
  );

// The gateway writes the pacs.002 that it delivers itself.
for (const message of supportedMessages.filter((name) => orderTypeOf(name) && !name.startsWith("pacs.002")))
  scenario(`${message}: any valid transaction is delivered with its details, and stays valid`, () => {
    const deliveries = deliverGenerated(message, createSeededRandom(2), 200);
    expect(deliveries.length).toBeGreaterThan(3);
    return expectNoFaults(
      `${deliveries.length} deliveries`,
      validateDocuments(message, deliveries).filter((one) => one !== undefined),
    );
  });

scenario("everything that a gateway writes is valid", async () =>
  [...(await collectGatewayOutputs(createSeededRandom(1), 600))]
    .map(([message, all]) => expectNoFaults(`${all.length} valid ${message}`, validateGatewayOutput(message, all)))
    .join(", "),
);

const OWN_RULES =
  /more transactions than|not supported here|only one such|a decision is|the status is missing|the (IBAN|BIC|LEI|country) is wrong|there is no such currency|the amount is finer/;

/** The gateway has to refuse whatever the schema refuses; it may refuse more only by rules that no schema contains. */
function compareWithXmllint(message: string, count: number): string {
  const random = createSeededRandom(Number(message.slice(-2)));
  const documents = Array.from({ length: count }, (_, at) => {
    const valid = generateDocument(message, random);
    return at % 8 === 0 ? valid : mutateDocument(valid, random);
  });
  const verdicts = validateWithXmllint(message, documents);
  let compared = 0;
  const faults = documents.flatMap((document, at) => {
    const own = faultOf(document);
    // The gateway stopped at one of its own rules, so it says nothing about the schema.
    if (own !== undefined && OWN_RULES.test(own)) return [];
    compared += 1;
    const reference = verdicts[at];
    if ((own === undefined) === (reference === undefined)) return [];
    return [`${reference === undefined ? `wrongly rejected: ${own}` : `wrongly accepted: ${reference}`}\n${document}`];
  });
  const refused = verdicts.filter((verdict) => verdict !== undefined).length;
  if (compared < count / 4) faults.push(`only ${compared} documents were compared`);
  return expectNoFaults(`${count} documents, ${refused} of them invalid, ${compared} compared`, faults);
}

/** The gateway's fault for a document, if a schema could express it. */
function faultOf(document: string): string | undefined {
  const parsed = parseCreditTransfer(Buffer.from(document));
  if (parsed.kind === "declined") return parsed.description;
  if (parsed.kind !== "parsed") return parsed.kind === "refused" ? parsed.finding.message : undefined;
  const { findings, transactions } = parsed.transfer;
  const all = [...findings, ...transactions.flatMap((transaction) => transaction.findings)];
  const nonSchemaErrors =
    /^(the (IBAN|BIC|LEI|country) is wrong|there is no such currency|the amount is finer|the payment's details are longer)/;
  const found = all.find((finding) => !nonSchemaErrors.test(finding.message));
  return found && `${found.element}: ${found.message}`;
}

test.each(supportedMessages.filter((name) => /^pacs\.00[489]/.test(name)))(
  "%s: a statement that repeats its parties and remittance is valid",
  (message) => {
    const statements = bookGenerated(message, createSeededRandom(4), 100);
    expect(statements.filter((xml) => xml.includes("<RltdPties>"))).not.toEqual([]);
    expect(validateWithXmllint("camt.053.001.08", statements).filter(Boolean)).toEqual([]);
  },
);

test("the notice of a floor or ceiling is a valid camt.052", () => {
  const account = { iban: undefined, id: "QSWADEFFXXXEUR0", owner: "QSWADEFFXXX" };
  const header = { id: "N-1", time: Date.now(), account, currency: currencyOf("EUR")! };
  const notices = [
    writeBalanceNotice({ ...header, kind: "floor", balance: -150n, threshold: -100n }),
    writeBalanceNotice({ ...header, kind: "ceiling", balance: BigInt(Number.MAX_SAFE_INTEGER), threshold: 0n }),
  ];
  expect(validateGatewayOutput("camt.052.001.08", notices)).toEqual([]);
});
