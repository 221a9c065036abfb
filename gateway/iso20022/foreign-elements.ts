/**
 * Keeps elements of other namespaces, as found in supplementary data, unchanged: prefixes, attributes and white space
 * included, since they may be signed. Namespace declarations of surrounding elements are added where needed.
 */
import { escapeCharacter } from "./escape.ts";
import type { Attribute, Tag } from "./tokenizers/tag.ts";
import type { XmlBuffer } from "./xml-buffer.ts";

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
  /** Finishes the element after its last tag was closed. */
  end(): void;
}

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
  const need = (prefix: string): void => {
    if (prefix === "xml") return;
    const binding = bindings.findLast((one) => one.prefix === prefix);
    if (binding !== undefined && binding.depth >= depth) return;
    const uri = binding?.uri ?? "";
    if (prefix !== "" || uri !== around) needed.set(prefix, uri);
  };

  return {
    open(tag, attributes) {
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
    },
  };
}

const escapeAttribute = (text: string): string => text.replace(/[&<"\t\n\r]/g, escapeCharacter);
