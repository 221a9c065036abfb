// biome-ignore lint/suspicious/noControlCharactersInRegex: these are the characters that XML forbids.
export const NOT_XML = /[\0-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]/;

const SPECIAL = /[&<>"\r]/;
const EACH = /[&<>"\r]/g;

/** Escapes text for element content and for attribute values in double quotes. */
export function escapeXml(text: string): string {
  // The test is cheaper than a replacement, and nearly every value needs none.
  return SPECIAL.test(text) ? text.replace(EACH, escapeCharacter) : text;
}

const ENTITIES: Readonly<Record<string, string>> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" };

export const escapeCharacter = (character: string): string => ENTITIES[character] ?? `&#${character.charCodeAt(0)};`;

const CHARACTERS = new Map([...'&<>"\r'].map((character) => [escapeCharacter(character), character]));

/** Reverses `escapeXml`. */
export const unescapeXml = (xml: string): string =>
  xml.includes("&") ? xml.replace(/&[^;]+;/g, (entity) => CHARACTERS.get(entity) ?? entity) : xml;

/** By name. Building them for each value would be a fifth of a report's garbage. */
const tags = new Map<string, { readonly start: string; readonly end: string }>();

/** Writes an element around XML. `name` is a constant of the program. */
export function elementXml(name: string, inner: string): string {
  const { start, end } = tags.get(name) ?? tags.set(name, { start: `<${name}>`, end: `</${name}>` }).get(name)!;
  return start + inner + end;
}

/** Writes an element with this text, or nothing without one. */
export const optionalXml = (name: string, value: string | undefined): string =>
  value === undefined ? "" : elementXml(name, escapeXml(value));

const FORBIDDEN = /[^\t\n\r\u0020-\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/gu;

/** Drops characters that XML 1.0 cannot hold and cuts the text to a length; for text that did not come from XML. */
export function xmlText(text: string, maxLength: number): string {
  return escapeXml(text.replace(FORBIDDEN, "").slice(0, maxLength));
}

/** Like `xmlText`, but counts characters as XML Schema does, and never cuts one in half. */
export function xmlCharacters(text: string, characters: number): string {
  const allowed = text.replace(FORBIDDEN, "");
  if (allowed.length <= characters) return escapeXml(allowed);
  return escapeXml([...allowed.slice(0, 2 * characters)].slice(0, characters).join(""));
}
