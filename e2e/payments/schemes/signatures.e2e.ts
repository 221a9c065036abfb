/** Headers that Apache Santuario signs, through real gateways: one bank for each form. Needs Maven and a JDK. */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { beforeAll, expect, vi } from "vitest";
import { writeHeader } from "../../../gateway/testing/pacs008-fixtures.ts";
import { SAMPLE_UETR, sample } from "../../../gateway/testing/sample-documents.ts";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import { signatureForms } from "../../../protocol/bank-settings.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { type Banks, instantSample, outcomeIn, patience, startBanks } from "./document-client.ts";

const directory = useLogDirectory("signatures-");
const defer = useCleanup();
const folder = join(directory, "santuario");
const run = (command: string) => execFileSync("sh", ["-c", command], { cwd: folder, encoding: "utf8", stdio: "pipe" });
const signers = signatureForms.map((form, at) => ({ form, bic: `SIG${"ABCDE"[at]}DEFFXXX` }));
const sign = (files: string) => run(`java -cp '.:${install("santuario")}' Sign ${files}`);
let banks: Banks;

/** Returns the response to the request with this MsgId. */
let respond = (_request: string) => "";
const webhook = createServer(async (request, response) => {
  const answer = respond(/<MsgId>(\w+)/.exec(await text(request))![1]!);
  response.setHeader("content-type", "application/xml").end(answer);
});

const prefixed = (xml: string, prefix: string) =>
  xml.replace(/<\/?/g, `$&${prefix}:`).replace("xmlns=", `xmlns:${prefix}=`);

/** Spellings on which canonicalizations differ. */
const ENVELOPES: readonly ((header: string, document: string) => string)[] = [
  (header, document) => `<Envelope>${header}${document}</Envelope>`,
  (header, document) =>
    `<Saa:DataPDU xmlns:Saa="urn:swift:saa:xsd:saa.2.0" xmlns:unused="urn:x"><Saa:Body>${header}${document}</Saa:Body></Saa:DataPDU>`,
  (header, document) =>
    `<Envelope xmlns="urn:bank" xml:lang="sv" xml:id="e">${prefixed(header, "h")}${prefixed(document, "Doc")}</Envelope>`,
  (header, document) => `<Envelope>${header}<!-- note -->${document}</Envelope>`.replaceAll("><", ">\r\n\t<"),
  (header, document) =>
    `<Envelope>${header}${document.replace("Norrby", "Åby &amp; &#13;<![CDATA[<Söner>]]> 𠮷")}</Envelope>`,
];

beforeAll(async () => {
  cpSync(join(import.meta.dirname, "santuario"), folder, { recursive: true });
  const [retired, rsa, ec] = [
    ["old", "RSA"],
    ["RSA", "RSA"],
    ["EC", "EC"],
  ].map(([alias, algorithm]) => {
    const key = `keytool -keystore keys.p12 -storepass for-tests -alias ${alias}`;
    return run(`${key} -genkeypair -keyalg ${algorithm} -dname CN=bank && ${key} -exportcert -rfc`);
  });
  for (const { form, bic } of signers)
    for (const [at, wrap] of ENVELOPES.entries()) {
      const document = sample("first-payment", { "FIRST-PAYMENT": `SIGNED-${at}`, [SAMPLE_UETR]: randomUUID() });
      const xml = wrap(writeHeader(undefined, "<Sgntr></Sgntr>"), document).replaceAll("QSWADEFFXXX", bic);
      writeFileSync(join(folder, `${form}-${at}.xml`), xml);
    }
  run(`javac -cp '${install("santuario")}' Sign.java`);
  sign("*-?.xml");
  const port = await listenLocally(webhook);
  defer(() => webhook.close());
  const registered = signers.map(({ form, bic }) => ({
    bic,
    webhook: { requestsUrl: `http://127.0.0.1:${port}/` },
    signedHeaders: { form, certificates: form.endsWith("RSA") ? [retired, rsa] : [ec] },
  }));
  banks = await startBanks(join(directory, "swarm"), [...registered, { bic: "QSWDSESSXXX" }]);
  defer(banks.close);
});

