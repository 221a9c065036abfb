/**
 * Measures how many payments a second one core of the gateway turns from XML into signed messages: parse, validate,
 * build, sign. It counts CPU time, so that a busy machine does not distort it. Run: `node gateway/file-processing.bench.ts`.
 */
import { randomUUID } from "node:crypto";
import { parseArgs } from "node:util";
import { runToCompletion } from "../lib/async/cooperative-scheduler.ts";
import { seedSigner } from "../lib/keys/signer.ts";
import { deriveSalts } from "./chain/institution-keys.ts";
import { readDirectory } from "./chain/participant-directory.ts";
import { buildMessages, signMessage } from "./chain/signed-message-builder.ts";
import { createCreditTransferParser } from "./iso20022/pacs008/parser.ts";
import { validateTransfer } from "./iso20022/pacs008/validation.ts";
import { testDirectory } from "./testing/directory-fixture.ts";

export const BANKS = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWCSGSGXXX", "QSWDSESSXXX"] as const;

/** Makes a file of payments of about 1.3 kB each, as banks send them. `from`: the sender's position in `BANKS`. */
export function benchmarkFile(payments: number, messageId = "BENCH-1", from = 0): Uint8Array<ArrayBuffer> {
  const body: string[] = [];
  const sender = BANKS[from]!;
  const now = new Date().toISOString();
  for (let at = 1; at <= payments; at++) {
    const creditor = BANKS[(from + 1 + (at % 3)) % BANKS.length]!;
    const uetr = randomUUID();
    body.push(`    <CdtTrfTxInf>
      <PmtId><InstrId>INSTR-${at}</InstrId><EndToEndId>E2E-${at}</EndToEndId><TxId>${uetr.replaceAll("-", "")}</TxId><UETR>${uetr}</UETR></PmtId>
      <PmtTpInf><SvcLvl><Cd>G001</Cd></SvcLvl></PmtTpInf>
      <IntrBkSttlmAmt Ccy="EUR">123.45</IntrBkSttlmAmt>
      <IntrBkSttlmDt>${now.slice(0, 10)}</IntrBkSttlmDt>
      <ChrgBr>SHAR</ChrgBr>
      <InstgAgt><FinInstnId><BICFI>${sender}</BICFI></FinInstnId></InstgAgt>
      <InstdAgt><FinInstnId><BICFI>${creditor}</BICFI></FinInstnId></InstdAgt>
      <Dbtr>
        <Nm>Muster Maschinenbau GmbH</Nm>
        <PstlAdr><StrtNm>Hauptstrasse</StrtNm><BldgNb>12</BldgNb><PstCd>60311</PstCd><TwnNm>Frankfurt</TwnNm><Ctry>DE</Ctry></PstlAdr>
      </Dbtr>
      <DbtrAcct><Id><IBAN>DE89370400440532013000</IBAN></Id></DbtrAcct>
      <DbtrAgt><FinInstnId><BICFI>${sender}</BICFI></FinInstnId></DbtrAgt>
      <CdtrAgt><FinInstnId><BICFI>${creditor}</BICFI></FinInstnId></CdtrAgt>
      <Cdtr>
        <Nm>Example Parts &amp; Co</Nm>
        <PstlAdr><TwnNm>Stockholm</TwnNm><Ctry>SE</Ctry></PstlAdr>
      </Cdtr>
      <CdtrAcct><Id><IBAN>SE4550000000058398257466</IBAN></Id></CdtrAcct>
      <RmtInf><Ustrd>Invoice 2026-${at}</Ustrd></RmtInf>
    </CdtTrfTxInf>`);
  }
  return Buffer.from(`<?xml version="1.0" encoding="UTF-8"?>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.008.001.08">
  <FIToFICstmrCdtTrf>
    <GrpHdr><MsgId>${messageId}</MsgId><CreDtTm>${now}</CreDtTm><NbOfTxs>${payments}</NbOfTxs>
      <TtlIntrBkSttlmAmt Ccy="EUR">${((12345 * payments) / 100).toFixed(2)}</TtlIntrBkSttlmAmt>
      <SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf>
      <InstgAgt><FinInstnId><BICFI>${sender}</BICFI></FinInstnId></InstgAgt></GrpHdr>
${body.join("\n")}
  </FIToFICstmrCdtTrf>
</Document>
`);
}

/** Returns the CPU time per payment of each stage, in µs, for one run over the file. */
export async function benchmarkRun(
  file: Uint8Array,
  directory = readDirectory(testDirectory()),
): Promise<{ parse: number; validate: number; build: number; payments: number }> {
  const options = {
    institution: 0,
    directory,
    bank: { bic: BANKS[0], secondReference: "TxId" } as const,
    zone: undefined,
    atomic: false,
    expiry: 1_800_000_000_000,
    salts: deriveSalts(new Uint8Array(32).fill(9)),
  };
  const signer = seedSigner(new Uint8Array(32).fill(7));
  const start = cpu();
  const parser = createCreditTransferParser();
  for (let at = 0; at < file.length; at += 65_536) parser.push(file.subarray(at, at + 65_536));
  const parsed = parser.end();
  if (parsed.kind !== "parsed") throw new Error(JSON.stringify(parsed));
  const afterParse = cpu();
  const checked = validateTransfer(parsed.transfer, BANKS[0], directory);
  if (checked.kind !== "checked" || checked.refused.length > 0)
    throw new Error(`refused: ${JSON.stringify(checked).slice(0, 500)}`);
  const afterValidate = cpu();
  let payments = 0;
  for (const message of runToCompletion(buildMessages(parsed.transfer, checked, options))) {
    await signMessage(message, signer);
    payments += message.count;
  }
  const afterBuild = cpu();
  return {
    parse: (afterParse - start) / payments,
    validate: (afterValidate - afterParse) / payments,
    build: (afterBuild - afterValidate) / payments,
    payments,
  };
}

/** Returns the CPU time of this process, µs. */
function cpu(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

if (import.meta.main) {
  const { values } = parseArgs({
    options: {
      payments: { type: "string", default: "10000" },
      runs: { type: "string", default: "5" },
      json: { type: "boolean", default: false },
    },
  });
  const file = benchmarkFile(Number(values.payments));
  await benchmarkRun(file);
  const runs: Awaited<ReturnType<typeof benchmarkRun>>[] = [];
  for (let run = 0; run < Number(values.runs); run++) runs.push(await benchmarkRun(file));
  const rates = runs.map(({ parse, validate: check, build }) => 1e6 / (parse + check + build)).sort((a, b) => a - b);
  const stage = (name: "parse" | "validate" | "build"): number =>
    runs.map((run) => run[name]).sort((a, b) => a - b)[runs.length >> 1]!;
  const result = {
    paymentsPerSecondPerCore: {
      min: Math.round(rates[0]!),
      median: Math.round(rates[rates.length >> 1]!),
      max: Math.round(rates.at(-1)!),
    },
    microsecondsPerPayment: { parse: stage("parse"), validate: stage("validate"), build: stage("build") },
    bytesPerPayment: file.length / Number(values.payments),
    runs: runs.length,
  };
  if (values.json) console.log(JSON.stringify(result));
  else {
    const { min, median, max } = result.paymentsPerSecondPerCore;
    console.log(
      `XML to signed message, one core: ${median} payments/s (min ${min}, max ${max}, ${runs.length} runs of ${values.payments})`,
    );
    for (const [name, micro] of Object.entries(result.microsecondsPerPayment))
      console.log(`  ${name}: ${micro.toFixed(1)} µs CPU per payment`);
  }
}
