/** What a soak has observed, in all its stretches. Every time is in milliseconds of the run: pauses do not count. */

export interface Plan {
  readonly seed: number;
  /** How long the run is to last in all. */
  readonly wantedMs: number;
  /** Longest time for which no payment may settle. */
  readonly maxStallMs: number;
  /** How long a process must have been watched before its growth is judged. */
  readonly growthWindowMs: number;
  /** The kinds that must each have happened. */
  readonly faults: readonly string[];
  readonly operations: readonly string[];
  /** Each must have had a process whose growth was judged. */
  readonly programs: readonly string[];
}

/** One value over time, of one process. */
export interface Series {
  readonly program: string;
  readonly name: string;
  /** Oldest first. */
  readonly points: readonly (readonly [at: number, value: number])[];
}

/** Bytes, descriptors, bytes, and milliseconds. */
export type Metric = "memory" | "files" | "disk" | "latency";

export interface FaultRecord {
  readonly kind: string;
  readonly began: number;
  readonly ended: number;
  /** `missed`: it could not be injected, or had no symptom. `open`: the stretch ended first. */
  readonly outcome: "happened" | "missed" | "open";
  readonly detail: string;
}

export interface Finding {
  readonly check: "answers" | "books" | "stalls" | "crashes";
  readonly at: number;
  readonly text: string;
}

export interface Summary {
  readonly plan: Plan;
  /** The length of each stretch. */
  readonly stretches: readonly number[];
  readonly series: Readonly<Record<Metric, readonly Series[]>>;
  readonly faults: readonly FaultRecord[];
  /** How often each kind was carried out. */
  readonly operations: ReadonlyMap<string, number>;
  readonly findings: readonly Finding[];
  readonly longestStallMs: number;
  /** The newest comparison of the books. It is final if no bank has sent anything since. */
  readonly audit: { readonly isFinal: boolean; readonly entries: number; readonly statements: number } | undefined;
}

export const totalOf = (stretches: readonly number[]): number => stretches.reduce((sum, ms) => sum + ms, 0);

/** Returns, for example, `42s`, `5m07s` or `2h05m`. */
export function formatSpan(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  const padded = (count: number) => String(Math.floor(count) % 60).padStart(2, "0");
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)}m${padded(seconds)}s`;
  return `${Math.floor(seconds / 3_600)}h${padded(seconds / 60)}m`;
}
