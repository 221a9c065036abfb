/** A payment's `PmtTpInf`, which its group may state in whole or in part. */

/** In the schemas' order. */
const CHILDREN = ["InstrPrty", "ClrChanl", "SvcLvl", "LclInstrm", "CtgyPurp"];

/** Returns all elements of one name, which are adjacent; empty if there is none. */
function elementsIn(xml: string, name: string): string {
  const start = xml.indexOf(`<${name}>`);
  return start < 0 ? "" : xml.slice(start, xml.lastIndexOf(`</${name}>`) + name.length + 3);
}

/** Returns a transaction's `paymentType` with what only its group states. By this it is both checked and delivered. */
export function mergePaymentType(own: string, ofGroup: string): string {
  if (ofGroup === "") return own;
  const start = own.indexOf("<PmtTpInf>");
  if (start < 0) return own + ofGroup;
  const children = CHILDREN.map((name) => elementsIn(own, name) || elementsIn(ofGroup, name));
  return `${own.slice(0, start)}<PmtTpInf>${children.join("")}</PmtTpInf>`;
}
