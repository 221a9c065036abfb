const dayMs = 86_400_000;
/** The last answer. Callers ask for each payment of a block, and formatting takes a few microseconds. */
let last = { day: 0, text: "1970-01-01" };

/** Returns the UTC day of a time in ms since the Unix epoch, as `YYYY-MM-DD`. */
export function utcDayOf(time: number): string {
  const day = Math.floor(time / dayMs);
  if (day !== last.day) last = { day, text: new Date(time).toISOString().slice(0, 10) };
  return last.text;
}
