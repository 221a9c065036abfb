import fc from "fast-check";
import { SaxesParser } from "saxes";
import { expect, test } from "vitest";
import { currencyOf } from "../../../protocol/ledger/accounts/currencies.ts";
import type { PrivateFields } from "../private-fields.ts";
import { writeStatementEntry } from "./statement.ts";

test("nothing in a sender's payload adds an element to the receiver's statement, or breaks it", () => {
  const pieces = fc.constantFrom(
    "<Own/>",
    "</Ntry>",
    "&",
    "&lt;Own/&gt;",
    "\u0000",
    "𝄞".repeat(99),
    "\ud834",
    "]]>",
    "a",
  );
  fc.assert(
    fc.property(fc.string({ unit: pieces }), (text) => {
      const parties = `<Dbtr><Nm>${text}</Nm></Dbtr><DbtrAcct><IBAN>${text}</IBAN></DbtrAcct><RmtInf><Ustrd>${text}</Ustrd></RmtInf>`;
      const fields = { messageId: text, endToEndId: text, statedUetr: text, parties } as PrivateFields;
      const entry = { reference: "1", amount: 1n, date: 2027_01_08, uetr: text, agents: undefined, fields };
      const xml = writeStatementEntry({ ...entry, code: ["RCDT", "DMCT"] }, currencyOf("EUR")!);
      const parser = new SaxesParser();
      parser.on("opentag", ({ name }) => expect(name).not.toBe("Own"));
      parser.on("text", (value) => expect([...value].length).toBeLessThanOrEqual(140));
      parser.write(xml).close();
    }),
  );
});
