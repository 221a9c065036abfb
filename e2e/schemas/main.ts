/**
 * `npm run e2e:schemas`: compares the gateway's validation against the official schemas with a third-party checker's,
 * and validates what the gateway writes. `--write` generates the gateway's tables again, `--documents N` sets how many
 * documents of each version are compared.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { parseCreditTransfer } from "../../gateway/iso20022/parse.ts";
import { generateDocument } from "./document-generator.ts";
import { collectGatewayOutputs } from "./gateway-outputs.ts";
import { mutateDocument } from "./mutations.ts";
import { supportedMessages } from "./official-schemas.ts";
import { createSeededRandom } from "./random.ts";
import { renderTables, tablesFile } from "./table-generator.ts";
import { installXmllint, validateGatewayOutput, validateWithXmllint } from "./xmllint.ts";

const { values } = parseArgs({
  options: { write: { type: "boolean", default: false }, documents: { type: "string", default: "2000" } },
});
const root = join(import.meta.dirname, "../..");
let failed = 0;
const check = (what: string, faults: readonly string[]): void => {
  console.log(`${faults.length === 0 ? "passed" : "FAILED"}  ${what}`);
  for (const fault of faults.slice(0, 5)) console.log(`        ${fault}`);
  if (faults.length > 0) failed += 1;
};

const tables = renderTables();
if (values.write) writeFileSync(join(root, tablesFile), tables);
const isCurrent = readFileSync(join(root, tablesFile), "utf8") === tables;
check("the tables are those of the schemas", isCurrent ? [] : ["node e2e/schemas/main.ts --write"]);

installXmllint();
for (const message of supportedMessages.filter((name) => name.startsWith("pacs.")))
  compareWithXmllint(message, Number(values.documents));

for (const [message, written] of await collectGatewayOutputs(createSeededRandom(1), 600)) {
  check(`${written.length} of what a gateway wrote are valid ${message}`, validateGatewayOutput(message, written));
}

console.log(`${failed === 0 ? "everything" : "not everything"} holds`);
process.exitCode = failed === 0 ? 0 : 1;

/** The gateway has to refuse whatever the schema refuses; it may refuse more only by rules that no schema contains. */
function compareWithXmllint(message: string, count: number): void {
  const random = createSeededRandom(Number(message.slice(-2)));
  const documents = Array.from({ length: count }, (_, at) => {
    const valid = generateDocument(message, random);
    return at % 8 === 0 ? valid : mutateDocument(valid, random);
  });
  const verdicts = validateWithXmllint(message, documents);
  const faults = documents.flatMap((document, at) => {
    const own = faultOf(document);
    const reference = verdicts[at];
    if ((own === undefined) === (reference === undefined)) return [];
    return [`${reference === undefined ? `wrongly rejected: ${own}` : `wrongly accepted: ${reference}`}\n${document}`];
  });
  const refused = verdicts.filter((verdict) => verdict !== undefined).length;
  check(`${message}: ${count} documents, ${refused} of them invalid, get the same result as in libxml2`, faults);
}

/** The gateway's fault for a document, if a schema could express it. */
function faultOf(document: string): string | undefined {
  const parsed = parseCreditTransfer(Buffer.from(document));
  if (parsed.kind !== "parsed") return parsed.kind === "refused" ? parsed.finding.message : "another message";
  const { findings, transactions } = parsed.transfer;
  const all = [...findings, ...transactions.flatMap((transaction) => transaction.findings)];
  const nonSchemaErrors = /^(the IBAN is wrong|the BIC is wrong|the amount is finer|the payment's details are longer)/;
  const found = all.find((finding) => !nonSchemaErrors.test(finding.message));
  return found && `${found.element}: ${found.message}`;
}
