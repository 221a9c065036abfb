/**
 * Feeds a reader from the plain XML that banks send: names and attribute values in ASCII, namespaces, comments, the
 * five entities and character references. It knows no rule of ISO 20022 and refuses nothing. It stops before anything
 * else, well-formed or not, and before an XML signature. A differential test holds it to the general tokenizer.
 */
import { codeUnitsOf, GREATER_THAN, isAt, LESS_THAN, SLASH } from "../../code-units.ts";
import { NOT_XML } from "../../escape.ts";
import { childAt, UNKNOWN } from "../../schema-element-tree.ts";
import { type Attribute, CURRENCY, declaredPrefix, NO_ATTRIBUTES } from "../../xml-tag.ts";
import type { Reader } from "../message-from-xml-events.ts";

/** Longest token that may wait for its end, in UTF-16 units: it is scanned again with each piece of text. */
const MAX_UNREAD = 2 * 1024;
/** In one tag. Each is compared with all others. */
const MAX_ATTRIBUTES = 16;

const SPACE = "[ \\t\\r\\n]";
const NAME = "[A-Za-z_][\\w.-]*";
/** Printable ASCII without quotes and markup, and far shorter than the longest namespace that is admitted. */
const VALUE = "[ !#-%(-;=?-~]{0,256}";
const quoted = (pattern: string) => `(?:"${pattern}"|'${pattern}')`;
const setting = (name: string, pattern: string) => `(?:${SPACE}+${name}=${quoted(pattern)})`;

const DECLARATION = new RegExp(
  `\ufeff?(?:<\\?xml${setting("version", "1\\.0")}${setting("encoding", "(?:UTF|utf)-8")}?${setting("standalone", "(?:yes|no)")}?${SPACE}*\\?>)?`,
  "y",
);
const QUALIFIED_NAME = new RegExp(`${NAME}(?::${NAME})?`, "y");
const ASSIGNMENT = new RegExp(`=${quoted(VALUE)}`, "y");
/** The namespaces that XML reserves, and that of signatures. */
const SPECIAL_NAMESPACE = /w3\.org\/(?:XML\/1998|2000\/xmlns)|xmldsig/;
const XMLNS = "http://www.w3.org/2000/xmlns/";

const EXCLAMATION_MARK = 0x21;
const AMPERSAND = 0x26;
const COLON = 0x3a;
const CLOSING_BRACKET = 0x5d;

/** In place of a position: the token is incomplete, or not plain. */
const STOPPED = -1;

type UnresolvedAttribute = { -readonly [Key in keyof Attribute]: Attribute[Key] };

/**
 * Each `read…` method reports one whole token and returns the position after it, or reports nothing: `STOPPED`. `units`
 * are `codeUnitsOf` the text, so the reader must not call that function.
 */
export class FastTokenizer {
  /** The text from the first token that was not reported. */
  unread = "";
  private readonly reader: Reader;
  /** The prefixes of the open elements, outermost first. */
  private readonly prefixes: string[] = [];
  private depth = 0;
  private hasBegun = false;
  private hasRoot = false;

  constructor(reader: Reader) {
    this.reader = reader;
  }

  /** True if the text so far is a whole document. */
  get isComplete(): boolean {
    return this.hasRoot && this.depth === 0 && this.unread === "";
  }

  /** Reads text that was decoded from UTF-8. False if it cannot go on, or the reader has refused the document. */
  write(more: string): boolean {
    const text = this.unread + more;
    const { length } = text;
    const units = codeUnitsOf(text);
    let at = this.hasBegun ? 0 : endOf(DECLARATION, text, 0);
    // A declaration may still follow a byte order mark.
    this.hasBegun ||= at > 1;
    while (at < length) {
      const next = units[at] === LESS_THAN ? this.readMarkup(text, units, at) : this.readText(text, units, at);
      if (!this.reader.open) return false;
      if (next === STOPPED) break;
      this.hasBegun = true;
      at = next;
    }
    this.unread = this.hasBegun ? text.slice(at) : text;
    return at === length || this.mayBeIncomplete(text.slice(at));
  }

  /** Returns XML after which another tokenizer is in the state of this one, and can go on with `unread`. */
  context(): string {
    if (this.depth === 0) return this.hasRoot ? "<root/>" : "<!---->";
    const tags = this.prefixes.slice(0, this.depth).map((own, at) => {
      const bindings = this.reader.bindings.filter(({ depth }) => depth === at + 1);
      const declarations = bindings.map(({ prefix, uri }) => ` xmlns${prefix && ":"}${prefix}="${uri}"`);
      return `<${own}${own && ":"}${this.reader.nameAt(at + 1)}${declarations.join("")}>`;
    });
    return tags.join("");
  }

