/**
 * Sends documents of every shape that the schemas admit through a swarm of real processes,
 * half of them with one change. A document that libxml2 finds valid has to settle, or be refused for a reason that no
 * schema covers. Any other has to be refused with an answer that names the fault. Every answer, report and delivery has
 * to be valid itself. DOCUMENTS sets their number.
 */

import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect } from "vitest";
import { scaledNow } from "../../../lib/testing/cpu-speed-clock.ts";
import type { Bank } from "../../../testkit/bank/bank.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import { createSeededRandom } from "../../../testkit/random.ts";
import { expectNoFaults, scenario, useSwarm } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { eventually } from "../../../testkit/wait.ts";
import { supportedMessages } from "../schemas/official-schemas.ts";
import { mutateDocument } from "../schemas/xml-document-mutator.ts";
import { validateGatewayOutput, validateWithXmllint } from "../schemas/xmllint.ts";
import { generatePaymentDocument, payee, payer } from "./payment-generator.ts";
import { findChangedElements } from "./xml-diff.ts";

/** Documents that are sent at the same time. */
const senders = 16;
/** Messages for violations of a schema: no valid document may be refused with one. */
const schemaErrorPattern =
  /not well-formed|out of order|not admitted (here|between)|too often|its alternative|empty or longer|none of|have the form|no such (date|time)/;

interface TestDocument {
  readonly xml: string;
  /** Fault that libxml2 reports. */
  readonly fault: string | undefined;
  /** Names of the elements that a mutation touched. */
  readonly changed: readonly string[];
  response: string;
  ms: number;
}

const programs = { gateway: join(import.meta.dirname, "gateway-event-loop-monitor.ts") };
const shared = useSwarm("quickstart", {}, { programs });
let documents: readonly TestDocument[];
let reports: readonly string[];
let deliveries: readonly string[];
/** The gateway's longest event loop turn in each second, ms. */
let turnsMs: readonly number[];

beforeAll(async () => {
  documents = generateDocuments(Number(process.env["DOCUMENTS"] ?? sized({ usual: 2_500, long: 10_000 })));
  const swarm = await shared();
  const bank = swarm.bank(payer);
  // Connections and the OpenAPI document count towards neither response times nor event loop turns.
  await Promise.all(Array.from({ length: senders }, () => bank.balance()));
  const [turns = ""] = globSync(join(swarm.directory, "pods/*/quickstart-gateway-*/root/turns"));
  writeFileSync(turns, "");
  const left = documents.values();
  await Promise.all(Array.from({ length: senders }, () => sendDocuments(bank, left)));
  const accepted = documents.filter(({ response }) => /<GrpSts>(ACSC|PDNG|PART)</.test(response)).length;
  await eventually(async () => {
    reports = (await bank.feed("reports")).map(({ xml }) => xml);
    expect(reports.length).toBeGreaterThanOrEqual(accepted);
  });
  deliveries = (await swarm.bank(payee).feed()).map(({ xml }) => xml);
  // The first second includes the start.
  turnsMs = readFileSync(turns, "utf8").split("\n").slice(1).map(Number);
});

scenario("valid documents settle", () => {
  const reportsById = new Map(reports.map((xml) => [originalMessageIdOf(xml), xml]));
  const valid = documents.filter(({ fault }) => fault === undefined);
  const lastOf = ({ response }: TestDocument) => reportsById.get(originalMessageIdOf(response)) ?? response;
  const others = valid.filter((one) => !lastOf(one).includes("<TxSts>ACSC<"));
  return expectNoFaults(
    `${valid.length} valid documents: all settled but ${others.length}, which other rules than the schemas' refuse`,
    others
      .filter(
        (one) =>
          one.changed.length === 0 || !/RJCT|<RjctgPtyRsn>/.test(lastOf(one)) || schemaErrorPattern.test(lastOf(one)),
      )
      .map((one) => `${lastOf(one)}\n${one.xml}`),
  );
});

scenario("invalid documents are rejected with their fault", () => {
  const invalid = documents.filter(({ fault }) => fault !== undefined);
  return expectNoFaults(
    `${invalid.length} invalid documents: each answer names the fault`,
    invalid
      .filter((one) => !namesChangedElement(one))
      .map(({ xml, response, fault }) => `${fault}\n${response}\n${xml}`),
  );
});

scenario("every response, report and delivery is valid", () => {
  const outputs = [...documents.map(({ response }) => response), ...reports, ...deliveries];
  return [...Map.groupBy(outputs, (xml) => /xsd:([^"]+)"/.exec(xml)?.[1] ?? "none")]
    .map(([message, all]) => expectNoFaults(`${all.length} valid ${message}`, validateGatewayOutput(message, all)))
    .join(", ");
});

scenario("the responses and the turns of the gateway's event loop are timed", () => {
  const slowest = Math.max(...documents.map(({ ms }) => ms));
  recordBound("payments/fuzzed-response", slowest);
  expect(turnsMs.filter(Boolean).length).toBeGreaterThan(1);
  // Because other load can inflate CPU times, the worst second does not count.
  const [longest = 0, next = 0] = turnsMs.toSorted((one, other) => other - one);
  recordBound("payments/fuzzed-turn", next);
  const turns = `the longest turn ${longest.toFixed(0)} ms, and that of any other second ${next.toFixed(0)} ms at most`;
  return `the slowest answer took ${slowest.toFixed(0)} ms, ${turns}`;
});

/** Writes the same number of documents for each version. */
function generateDocuments(count: number): readonly TestDocument[] {
  const messages = supportedMessages.filter((name) => name.startsWith("pacs.008."));
  const day = new Date().toISOString().slice(0, 10);
  return messages.flatMap((message, version) => {
    const random = createSeededRandom(version + 1);
    const written = Array.from({ length: Math.ceil(count / messages.length) }, (_, at) => {
      const order = generatePaymentDocument(message, random, version * count + at, day);
      const xml = at % 2 === 0 ? order : mutateDocument(order, random);
      return { xml, changed: findChangedElements(order, xml) };
    });
    const faults = validateWithXmllint(
      message,
      written.map(({ xml }) => xml),
    );
    return written.map((each, at) => ({ ...each, fault: faults[at], response: "", ms: 0 }));
  });
}

async function sendDocuments(bank: Bank, remaining: Iterable<TestDocument>): Promise<void> {
  for (const document of remaining) {
    const start = scaledNow();
    document.response = (await bank.request("/iso20022", { body: document.xml })).body;
    document.ms = scaledNow() - start;
  }
}

/** The id of the message that a report is about. */
function originalMessageIdOf(report: string): string {
  return /<OrgnlMsgId>([^<]*)/.exec(report)?.[1] ?? "";
}

/** Whether one of the last two elements of a path in the answer was changed. */
function namesChangedElement({ response, changed, fault = "" }: TestDocument): boolean {
  if (!/<(Tx|Grp)Sts>RJCT<|<RjctgPtyRsn>/.test(response)) return false;
  if (/^(parser|namespace) error/.test(fault)) return response.includes(">FF01<");
  const paths = [...response.matchAll(/(?:<AddtlInf>|<RsnDesc>\w{4} )([^:]+):/g)].map(([, path = ""]) =>
    path.replace(/\/@.*|\[\d+\]/g, ""),
  );
  return paths.some((path) =>
    path
      .split("/")
      .slice(-2)
      .some((name) => changed.includes(name)),
  );
}
