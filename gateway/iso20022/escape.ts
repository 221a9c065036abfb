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
  xml.replace(/&[^;]+;/g, (entity) => CHARACTERS.get(entity) ?? entity);

/** Writes an element with this text, or nothing without one. */
export function optionalXml(name: string, value: string | undefined): string {
  return value === undefined ? "" : `<${name}>${escapeXml(value)}</${name}>`;
}

const FORBIDDEN = /[^\t\n\r\u0020-\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/gu;

/** Drops characters that XML 1.0 cannot hold and cuts the text to a length; for text that did not come from XML. */
export function xmlText(text: string, maxLength: number): string {
  return escapeXml(text.replace(FORBIDDEN, "").slice(0, maxLength));
}
