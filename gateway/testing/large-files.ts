/** Files of any size, each of which makes one kind of work for the gateway grow. */
import { longestRemittance, uetrAt, writeFile } from "./pacs008-fixtures.ts";

const shell = writeFile({ numberOfTransactions: "COUNT" });
const start = shell.indexOf("  <CdtTrfTxInf>");
const end = shell.indexOf("</FIToFICstmrCdtTrf>");
const payment = shell.slice(start, end).replace(uetrAt(1), "REFERENCE");

/** Makes a file of about this many bytes. */
type FileFactory = (bytes: number, messageId: string) => Buffer<ArrayBuffer>;

/** Repeats `one` until the size is reached. */
const filled =
  (before: string, one: (at: number) => string, after: string): FileFactory =>
  (bytes, messageId) => {
    const pieces: string[] = [];
    for (let size = before.length + after.length; size < bytes; size += pieces.at(-1)!.length)
      pieces.push(one(pieces.length));
    const head = before.replace("COUNT", String(pieces.length)).replace("FILE-1", messageId);
    return Buffer.from(`${head}${pieces.join("")}${after}`);
  };

/** Makes a file of payments, each changed by a function. */
const payments = (change: (text: string, at: number) => string) =>
  filled(
    shell.slice(0, start),
    (at) => change(payment.replace("REFERENCE", uetrAt(at + 1)).replace("TX-1<", `TX-${at + 1}<`), at),
    shell.slice(end),
  );

/** Builds a single-payment file in which `place` is replaced by `before`, as many `one` as fit, and `after`. */
function within(place: string, before: string, one: string, after: string): FileFactory {
  const file = writeFile();
  const at = file.indexOf(place);
  return filled(file.slice(0, at) + before, () => one, after + file.slice(at + place.length));
}

const remittance = "<RmtInf><Ustrd>Invoice 7</Ustrd></RmtInf>";
const wide = (one: string) => within(remittance, "<SplmtryData>", one, "</SplmtryData>");
const manyNames = Array.from({ length: 5_000 }, (_, at) => ` p:a${at}=""`).join("");

/** File factories, by the dimension in which the file is large. */
export const LARGE_FILES: Readonly<Record<string, FileFactory>> = {
  payments: payments((text) => text),
  "payments with all the details there is room for": payments((text) =>
    text.replace("Invoice 7", `${"Invoice &amp; 7 ".repeat(900)}`),
  ),
  "payments with the longest remittance": payments((text) => text.replace(remittance, longestRemittance)),
  "payments that are refused": payments((text) => text.replace("DE89", "DE00")),
  "payments of which every other is refused": payments((text, at) => (at % 2 ? text.replace("DE89", "DE00") : text)),
  "payments without a reference": payments((text) => text.replace(/<UETR>.*<\/UETR>/, "")),
  "deadlines, another for each payment": payments((text, at) =>
    text.replace("<ChrgBr>", `<SttlmTmReq><RjctTm>23:59:${at % 2 ? 58 : 59}Z</RjctTm></SttlmTmReq><ChrgBr>`),
  ),
  "payments with fields that are too long": payments((text) => text.replace("I-1<", `${"I".repeat(50_000)}<`)),
  "an empty element as a payment": within("  <CdtTrfTxInf>", "", "<CdtTrfTxInf/>", "  <CdtTrfTxInf>"),
  "a message id": within("FILE-1", "", "A", ""),
  "a message id in many parts": within("FILE-1", "", `<![CDATA[${"A".repeat(1_000)}]]>`, ""),
  "a group's payment type": within(
    "<SttlmInf>",
    "<PmtTpInf>",
    "<LclInstrm><Cd>A</Cd></LclInstrm>",
    "</PmtTpInf><SttlmInf>",
  ),
  "a payment with many elements": wide("<a/>"),
  "a payment with elements of many namespaces": wide(
    `<a xmlns="urn:${"a".repeat(900)}"/><b xmlns="urn:${"b".repeat(900)}"/>`,
  ),
  "elements as deep as they may be": wide(`${"<a>".repeat(40)}${"</a>".repeat(40)}`),
  "elements that are too deep": within("<GrpHdr>", "", "<a>", "<GrpHdr>"),
  attributes: wide(`<a${manyNames.replaceAll("p:", "")}/>`),
  "attributes of a long namespace": wide(`<a xmlns:p="${"u".repeat(20_000)}"${manyNames}/>`),
  entities: wide("<a>&amp;&#65;&lt;&#x41;</a>"),
  "undeclared entities": wide("&a;"),
  comments: wide("<!-- a -->"),
  "elements between comments": wide("<!-- a --><a/>"),
  instructions: wide("<?a b?><a/>"),
  "white space": wide(" \n"),
  "marks that are none": wide("<!a"),
  "ends that fit no beginning": wide("</a>"),
};
