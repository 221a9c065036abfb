/** Formats ms since the Unix epoch as RFC 3339 with seconds; a value that is no time gives the epoch. */
export function formatTime(ms: number): string {
  const inRange = Number.isFinite(ms) ? Math.max(0, Math.min(ms, 8.64e15)) : 0;
  return new Date(inRange).toISOString().replace(/\.\d+Z$/, "Z");
}

/** Parses a time to ms since the Unix epoch; 0 when the text is no time. */
export function parseTime(text: string): number {
  const parsed = Date.parse(text);
  return Number.isNaN(parsed) ? 0 : parsed;
}
