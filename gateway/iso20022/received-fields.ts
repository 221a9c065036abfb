/**
 * Checks private fields before they are delivered. Their sender may run any program, and XML that closes its
 * transaction could show the receiver a payment that never settled.
 */
import { SaxesParser } from "saxes";
import type { RecordType } from "../../protocol/codec/record-types.ts";
import { ORDER_TYPES, orderTypeOf } from "./message-table.ts";
import { namespaceOf, type Version, versionOf } from "./pacs008/types.ts";
import type { PrivateFields } from "./private-fields.ts";
import { type Element, treeOf } from "./schema-element-tree.ts";

interface Layout {
  readonly recordType: RecordType;
  readonly root: Element;
  readonly transaction: Element;
}

const layouts = new Map<Version, Layout>();

function layoutOf(version: Version): Layout | undefined {
  if (layouts.has(version)) return layouts.get(version);
  const type = orderTypeOf(version);
  const root = treeOf(namespaceOf(version))?.content.inOrder[0];
  if (type === undefined || root === undefined) return undefined;
  const transaction = type.paths.transaction
    .split("/")
    .reduce((parent, name) => parent.content.children.get(name)!, root);
  return layouts.set(version, { recordType: type.recordType, root, transaction }).get(version);
}

/** Returns the message in which a record without usable fields is delivered. */
export function usualVersionOf(recordType: RecordType): Version {
  const type = ORDER_TYPES.find((one) => one.recordType === recordType);
  if (type === undefined) throw new Error(`a record of type ${recordType} is never delivered`);
  return versionOf(type.kind, type.usualVersion);
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: these are the characters that XML forbids.
const NOT_XML = /[\0-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]/;
/** Entities that this gateway does not write. */
const UNKNOWN_ENTITY = /&(?!amp;|lt;|gt;|quot;|#13;)/;
const CURRENCY = /^ Ccy="[A-Z]{3}"$/;

/**
 * True if the fields are of a message that fits the record's type, and their XML is well-formed and has only elements
 * that the schema has at their place. Their order and texts are not checked.
 */
export function isDeliverable(fields: PrivateFields, recordType: RecordType): boolean {
  const layout = layoutOf(fields.version);
  if (layout?.recordType !== recordType) return false;
  const { instructionId = "", endToEndId = "", transactionId = "", clearingSystemReference = "" } = fields;
  return (
    !NOT_XML.test(instructionId + endToEndId + transactionId + clearingSystemReference) &&
    isFragment(fields.groupDetails ?? "", layout.root, "group-details") &&
    isFragment(fields.paymentType, layout.transaction, "paymentType") &&
    isFragment(fields.terms, layout.transaction, "terms") &&
    isFragment(fields.parties, layout.transaction, "parties")
  );
}

/** Returns the child of the innermost open element. Those of the first must belong to `part`. */
function childOf(open: readonly Element[], name: string, part: string): Element | undefined {
  const child = open[open.length - 1]!.content.children.get(name);
  return open.length > 1 || (child?.use.part ?? child?.use.role) === part ? child : undefined;
}

/** Scans the plain tags that the reader keeps, which costs a fraction of parsing them. */
function isFragment(xml: string, parent: Element, part: string): boolean {
  if (xml === "") return true;
  if (xml[0] !== "<") return false;
  const open = [parent];
  for (let at = xml.indexOf("<"), end = 0; at >= 0; at = xml.indexOf("<", end)) {
    if (xml.charCodeAt(at + 1) === 47) {
      if (open.length === 1 || !xml.startsWith(open.pop()!.end, at)) return false;
      end = at + 2;
      continue;
    }
    end = xml.indexOf(">", at);
    const hasCurrency = xml.charCodeAt(end - 1) === 34 && CURRENCY.test(xml.slice(end - 10, end));
    const child = end < 0 ? undefined : childOf(open, xml.slice(at + 1, hasCurrency ? end - 10 : end), part);
    if (child === undefined) return false;
    if (child.content.isOpen) return isFragmentWithSupplement(xml, parent, part);
    open.push(child);
  }
  return (
    open.length === 1 && !NOT_XML.test(xml) && !xml.includes("]]>") && !(xml.includes("&") && UNKNOWN_ENTITY.test(xml))
  );
}

/** Deeper than the reader admits. */
const MAX_DEPTH = 48;

/** Supplementary data may hold any element, with prefixes and attributes. */
function isFragmentWithSupplement(xml: string, parent: Element, part: string): boolean {
  if (/<[!?]/.test(xml)) return false;
  const open: Element[] = [];
  const sax = new SaxesParser({ xmlns: true, position: false });
  sax.on("opentag", ({ name, uri }) => {
    const inner = open.at(-1);
    if (inner === undefined) return void open.push(parent);
    const child = inner.content.isOpen ? inner : uri === "" && childOf(open, name, part);
    if (!child || open.push(child) > MAX_DEPTH) sax.fail("the element is not admitted");
  });
  sax.on("closetag", () => void open.pop());
  try {
    sax.write(`<Part>${xml}</Part>`).close();
    return true;
  } catch {
    return false;
  }
}
