/** Which documents the fast tokenizer reads. That its results are right is in `differential.slow.test.ts`. */
import { expect, test } from "vitest";
import { writeFile, writeHeader } from "../../../testing/pacs008-fixtures.ts";
import { padded } from "../../../testing/xml-spellings.ts";
import { createCreditTransferParser, parseCreditTransfer } from "../parser.ts";

/** Parses in chunks, checks the result against the general tokenizer's, and returns which tokenizers read it. */
function readBy(xml: string, chunkBytes = 4_096): string {
  const bytes = Buffer.from(xml);
  const parser = createCreditTransferParser();
  for (let at = 0; at < bytes.length; at += chunkBytes) parser.push(bytes.subarray(at, at + chunkBytes));
  const result = parser.end();
  expect(result.kind).toBe("parsed");
  expect(result).toEqual(parseCreditTransfer(bytes, undefined, "general"));
  return parser.readBy;
}

const plain = writeFile();
const body = writeFile({ head: "" });
const large = writeFile({ payments: Array.from({ length: 100 }, () => ({ debtorName: "Jürgen 日本" })) });

test.each(
  Object.entries({
    "a declaration": plain,
    "a byte order mark": `\ufeff${plain}`,
    prefixes: plain.replace(/<(\/?)(?=\w)/g, "<$1p:").replace("xmlns=", "xmlns:p="),
    "an envelope and a header": `<s:E xmlns:s="urn:s">${writeHeader()}${body}</s:E>`,
    "indentation with CRLF": plain.replaceAll("><", ">\r\n\t<"),
    "references and comments": plain.replace("Erika", "&#xC4;&#214;&lt;<!-- a -->😀"),
    "supplementary data": plain.replace("</RmtInf>", '$&<SplmtryData><Envlp><a xmlns="urn:a"/></Envlp></SplmtryData>'),
    "many payments": large,
  }),
)("a document with %s needs no other tokenizer, wherever its chunks end", (_, xml) => {
  for (const chunkBytes of [1, 7, 4_096]) expect(readBy(xml, chunkBytes)).toBe("fast");
});

const signature = '<ds:Signature xmlns:ds="http://www.w3.org/2000/09/xmldsig#"/>';

test.each(
  Object.entries({
    "in the header": `<E>${writeHeader(undefined, `<Sgntr>${signature}</Sgntr>`)}${body}</E>`,
    "of an unknown form": `<E>${writeHeader(undefined, '<Sgntr><a xmlns="urn:a"/></Sgntr>')}${body}</E>`,
    "after the document": `<E>${body}${signature}</E>`,
    "with a disguised namespace": `<E>${body}${signature.replace("xmldsig", "xml&#100;sig")}</E>`,
    "in supplementary data": plain.replace("</RmtInf>", `$&<SplmtryData><Envlp>${signature}</Envlp></SplmtryData>`),
    "in a large file": `<E>${writeHeader(undefined, "<Sgntr/>")}${large.replace(/<\?.*\?>/, "")}</E>`,
  }),
)("a document with a signature %s is read by the general tokenizer alone", (_, xml) => {
  for (const chunkBytes of [1, 7, 4_096]) expect(readBy(xml, chunkBytes)).toBe("general");
});

test("a large file is not read again for something unusual at its end", () => {
  expect(readBy(large.replace("</FIToFICstmrCdtTrf>", "<?a b?>$&"))).toBe("both");
});

test("a long token is not scanned again with every chunk", () => {
  expect(readBy(padded(plain).replace("<GrpHdr>", `<!--${"a".repeat(3_000)}-->$&`), 7)).toBe("both");
});
