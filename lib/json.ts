/** Parses JSON; undefined when the text is malformed. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Parses JSON that differs from `JSON.stringify` of its value in white space only; otherwise returns undefined. That
 * excludes repeated keys and rounded numbers, which people and other parsers may read differently.
 */
export function parseUnambiguousJson(text: string): unknown {
  const value = tryParseJson(text);
  if (value === undefined) return undefined;
  return text.replaceAll(/("[^"\\]*(?:\\.[^"\\]*)*")|\s+/g, "$1") === JSON.stringify(value) ? value : undefined;
}
