/** Sanitizes a foreign text for display: one line, no control characters, at most 256 characters. */
export function sanitizeText(text: string): string {
  return text
    .slice(0, 1_024)
    .replace(/[\p{C}\p{Zl}\p{Zp}\s]+/gu, " ")
    .trim()
    .slice(0, 256);
}