  /** False if the general tokenizer could already report a tag, or text outside the root, in what is unread. */
  private mayBeIncomplete(unread: string): boolean {
    if (unread.length > MAX_UNREAD) return false;
    return unread.startsWith("<") ? !unread.includes(">") : this.depth > 0 && !unread.includes("<");
  }

  private readText(text: string, units: Uint16Array, from: number): number {
    let at = skipSpace(units, from);
    if (this.depth === 0) return at > from ? at : STOPPED;
    if (units[at] === LESS_THAN && this.reader.ignoresSpace) return at;
    let isLiteral = true;
    for (at = from; units[at] !== LESS_THAN; at++) {
      const unit = units[at]!;
      if (unit === 0) return STOPPED;
      if (unit < 0x20 || unit === AMPERSAND || unit === CLOSING_BRACKET || unit >= 0xfffe) isLiteral = false;
    }
    const value = isLiteral ? text.slice(from, at) : decodeText(text.slice(from, at));
    if (value === undefined) return STOPPED;
    this.reader.addText(value);
    return at;
  }

  private readMarkup(text: string, units: Uint16Array, at: number): number {
    if (units[at + 1] === SLASH) return this.readEndTag(text, units, at + 2);
    if (units[at + 1] === EXCLAMATION_MARK) return skipComment(text, at);
    const end = this.readExpectedTag(text, units, at + 1);
    return end === STOPPED ? this.readStartTag(text, units, at + 1) : end;
  }

  private readEndTag(text: string, units: Uint16Array, from: number): number {
    const start = this.depth === 0 ? STOPPED : skipPrefix(units, from, this.prefixes[this.depth - 1]!);
    if (start === STOPPED) return STOPPED;
    const { current } = this.reader;
    const local = this.reader.nameAt(this.depth);
    if (current === UNKNOWN ? !text.startsWith(local, start) : !isAt(units, start, current.units)) return STOPPED;
    const end = skipSpace(units, start + (current === UNKNOWN ? local.length : current.units.length));
    if (units[end] !== GREATER_THAN) return STOPPED;
    this.depth -= 1;
    this.reader.closeTag();
    return end + 1;
  }

  /** Reads most tags without allocating: a child by the schema, with its parent's prefix and no attribute but `Ccy`. */
  private readExpectedTag(text: string, units: Uint16Array, from: number): number {
    const parent = this.reader.current;
    if (parent === UNKNOWN) return STOPPED;
    const prefix = this.prefixes[this.depth - 1]!;
    const start = skipPrefix(units, from, prefix);
    const child = start === STOPPED ? undefined : childAt(parent, units, start);
    // An element with open content may be a signature.
    if (child === undefined || child.content.isOpen) return STOPPED;
    const after = start + child.units.length;
    const end = units[after] === GREATER_THAN ? after + 1 : endOf(CURRENCY, text, after);
    if (end === STOPPED) return STOPPED;
    this.prefixes[this.depth++] = prefix;
    const value = end > after + 1 && text.slice(end - 5, end - 2);
    this.reader.openChild(child, value ? [{ name: "Ccy", prefix: "", local: "Ccy", uri: "", value }] : NO_ATTRIBUTES);
    return end;
  }

  private readStartTag(text: string, units: Uint16Array, from: number): number {
    let at = endOf(QUALIFIED_NAME, text, from);
    if (at === STOPPED || (this.hasRoot && this.depth === 0)) return STOPPED;
    const name = text.slice(from, at);
    const attributes: UnresolvedAttribute[] = [];
    let end = skipSpace(units, at);
    while (end > at && attributes.length < MAX_ATTRIBUTES) {
      const next = scanAttribute(text, end, attributes);
      if (next === STOPPED) break;
      at = next;
      end = skipSpace(units, at);
    }
    const isSelfClosing = units[end] === SLASH;
    if (isSelfClosing) end += 1;
    if (units[end] !== GREATER_THAN) return STOPPED;

    const prefix = prefixOf(name);
    const local = localOf(name, prefix);
    const uri = this.resolve(prefix, attributes);
    if (uri === undefined || local === "Sgntr" || !this.resolveAll(attributes)) return STOPPED;
    this.hasRoot = true;
    this.reader.openTag(
      { name, prefix, local, uri, isSelfClosing },
      attributes.length > 0 ? attributes : NO_ATTRIBUTES,
    );
    if (!isSelfClosing) this.prefixes[this.depth++] = prefix;
    else if (this.reader.open) this.reader.closeTag();
    return end + 1;
  }

