/** Documents of every shape that the schemas admit, turned into payments that a ledger can settle today. */
import { generateDocument } from "../schemas/document-generator.ts";

export const payer = "QSWADEFFXXX";
export const payee = "QSWDSESSXXX";

const AGENTS = { InstgAgt: payer, DbtrAgt: payer, InstdAgt: payee, IntrmyAgt1: payee, CdtrAgt: payee } as const;

/** Pairs of elements in which the first requires the second, by message rules that no schema expresses. */
const ELEMENT_DEPENDENCIES = [
  ["ChrgsInf", "InstdAmt"],
  ["PrvsInstgAgt2", "PrvsInstgAgt1"],
  ["PrvsInstgAgt3", "PrvsInstgAgt2"],
  ["IntrmyAgt2", "IntrmyAgt1"],
  ["IntrmyAgt3", "IntrmyAgt2"],
  ...["PrvsInstgAgt", "PrvsInstgAgt1", "PrvsInstgAgt2", "PrvsInstgAgt3", "IntrmyAgt1", "IntrmyAgt2", "IntrmyAgt3"].map(
    (agent) => [`${agent}Acct`, agent] as const,
  ),
] as const;

/** The payment with this number in a message such as `pacs.008.001.08`; `day` has the form 2026-12-21. */
export function generatePaymentDocument(
  message: string,
  random: (below: number) => number,
  number: number,
  day: string,
): string {
  const [head = "", ...rest] = generateDocument(message, random).split(/(?=<CdtTrfTxInf>)/);
  const payments = rest.map((payment, at) => makeSettleable(payment, message, number, at));
  const sum = 12 * payments.length;
  const group = withAgents(removeElement(head, "XpryDtTm"), message)
    .replace(/(<MsgId>)[^<]*/, `$1D-${number}`)
    .replace(/(<NbOfTxs>)[^<]*/, `$1${payments.length}`)
    .replace(/(<CtrlSum>)[^<]*/, `$1${sum}`)
    .replace(/(<TtlIntrBkSttlmAmt Ccy="EUR">)[^<]*/, `$1${sum}`)
    .replace(/(<SttlmMtd>)[^<]*/, "$1CLRG");
  return [group, ...payments].join("").replace(/(<IntrBkSttlmDt>)[^<]*/g, `$1${day}`);
}

function makeSettleable(payment: string, message: string, number: number, at: number): string {
  const reference = `${number}-${at}`;
  const uetr = `7d3c5a10-${String(at).padStart(4, "0")}-4000-8000-${String(number).padStart(12, "0")}`;
  const plain = ["XpryDtTm", "SttlmTmReq", "XchgRate", "TxId"].reduce(removeElement, withAgents(payment, message));
  const named = plain
    .replace(/<EndToEndId>[^<]*<\/EndToEndId>/, `<EndToEndId>E-${reference}</EndToEndId><TxId>T-${reference}</TxId>`)
    .replace(/(<UETR>)[^<]*/, `$1${uetr}`)
    .replaceAll("<Cd>CHQB</Cd>", "<Cd>HOLD</Cd>");
  const dated = named.includes("<IntrBkSttlmDt>")
    ? named
    : named.replace("</IntrBkSttlmAmt>", "</IntrBkSttlmAmt><IntrBkSttlmDt></IntrBkSttlmDt>");
  return ELEMENT_DEPENDENCIES.reduce(
    (text, [one, other]) => (new RegExp(`<${other}[> ]`).test(text) ? text : removeElement(text, one)),
    dated,
  );
}

const removeElement = (text: string, element: string) =>
  text.replace(new RegExp(`<${element}>.*?</${element}>`, "g"), "");

function withAgents(text: string, message: string): string {
  const name = message.endsWith(".02") ? "BIC" : "BICFI";
  return Object.entries(AGENTS).reduce(
    (all, [agent, bic]) =>
      all.replace(
        new RegExp(`<${agent}><FinInstnId>(<${name}>[^<]*</${name}>)?`, "g"),
        `<${agent}><FinInstnId><${name}>${bic}</${name}>`,
      ),
    text,
  );
}
