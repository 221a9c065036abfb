/** Who pays whom, and for what, as plain texts for a desk. The roles are those of the payment's entry in a statement. */

import { unescapeXml } from "../iso20022/escape.ts";
import { childOf, readFragment, type Written } from "../iso20022/statement/conform.ts";
import { ownOrQuoted, rolesOf } from "../iso20022/statement/entry-details.ts";
import { type KnownPayment, movesMoney } from "./known-payment.ts";

/** The sender may run any program, and must not decide how large its receiver's page is. */
const MAX = { characters: 140, lines: 20 };

/** Returns the text at the first of the paths that has one. */
function textAt(parent: Written | undefined, ...paths: readonly string[]): string | undefined {
  const text = paths.map((path) => path.split("/").reduce(childOf, parent)?.text).find(Boolean);
  return text && [...unescapeXml(text).slice(0, 2 * MAX.characters)].slice(0, MAX.characters).join("");
}

function nameOf(written: Written | undefined): string | undefined {
  const party = childOf(written, "Pty") ?? childOf(written, "Agt") ?? written;
  return textAt(party, "Nm", "FinInstnId/Nm", "FinInstnId/BICFI", "FinInstnId/BIC");
}

const accountOf = (written: Written | undefined) => textAt(written, "Id/IBAN", "Id/Othr/Id", "Prxy/Id");

/** Each is undefined if the payment does not state it, was refused, or has lost its private fields. */
export function partiesOf({ record, fields }: KnownPayment) {
  if (fields === undefined || !movesMoney(record)) return undefined;
  const payment = readFragment(fields.terms + fields.parties);
  const find = rolesOf(payment);
  const lines = (ownOrQuoted(payment, "RmtInf")?.children ?? [])
    .slice(0, MAX.lines)
    .flatMap((line) => textAt({ ...line, children: [line] }, "Ustrd", "Strd/CdtrRefInf/Ref") ?? []);
  return {
    debtor: nameOf(find("Dbtr")),
    debtorAccount: accountOf(find("DbtrAcct")),
    creditor: nameOf(find("Cdtr")),
    creditorAccount: accountOf(find("CdtrAcct")),
    remittance: lines.length > 0 ? lines : undefined,
  };
}
