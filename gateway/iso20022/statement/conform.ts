/**
 * Copies parts of a payment's XML into a document of another message or version. The sender wrote that XML, perhaps
 * with a program of its own, so only what the target's schema admits is copied, and the result is always valid.
 */
import { unescapeXml, xmlCharacters } from "../escape.ts";
import type { Element } from "../schema-element-tree.ts";

/** An element as its sender wrote it. `text` is still escaped. */
export interface Written {
  readonly name: string;
  readonly currency: string | undefined;
  readonly children: Written[];
  readonly text: string;
}

/** Gateways write no other attribute, and no prefix. */
const TAG = /<(\/?)([A-Za-z0-9]{1,35})(?: Ccy="([A-Z]{3})")?>([^<]*)/g;

const emptyElement = (name: string, currency?: string, text = ""): Written => ({ name, currency, children: [], text });

/** Returns an element without a name around those of a fragment. It never throws, whatever the text is. */
export function readFragment(xml: string): Written {
  const open = [emptyElement("")];
  TAG.lastIndex = 0;
  // A statement has some fifty tags for each entry, and `matchAll` would allocate much more for each.
  for (let tag = TAG.exec(xml); tag; tag = TAG.exec(xml)) {
    const name = tag[2]!;
    // It comes last, and may hold elements of any name.
    if (name === "SplmtryData") break;
    if (tag[1] === "") {
      const element = emptyElement(name, tag[3], tag[4]);
      open.at(-1)!.children.push(element);
      open.push(element);
    } else if (open.length > 1) open.pop();
  }
  return open[0]!;
}

/** Returns the first child of this name. */
export const childOf = (parent: Written | undefined, name: string): Written | undefined =>
  parent?.children.find((child) => child.name === name);

/** Names that versions before 2013 had. */
const RENAMED: Readonly<Record<string, string>> = { BIC: "BICFI", BICOrBEI: "AnyBIC" };

/**
 * Returns the XML of `written` as the element `name` of the type that `target` has; "" if nothing valid remains. What
 * the type does not admit is left out. Its depth is that of the schema at most.
 */
export function conform(written: Written | undefined, target: Element, name = target.name): string {
  if (written === undefined) return "";
  const { value, currency } = target.content;
  const content = value === undefined ? conformChildren(written, target) : conformText(written.text, target);
  if (content === "") return "";
  if (currency === undefined) return `<${name}>${content}</${name}>`;
  return written.currency === undefined ? "" : `<${name} Ccy="${written.currency}">${content}</${name}>`;
}

function conformChildren({ children }: Written, { content }: Element): string {
  const found = Map.groupBy(children, ({ name }) => content.children.get(name) ?? renamedIn(content.children, name));
  let xml = "";
  for (const target of content.inOrder) {
    let copies = 0;
    for (const child of found.get(target) ?? []) {
      const copy = conform(child, target);
      if (copy === "") continue;
      if (content.isChoice) return copy;
      xml += copy;
      if (++copies === target.maxOccurs) break;
    }
    if (!content.isChoice && copies === 0 && content.required[target.order] === target.order) return "";
  }
  return xml;
}

const renamedIn = (children: ReadonlyMap<string, Element>, name: string) =>
  Object.hasOwn(RENAMED, name) ? children.get(RENAMED[name]!) : undefined;

/** Later versions allow longer free texts, which are cut. A part of a code or an identifier would name something else. */
function conformText(escaped: string, { content }: Element): string {
  const { admits, maxLength = Number.POSITIVE_INFINITY } = content.value!;
  const xml = xmlCharacters(unescapeXml(escaped), maxLength);
  return admits(unescapeXml(xml)) ? xml : "";
}
