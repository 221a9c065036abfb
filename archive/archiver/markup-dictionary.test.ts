import * as fc from "fast-check";
import { expect, test } from "vitest";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { maxGrowth, readShortened, writeShortened } from "./markup-dictionary.ts";

function shorten(content: Uint8Array): Uint8Array {
  const target = new Uint8Array(maxGrowth * content.length);
  return target.subarray(0, writeShortened(content, target, 0));
}

test("the first and the last markup stay where archives have stored them", () => {
  expect(toHex(shorten(Buffer.from('"version":"A</RtrChain>')))).toBe("f0010b41f81f0b");
});

test("of a customer's payment, the texts and less than a quarter of the markup are left", () => {
  const texts = ["Anna Schmidt", "Hauptstrasse", "Berlin", "DE", "DE89370400440532013000"];
  const party = (role: string) =>
    `<${role}><Nm>${texts[0]}</Nm><PstlAdr><StrtNm>${texts[1]}</StrtNm><TwnNm>${texts[2]}</TwnNm><Ctry>${texts[3]}</Ctry>` +
    `</PstlAdr></${role}><${role}Acct><Id><IBAN>${texts[4]}</IBAN></Id></${role}Acct>`;
  const fields = { version: "pacs.008.001.08", messageId: "", paymentType: "", terms: "<ChrgBr>SLEV</ChrgBr>" };
  const content = Buffer.from(JSON.stringify({ ...fields, parties: party("Dbtr") + party("Cdtr") }));
  const textBytes = 2 * texts.join("").length;
  expect(shorten(content).length - textBytes).toBeLessThan((content.length - textBytes) / 4);
});

test("any bytes come back, also references, and markup that is unknown or cut off", async () => {
  const markup = [
    "<Dbtr><Nm>",
    "</Nm><PstlAdr",
    "<",
    "<Unknown>",
    '","terms":"',
    '"',
    "</RtrChain>",
    "\xff",
    "\xf0\x00",
  ];
  const piece = fc.oneof(fc.constantFrom(...markup.map((each) => Buffer.from(each, "latin1"))), fc.uint8Array());
  await fc.assert(
    fc.property(fc.array(piece), (pieces) => {
      const content = Buffer.concat(pieces);
      expect(toHex(readShortened(shorten(content)))).toBe(toHex(content));
      expect(() => readShortened(content)).not.toThrow();
    }),
  );
});