  /** Returns the namespace of a prefix in a tag with these attributes; undefined if it is not declared. */
  private resolve(prefix: string, attributes: readonly Attribute[]): string | undefined {
    for (const attribute of attributes) if (declaredPrefix(attribute) === prefix) return attribute.value;
    const { bindings } = this.reader;
    for (let at = bindings.length - 1; at >= 0; at--) if (bindings[at]!.prefix === prefix) return bindings[at]!.uri;
    return prefix === "" ? "" : undefined;
  }

  /** Sets the namespaces of a tag's attributes; false if one has none, or declares one that is not plain. */
  private resolveAll(attributes: readonly UnresolvedAttribute[]): boolean {
    for (const attribute of attributes) {
      const declared = declaredPrefix(attribute);
      if (declared !== undefined) {
        if (!isPlainDeclaration(declared, attribute.value)) return false;
        attribute.uri = XMLNS;
      } else if (attribute.prefix !== "") {
        const uri = this.resolve(attribute.prefix, attributes);
        if (uri === undefined) return false;
        attribute.uri = uri;
      }
    }
    return true;
  }
}

const isPlainDeclaration = (prefix: string, uri: string): boolean =>
  (uri !== "" || prefix === "") && !prefix.startsWith("xml") && !uri.includes(" ") && !SPECIAL_NAMESPACE.test(uri);

const prefixOf = (name: string): string => name.slice(0, Math.max(0, name.indexOf(":")));
const localOf = (name: string, prefix: string): string => (prefix === "" ? name : name.slice(prefix.length + 1));

/** Adds an attribute to those of its tag. Two with one local name may be the same, whatever their prefixes. */
function scanAttribute(text: string, from: number, attributes: UnresolvedAttribute[]): number {
  const equals = endOf(QUALIFIED_NAME, text, from);
  const end = equals === STOPPED ? STOPPED : endOf(ASSIGNMENT, text, equals);
  if (end === STOPPED) return STOPPED;
  const name = text.slice(from, equals);
  const prefix = prefixOf(name);
  const local = localOf(name, prefix);
  for (const other of attributes) if (other.local === local) return STOPPED;
  attributes.push({ name, prefix, local, uri: "", value: text.slice(equals + 2, end - 1) });
  return end;
}

/** Returns the position after a sticky pattern. */
function endOf(pattern: RegExp, text: string, at: number): number {
  pattern.lastIndex = at;
  return pattern.test(text) ? pattern.lastIndex : STOPPED;
}

function skipSpace(units: Uint16Array, from: number): number {
  let at = from;
  while (units[at] === 0x20 || units[at] === 0x0a || units[at] === 0x0d || units[at] === 0x09) at += 1;
  return at;
}

function skipPrefix(units: Uint16Array, at: number, prefix: string): number {
  const { length } = prefix;
  if (length === 0) return at;
  for (let i = 0; i < length; i++) if (units[at + i] !== prefix.charCodeAt(i)) return STOPPED;
  return units[at + length] === COLON ? at + length + 1 : STOPPED;
}

function skipComment(text: string, at: number): number {
  const end = text.startsWith("<!--", at) ? text.indexOf("--", at + 4) : -1;
  return end >= 0 && text.startsWith("-->", end) && !NOT_XML.test(text.slice(at, end)) ? end + 3 : STOPPED;
}

const ENTITIES = new Map(Object.entries({ amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" }));
const CHARACTER_REFERENCE = /^#(?:\d{1,7}|x[\da-fA-F]{1,6})$/;

/** Returns text with its line ends and references replaced; undefined if it is not well-formed. */
function decodeText(written: string): string | undefined {
  if (NOT_XML.test(written) || written.includes("]]>")) return undefined;
  const text = written.includes("\r") ? written.replace(/\r\n?/g, "\n") : written;
  let decoded = "";
  let from = 0;
  for (let at = text.indexOf("&"); at >= 0; at = text.indexOf("&", from)) {
    const end = text.indexOf(";", at);
    const character = end < 0 ? undefined : characterOf(text.slice(at + 1, end));
    if (character === undefined) return undefined;
    decoded += text.slice(from, at) + character;
    from = end + 1;
  }
  return decoded + text.slice(from);
}

/** `reference` is what stands between `&` and `;`. */
function characterOf(reference: string): string | undefined {
  if (!CHARACTER_REFERENCE.test(reference)) return ENTITIES.get(reference);
  const code = Number(`0${reference.slice(1)}`);
  if (code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) return undefined;
  const character = String.fromCodePoint(code);
  return NOT_XML.test(character) ? undefined : character;
}
