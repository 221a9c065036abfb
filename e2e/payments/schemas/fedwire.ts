/** What the Fedwire Funds Service demands beyond ISO 20022, of the parts that a gateway writes itself. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { validateWithXmllint } from "./xmllint.ts";

/** A folder with Fedwire's schemas from SWIFT's MyStandards, whose licence forbids passing them on. */
export const fedwireSchemas = process.env["FEDWIRE_SCHEMAS"] || undefined;

const imad = String.raw`\d{8}[A-Z0-9]{8}\d{6}`;
const member = String.raw`<FinInstnId><ClrSysMmbId><ClrSysId><Cd>USABA</Cd></ClrSysId><MmbId>\d{9}</MmbId></ClrSysMmbId></FinInstnId>`;
const party = String.raw`<FIId><FinInstnId><ClrSysMmbId><MmbId>\d{9}</MmbId></ClrSysMmbId></FinInstnId></FIId>`;
const agents = `<InstgAgt>${member}</InstgAgt><InstdAgt>${member}</InstdAgt>`;
const groupHeader = `<GrpHdr><MsgId>${imad}</MsgId><CreDtTm>[^<]+</CreDtTm>`;
const without = (elements: string) => `^(?!.*<(${elements})[ >])`;

const transfer = {
  "an IMAD, one transaction and no total": `${groupHeader}<NbOfTxs>1</NbOfTxs><SttlmInf>`,
  "clearing by FDW": "<SttlmMtd>CLRG</SttlmMtd><ClrSys><Cd>FDW</Cd></ClrSys></SttlmInf></GrpHdr>",
  "dollars, and the date in the transaction": 'IntrBkSttlmAmt Ccy="USD">.*<IntrBkSttlmDt>',
  "agents by routing number": agents,
};
const notice = {
  "an IMAD": `<Assgnmt><Id>${imad}</Id>`,
  "parties by routing number": `<Assgnr><Agt>${member}</Agt></Assgnr><Assgne><Agt>${member}</Agt></Assgne>`,
};

/** Regular expressions that a document has to match, by message and rule. */
const rules: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "head.001.001.03": {
    "routing numbers without a clearing system": `<Fr>${party}</Fr><To>${party}</To>`,
    "the service": "<BizSvc>PROD</BizSvc>",
    "the market practice": String.raw`/Fedwire_Funds_Service</Regy><Id>frb\.fedwire\.01</Id>`,
  },
  "pacs.008.001.08": transfer,
  "pacs.009.001.08": transfer,
  "pacs.004.001.10": transfer,
  "camt.056.001.08": notice,
  "camt.029.001.09": notice,
  "pacs.002.001.10": {
    "an IMAD, and no group status": `${groupHeader}</GrpHdr><TxInfAndSts>`,
    "the original's IMAD, name and time": `<OrgnlMsgId>${imad}</OrgnlMsgId><OrgnlMsgNmId>[^<]{15}</OrgnlMsgNmId><OrgnlCreDtTm>`,
    "the UETR as the only reference": "</OrgnlGrpInf><OrgnlUETR>[^<]+</OrgnlUETR><TxSts>",
    "proprietary reasons": without("Rsn><Cd|StsRsnInf><AddtlInf"),
    "one transaction": without("/TxInfAndSts><TxInfAndSts"),
    "agents by routing number": agents,
  },
  "admi.002.001.01": { "a reason with its time and text": "<RjctgPtyRsn>.*<RjctnDtTm>.*<RsnDesc>" },
  "admi.007.001.01": { "an id of 34 characters": "<MsgId>[A-Z0-9]{34}</MsgId>", "the status TS01": "<StsCd>TS01<" },
};

/** Returns the rules that these headers or documents break. */
export function findFedwireViolations(message: string, documents: readonly string[]): readonly string[] {
  const patterns = rules[message];
  if (patterns === undefined) return [`Fedwire has no ${message}`];
  return Object.entries(patterns).flatMap(([rule, pattern]) =>
    documents.filter((xml) => !new RegExp(pattern, "s").test(xml)).map((xml) => `Fedwire demands ${rule}\n${xml}`),
  );
}

/** Returns the errors by the schema in `folder`. Throws if it has none for this message. */
export function validateWithFedwireSchema(folder: string, message: string, documents: readonly string[]): string[] {
  const [file] = globSync(`**/Fedwire_Funds_*_${message.replaceAll(".", "?")}_*.xsd`, { cwd: folder }).toSorted();
  if (file === undefined) throw new Error(`FEDWIRE_SCHEMAS has no schema of ${message}`);
  const faults = validateWithXmllint(message, documents, readFileSync(join(folder, file), "utf8"));
  return faults.flatMap((fault, at) => (fault ? `${fault}\n${documents[at]}` : []));
}