const signed = (form: string, at = 0) => readFileSync(join(folder, `${form}-${at}.xml`), "utf8");
const DOCUMENT = /<((?:Doc:)?Document)\b.*<\/\1>/s;
const HEADER = /<((?:h:)?AppHdr)\b.*<\/\1>/s;
const raised = (xml: string) => xml.replace("1000000.00", "9000000.00");

const ALTERATIONS: Readonly<Record<string, readonly [code: string, alter: (xml: string) => string]>> = {
  amount: ["DS0B", raised],
  currency: ["DS0B", (xml) => xml.replace('"EUR"', '"USD"')],
  account: ["DS0B", (xml) => xml.replace("SE4550000000058398257466", "DE89370400440532013000")],
  header: ["DS0B", (xml) => xml.replace(">B-1<", ">B-2<")],
  digest: ["DS0B", (xml) => xml.replace(/(?<=<ds:DigestValue>).{8}/, "AAAAAAAA")],
  algorithm: ["DS0B", (xml) => xml.replace(/#\w+-sha256/, "#hmac-sha256")],
  "no signature": ["DS0A", (xml) => xml.replace(/<ds:Signature\b.*<\/ds:Signature>/s, "")],
  "no header": ["DS0A", (xml) => xml.replace(HEADER, "")],
  "two headers": ["DS0B", (xml) => xml.replace(HEADER, "$&$&")],
  "two SignedInfo": ["DS0B", (xml) => xml.replace(/<ds:SignedInfo>.*<\/ds:SignedInfo>/s, "$&$&")],
  "two documents": ["FF01", (xml) => xml.replace(DOCUMENT, (document) => document + raised(document))],
  "the original wrapped in the signature": [
    "DS0B",
    (xml) => raised(xml).replace("</ds:Signature>", `<ds:Object>${DOCUMENT.exec(xml)![0]}</ds:Object>$&`),
  ],
};

for (const { form, bic } of signers)
  scenario(`${form}: altered documents are refused, and signed ones settle`, async () => {
    for (const at of ENVELOPES.keys())
      for (const [name, [code, alter]] of Object.entries(ALTERATIONS))
        expect(outcomeIn(await banks.post(bic, alter(signed(form, at)), at % 2)), `${name} in ${at}`).toBe(code);
    for (const other of signatureForms.filter((one) => one !== form))
      expect(await banks.post(bic, signed(other))).toContain("not in the registered form");
    // Neither addition is signed, so neither is read.
    const padded = signed(form)
      .replace("1000000.00", "10<!-- -->00000.00")
      .replace("</ds:Signature>", `<ds:Object>${raised(DOCUMENT.exec(signed(form))![0])}</ds:Object>$&`);
    expect(await banks.send(bic, padded)).toBe("ACSC");
    for (const at of ENVELOPES.keys()) expect(await banks.send(bic, signed(form, at), at % 2), `${at}`).toBe("ACSC");
    await expect.poll(() => banks.balances(bic), patience).toEqual([95e6, 0, 100e6]);
    return `${ENVELOPES.length} signed, ${ENVELOPES.length * Object.keys(ALTERATIONS).length} altered`;
  });

scenario("a webhook's answer decides only if it is signed", async () => {
  const [{ form, bic }, payer] = [signers[0]!, "QSWDSESSXXX"];
  const accept = (REQUEST: string) => sample("pacs.002", { REQUEST, RJCT: "ACCP", [payer]: bic });
  const pay = (FIRST: string) =>
    banks.send(payer, instantSample({ FIRST, [payer]: bic, QSWADEFFXXX: payer, [SAMPLE_UETR]: randomUUID() }));
  respond = (request) => {
    const header = writeHeader("pacs.002.001.10", "<Sgntr></Sgntr>").replace("QSWADEFFXXX", bic);
    writeFileSync(join(folder, `${form}-9.xml`), `<Envelope>${header}${accept(request)}</Envelope>`);
    sign(`${form}-9.xml`);
    return signed(form, 9);
  };
  expect(await pay("SIGNED")).toBe("ACSC");
  respond = vi.fn(accept);
  expect(await pay("UNSIGNED")).toBe("AB05");
  expect(respond).toHaveBeenCalled();
});
