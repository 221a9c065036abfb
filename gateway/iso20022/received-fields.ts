/**
 * Checks private fields before they are delivered. Their sender may run any program, and XML that closes its
 * transaction could show the receiver a payment that never settled.
 */
import { SaxesParser } from "saxes";
import type { RecordType } from "../../protocol/codec/record-types.ts";
import { codeUnitsOf, GREATER_THAN, isAt, LESS_THAN, SLASH } from "./code-units.ts";
import { namespaceOf, type Version, versionOf } from "./document.ts";
import { NOT_XML } from "./escape.ts";
import { isPortableTag } from "./foreign-elements.ts";
import { ORDER_TYPES, orderTypeOf } from "./message-table.ts";
import { type PrivateFields, readPrivateFields } from "./private-fields.ts";
import { childAt, type Element, elementAt, treeOf } from "./schema-element-tree.ts";
import { CURRENCY } from "./xml-tag.ts";

interface Layout {
  readonly recordType: RecordType;
  readonly root: Element;
  readonly transaction: Element;
  /** The element that holds the transaction. */
  readonly list: Element;
}

const layouts = new Map<Version, Layout>();

function layoutOf(version: Version): Layout | undefined {
  const known = layouts.get(version);
  if (known !== undefined) return known;
  const type = orderTypeOf(version);
  const root = treeOf(namespaceOf(version))?.content.inOrder[0];
  if (type === undefined || root === undefined) return undefined;
  const path = type.paths.transaction.split("/");
  const layout = {
    recordType: type.recordType,
    root,
    transaction: elementAt(root, path),
    list: elementAt(root, path.slice(0, -1)),
  };
  return layouts.set(version, layout).get(version);
}

/** Returns the message in which a record without usable fields is delivered. */
export function usualVersionOf(recordType: RecordType): Version {
  const type = ORDER_TYPES.find((one) => one.recordType === recordType);
  if (type === undefined) throw new Error(`a record of type ${recordType} is never delivered`);
  return versionOf(type.kind, type.usualVersion);
}

/** Entities that this gateway does not write. */
const UNKNOWN_ENTITY = /&(?!amp;|lt;|gt;|quot;|#13;)/;

/**
 * True if the fields are of a message that fits the record's type, and their XML is well-formed and has only elements
 * that the schema has at their place. Their order and texts are not checked.
 */
function isDeliverable(fields: PrivateFields, recordType: RecordType): boolean {
  const layout = layoutOf(fields.version);
  if (layout?.recordType !== recordType) return false;
  const { instructionId = "", endToEndId = "", transactionId = "", clearingSystemReference = "" } = fields;
  return (
    !NOT_XML.test(instructionId) &&
    !NOT_XML.test(endToEndId) &&
    !NOT_XML.test(transactionId) &&
    !NOT_XML.test(clearingSystemReference) &&
    isFragment(fields.groupDetails ?? "", layout.root, "group-details") &&
    isFragment(fields.paymentType, layout.transaction, "paymentType") &&
    (recordType === "notice"
      ? isFragment(fields.terms, layout.list, "list-details")
      : isFragment(fields.terms, layout.transaction, "terms")) &&
    isFragment(fields.parties, layout.transaction, "parties")
  );
}

/** Reads the fields that another bank wrote; undefined unless they are deliverable. */
export function readReceivedFields(content: Uint8Array, recordType: RecordType = "customer-transfer") {
  const fields = readPrivateFields(content);
  return fields && isDeliverable(fields, recordType) ? fields : undefined;
}

/** Returns a child of the innermost open element, if it may stand there: those of the first must belong to `part`. */
function admitted(child: Element | undefined, depth: number, part: string): Element | undefined {
  return depth > 0 || (child?.use.part ?? child?.use.role) === part ? child : undefined;
}

/** The elements that are open in a fragment, by depth. All scans share it. */
const opened: Element[] = [];

/** Scans the plain tags that the reader keeps, which costs a fraction of parsing them. */
function isFragment(xml: string, parent: Element, part: string): boolean {
  if (xml === "") return true;
  if (xml[0] !== "<") return false;
  const units = codeUnitsOf(xml);
  const { length } = xml;
  let depth = 0;
  opened[0] = parent;
  for (let at = 0; at < length; at++) {
    if (units[at] !== LESS_THAN) continue;
    const inner = opened[depth]!;
    if (units[at + 1] === SLASH) {
      if (depth-- === 0 || !isAt(units, at + 2, inner.units)) return false;
      at += 2 + inner.units.length;
      if (units[at] !== GREATER_THAN) return false;
      continue;
    }
    const child = admitted(childAt(inner, units, at + 1), depth, part);
    if (child === undefined) return false;
    at += 1 + child.units.length;
    CURRENCY.lastIndex = at;
    if (units[at] !== GREATER_THAN && !CURRENCY.test(xml)) return false;
    if (child.content.isOpen) return isFragmentWithSupplement(xml, parent, part);
    opened[++depth] = child;
  }
  return depth === 0 && !NOT_XML.test(xml) && !xml.includes("]]>") && !(xml.includes("&") && UNKNOWN_ENTITY.test(xml));
}

/** Deeper than the reader admits. */
const MAX_DEPTH = 48;

/** Supplementary data may hold any element, with prefixes and attributes. */
function isFragmentWithSupplement(xml: string, parent: Element, part: string): boolean {
  if (/<[!?]/.test(xml)) return false;
  const open: Element[] = [];
  const sax = new SaxesParser({ xmlns: true, position: false });
  sax.on("opentag", ({ name, uri, attributes }) => {
    if (!isPortableTag(name, Object.values(attributes))) sax.fail("other parsers may refuse the tag");
    const inner = open.at(-1);
    if (inner === undefined) return void open.push(parent);
    const child = inner.content.isOpen
      ? inner
      : uri === "" && admitted(inner.content.children.get(name), open.length - 1, part);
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
