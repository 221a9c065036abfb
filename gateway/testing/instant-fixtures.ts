/** Documents about held and queued payments, for tests. */
import { documentOf, identification, type Original, originalXml } from "./follow-up-documents.ts";
import { type TestFile, writeFile } from "./pacs008-fixtures.ts";

/** Writes SCT Inst payments, whose deadline is seven seconds after `acceptedAt`, ms since the Unix epoch. */
export function writeInstant(file: TestFile, acceptedAt = Date.now()): string {
  const time = new Date(acceptedAt).toISOString();
  return writeFile({ creationTime: time, ...file })
    .replaceAll(
      "</PmtId>",
      "</PmtId><PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>",
    )
    .replaceAll("<ChrgBr>SHAR", `<AccptncDtTm>${time}</AccptncDtTm><ChrgBr>SLEV`);
}

/** Writes instant payments of no scheme, which an account with `confirmInstant` holds for ten seconds. */
export const writeHeld = (file: TestFile): string => writeInstant(file).replaceAll(/<SvcLvl>.*?<\/SvcLvl>/g, "");

const header = () => `<GrpHdr>${identification()}</GrpHdr>`;

/** Writes a pacs.002 that rejects the requests with a reason, and accepts the others. */
export function writeDecision(...requests: readonly (Original & { readonly reason?: string | undefined })[]): string {
  const transactions = requests.map(({ reason, ...original }) => {
    const status = reason ? `RJCT</TxSts><StsRsnInf><Rsn><Cd>${reason}</Cd></Rsn></StsRsnInf>` : "ACCP</TxSts>";
    return `<TxInfAndSts>${originalXml(original)}<TxSts>${status}</TxInfAndSts>`;
  });
  return documentOf("pacs.002.001.10", "FIToFIPmtStsRpt", header() + transactions.join(""));
}

export const writeStatusRequest = (original: Original): string =>
  documentOf("pacs.028.001.03", "FIToFIPmtStsReq", `${header()}<TxInf>${originalXml(original)}</TxInf>`);

/** Summarises a pacs.002: for each payment the reason of its rejection, or else its status. */
export const outcomesIn = (xml: string): string =>
  Array.from(xml.matchAll(/<TxSts>(?:RJCT<.*?<Cd>)?(\w+)/g), ([, code]) => code).join(" ");
