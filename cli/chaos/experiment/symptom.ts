/**
 * The symptom by which an experiment knows that its fault arrived, as its annotation declares it:
 * `round-trip +100ms, peer-disconnected or peer-unreachable`.
 */
import { formatMs, parseDuration } from "./duration.ts";

/** A log event that occurs, or a measure that rises by at least `threshold`. */
export interface Sign {
  readonly name: string;
  /** In the measure's unit; 1 for an event. */
  readonly threshold: number;
}

export interface Symptom {
  /** One sign of each list must be seen. */
  readonly required: readonly (readonly Sign[])[];
}

const usageUnits: Readonly<Record<string, number>> = {
  "": 1,
  n: 1e-9,
  u: 1e-6,
  m: 1e-3,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
};

/** Cores or bytes, as the metrics API writes them; undefined for another text. Unlike a spec, it counts nanocores. */
export function parseUsage(text: string): number | undefined {
  const [, number, unit = ""] = /^(\d+)(n|u|m|Ki|Mi|Gi)?$/.exec(text) ?? [];
  return number === undefined ? undefined : Number(number) * (usageUnits[unit] ?? 1);
}

/** Units: ms, starts of a container, cores, and bytes. */
const measures = {
  "round-trip": { parse: parseDuration, format: formatMs },
  restarts: { parse: (text: string) => (/^\d+$/.test(text) ? Number(text) : undefined), format: String },
  cpu: { parse: parseUsage, format: (cores: number) => `${Math.round(cores * 1_000)}m` },
  memory: { parse: parseUsage, format: (bytes: number) => `${Math.round(bytes / 2 ** 20)}Mi` },
} as const;
export type Measure = keyof typeof measures;

export const isMeasure = (name: string): name is Measure => Object.hasOwn(measures, name);

/** `round-trip +280 ms`, or the name of an event. */
export const describeSign = (name: string, amount: number): string =>
  isMeasure(name) ? `${name} +${measures[name].format(amount)}` : name;

export const symptomSyntax = `log events or rises of ${Object.keys(measures).join(", ")}, such as "round-trip +100ms, peer-disconnected or peer-unreachable"`;

/** Returns undefined for an invalid text. */
export function parseSymptom(written: string): Symptom | undefined {
  const text = written.trim().replace(/\s+/g, " ");
  const required = text.split(",").map((part) => part.trim().split(" or ").map(parseSign));
  const isComplete = (signs: readonly (Sign | undefined)[]): signs is Sign[] => !signs.includes(undefined);
  return required.every(isComplete) ? { required } : undefined;
}

function parseSign(text: string): Sign | undefined {
  const [, name, amount] = /^([a-z][a-z0-9-]*)(?: \+(\S+))?$/.exec(text) ?? [];
  if (name === undefined) return undefined;
  if (!isMeasure(name)) return amount === undefined ? { name, threshold: 1 } : undefined;
  const threshold = measures[name].parse(amount ?? "");
  return threshold !== undefined && threshold > 0 ? { name, threshold } : undefined;
}
