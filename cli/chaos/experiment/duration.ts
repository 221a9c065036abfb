/** Durations in the notation of Kubernetes and Chaos Mesh: `1m30s`, `150ms`, `-10m`. */
const units: Readonly<Record<string, number>> = {
  h: 3_600_000,
  m: 60_000,
  s: 1_000,
  ms: 1,
  us: 1e-3,
  µs: 1e-3,
  ns: 1e-6,
};
const part = /(\d+(?:\.\d+)?)(ms|us|µs|ns|h|m|s)/g;

/** Milliseconds; undefined for an invalid duration. */
export function parseDuration(text: string): number | undefined {
  const [, sign, rest = ""] = /^([+-]?)(.*)$/s.exec(text.trim()) ?? [];
  const parts = [...rest.matchAll(part)];
  if (parts.length === 0 || parts.map(([whole]) => whole).join("") !== rest) return undefined;
  const sum = parts.reduce((total, [, number, unit = ""]) => total + Number(number) * (units[unit] ?? 0), 0);
  return sign === "-" ? -sum : sum;
}

/** Formats a duration for people: `1.2 s`, `340 ms`. */
export const formatMs = (ms: number): string => (ms < 1_000 ? `${Math.round(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`);
