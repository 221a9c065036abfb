/** Parsers of command arguments: each parses a text, or throws a message that says what was expected. */
import { InvalidArgumentError } from "commander";
import { isName, nameRule } from "../cluster/object-name-validation.ts";

export interface OutputOptions {
  readonly output: "text" | "json";
}

export function parseSeconds(text: string): number {
  const value = Number(text);
  if (!(value > 0 && value <= 86_400)) throw new InvalidArgumentError("Use a number of seconds above 0.");
  return value;
}

export function parseCount(text: string): number {
  const value = Number(text);
  if (!/^\d{1,15}$/.test(text)) throw new InvalidArgumentError("Use a whole number.");
  return value;
}

export function parseTime(text: string): number {
  const time = Date.parse(text);
  if (Number.isNaN(time)) throw new InvalidArgumentError("Use a time such as 2026-12-24T18:00:00Z.");
  return time;
}

/** Returns the beginning of the day, ms since the Unix epoch. */
export function parseDay(text: string): number {
  const time = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(time) || !new Date(time).toISOString().startsWith(text))
    throw new InvalidArgumentError("Use a date such as 2026-12-24.");
  return time;
}

export function parseTimeOfDay(text: string): string {
  if (!/^([01]\d|2[0-3]):[0-5]\d$/.test(text)) throw new InvalidArgumentError("Use a time of day such as 18:00.");
  return text;
}

export function parseTimeZone(timeZone: string): string {
  try {
    return new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
  } catch {
    throw new InvalidArgumentError("Use a time zone such as Europe/Berlin.");
  }
}

export function parseUrl(text: string): string {
  const protocol = URL.parse(text)?.protocol;
  if (protocol !== "http:" && protocol !== "https:")
    throw new InvalidArgumentError("Use a URL such as https://host:8443.");
  return text;
}

export const collectUrls = (text: string, before: readonly string[] | undefined): readonly string[] => [
  ...(before ?? []),
  parseUrl(text),
];

export function parseName(text: string): string {
  if (!isName(text)) throw new InvalidArgumentError(nameRule);
  return text;
}

export function parsePerson(text: string): string {
  if (!/^[\w.-]{1,63}$/.test(text)) throw new InvalidArgumentError("Use a name from `swarm bank policy show`.");
  return text;
}

export function parsePort(text: string): number {
  if (!/^\d+$/.test(text) || Number(text) > 65_535) throw new InvalidArgumentError("Use a port up to 65535.");
  return Number(text);
}

/** Returns the duration in ms. */
function parseDays(text: string): number {
  const days = Number(text);
  if (!(days > 0 && days <= 36_500)) throw new InvalidArgumentError("Use a number of days above 0, at most 36500.");
  return Math.round(days * 86_400_000);
}

export const trustingPeriodOption = [
  "--trusting-period <days>",
  "how long a validator set is trusted after its newest known block, by this machine's clock; default: 14",
  parseDays,
] as const;

export function parseFingerprint(text: string): string {
  if (!/^[0-9a-f]{64}$/i.test(text))
    throw new InvalidArgumentError("Use the 64 hexadecimal digits that swarm proof anchor show prints.");
  return text.toLowerCase();
}
