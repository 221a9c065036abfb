/** What is counted in a pod's process, and how the preload in it is asked. */
import type { Profiler } from "node:inspector";
import type { loadNames, programs } from "../names.ts";

export type Program = (typeof programs)[number];

export type LoadName = (typeof loadNames)[number];

/** The counters, with the titles of their columns. docs/internals/speed-checks.md defines them. */
export const counterTitles = {
  promises: "promises",
  heapBytes: "heap, B",
  copies: "copies",
  copiedBytes: "copied, B",
  hashes: "hashes",
  rows: "rows",
  signatures: "signatures",
  verifications: "verifications",
  durableWrites: "durable writes",
} as const;

export type Counter = keyof typeof counterTitles;
export type Counts = Readonly<Record<Counter, number>>;

export const counters = Object.keys(counterTitles) as readonly Counter[];

export const countsOf = (valueFor: (counter: Counter) => number) =>
  Object.fromEntries(counters.map((counter) => [counter, valueFor(counter)])) as Counts;

/** A function in a program's file. `line` counts from 1. */
export interface Frame {
  readonly name: string;
  readonly file: string;
  readonly line: number;
}

/** A share of a counter, with the function that caused it and then its caller. */
export interface Site {
  readonly counter: Counter;
  readonly frames: readonly Frame[];
  readonly amount: number;
}

/** The preload's commands, with their results. */
export interface Results {
  /** The counts since the previous `take`. */
  readonly take: Counts;
  /** Begins to note the sites of all counters but the heap, of which the notes take much. */
  readonly traceCalls: null;
  readonly traceHeap: null;
  /** Ends either trace. */
  readonly takeSites: readonly Site[];
  readonly startProfile: null;
  /** The content of a `.cpuprofile`. */
  readonly takeProfile: Profiler.Profile;
}

/** Where a process takes commands: an abstract socket, which leaves no file. */
export const socketOf = (pid: number) => `\0swarm-cost-${pid}`;
