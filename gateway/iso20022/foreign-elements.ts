/**
 * Keeps elements of other namespaces, as found in supplementary data, unchanged: prefixes, attributes and white space
 * included, since they may be signed. Namespace declarations of surrounding elements are added where needed.
 */
import { escapeCharacter } from "./escape.ts";
import type { XmlBuffer } from "./xml-buffer.ts";
import { type Attribute, declaredPrefix, type Tag } from "./xml-tag.ts";

/** A namespace declaration in scope, with the depth of its element. */
export interface Binding {
  readonly depth: number;
  readonly prefix: string;
  readonly uri: string;
}

/** Keeps one element of another namespace with everything inside it. */
export interface ForeignElement {
  open(tag: Tag, attributes: readonly Attribute[]): void;
  text(text: string): void;
  close(): void;
  /** Finishes the element after its last tag was closed. Returns false unless all its tags are portable. */
  end(): boolean;
}

/** Valid in the fourth edition of XML 1.0 too, which expat and Java read. Java refuses more than 1,000 characters. */
const PORTABLE_NAME = /^[\w.:\-À-ÖØ-öø-ÿ]{1,255}$/;
/** The characters of RFC 3986: Python's ElementTree refuses a brace. */
const PORTABLE_URI = /^[\w.~:/?#[\]@!$&'()*+,;=%-]{0,255}$/;
/** With namespace declarations. Java 24 refuses more than 200. */
const MAX_ATTRIBUTES = 128;

export const NOT_PORTABLE = `a name is not Latin-1, a namespace is no URI, either is longer than 255 characters, or an element has more than ${MAX_ATTRIBUTES} attributes`;

const isPortableBinding = (prefix: string, uri: string): boolean =>
  PORTABLE_URI.test(uri) && (prefix === "" || (uri !== "" && PORTABLE_NAME.test(`xmlns:${prefix}`)));

function isPortableAttribute(attribute: Attribute): boolean {
  const prefix = declaredPrefix(attribute);
  return prefix === undefined ? PORTABLE_NAME.test(attribute.name) : isPortableBinding(prefix, attribute.value);
}

/** True if all common XML parsers read the tag. With another one, a sender could stop the receiver's feed reader. */
export const isPortableTag = (name: string, attributes: readonly Attribute[]): boolean =>
  PORTABLE_NAME.test(name) && attributes.length <= MAX_ATTRIBUTES && attributes.every(isPortableAttribute);

/** Namespace of `xsi:type`, whose value also uses a prefix. */
export const XSI = "http://www.w3.org/2001/XMLSchema-instance";

/** `bindings`: those in scope, kept current by the caller; `depth`: the element's; `around`: the parent's namespace. */
export function createForeignElement(
  kept: XmlBuffer,
  bindings: readonly Binding[],
  depth: number,
  around: string,
): ForeignElement {
  const needed = new Map<string, string>();
  const endTags: string[] = [];
  let declare: ((piece: string) => void) | undefined;
  let isPortable = true;
  let firstAttributes: number | undefined;
  const need = (prefix: string): void => {
    if (prefix === "xml") return;
    const binding = bindings.findLast((one) => one.prefix === prefix);
    if (binding !== undefined && binding.depth >= depth) return;
    const uri = binding?.uri ?? "";
    if (prefix !== "" || uri !== around) needed.set(prefix, uri);
  };

  return {
    open(tag, attributes) {
      isPortable &&= isPortableTag(tag.name, attributes);
      firstAttributes ??= attributes.length;
      need(tag.prefix);
      kept.push(`<${tag.name}`);
      // The declarations that the first tag needs are known only at its end.
      declare ??= kept.reserve();
      for (const { name, prefix, local, uri, value } of attributes) {
        if (prefix !== "" && prefix !== "xmlns") need(prefix);
        if (uri === XSI && local === "type") need(value.slice(0, Math.max(0, value.indexOf(":"))).trim());
        kept.push(` ${name}="${escapeAttribute(value)}"`);
      }
      kept.push(tag.isSelfClosing ? "/>" : ">");
      endTags.push(tag.isSelfClosing ? "" : `</${tag.name}>`);
    },
    text: (text) => kept.push(text.replace(/[&<>\r]/g, escapeCharacter)),
    close: () => kept.push(endTags.pop()!),
    end() {
      const declarations = [...needed].map(
        ([prefix, uri]) => ` xmlns${prefix === "" ? "" : ":"}${prefix}="${escapeAttribute(uri)}"`,
      );
      declare?.(declarations.join(""));
      const hasRoom = firstAttributes! + needed.size <= MAX_ATTRIBUTES;
      return isPortable && hasRoom && needed.entries().every(([prefix, uri]) => isPortableBinding(prefix, uri));
    },
  };
}

const escapeAttribute = (text: string): string => text.replace(/[&<"\t\n\r]/g, escapeCharacter);
