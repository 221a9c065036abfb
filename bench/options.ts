/** The options with which a figure is measured, and their defaults. */
import { resolve } from "node:path";
import { z } from "zod";
import { maxLinks } from "../protocol/ledger/state/links/state.ts";
import { loadNames, programs, scenarioNames } from "./names.ts";

const count = z.coerce.number().int().positive();
const positive = z.coerce.number().positive();
const path = z.string().transform((text) => resolve(text));
const list = z.string().transform((text) => text.split(","));
const secondsPer: Readonly<Record<string, number>> = { m: 60, h: 3_600, d: 86_400 };
const ageSeconds = z
  .string()
  .transform((text) => Number(text.slice(0, -1)) * (secondsPer[text.slice(-1)] ?? 0))
  .refine((seconds) => seconds > 0 && seconds <= 5 * 86_400, "expected a time such as 30m, 6h or 1d, at most 5d");

const figureName = z.enum([
  "documents",
  "bounds",
  "cost",
  "start",
  "singles",
  "files",
  "alone",
  "wan",
  "roles",
  "age",
  "join",
  "scale",
  "operator",
  "hub",
  "shards",
  "statements",
  "groups",
]);
export type FigureName = z.infer<typeof figureName>;

export const schema = z.object({
  figure: figureName.default("documents"),
  runs: count.default(3),
  seconds: positive.optional(),
  warmup: z.coerce.number().nonnegative().optional(),
  json: path.optional(),
  directory: path.prefault(".bench"),
  profile: path.optional(),
  scenario: list.pipe(z.array(z.enum(scenarioNames))).prefault("post,grpc"),
  window: count.optional(),
  rate: positive.max(20_000).optional(),
  peer: z.string().optional(),
  "peer-connections": count.optional(),
  sweep: path.optional(),
  write: path.optional(),
  load: list.pipe(z.array(z.enum(loadNames))).prefault(loadNames.join()),
  record: z.boolean().default(false),
  sites: z.enum(programs).optional(),
  again: z.boolean().default(false),
  "max-minutes": positive.max(10_000).optional(),
  long: z.boolean().default(false),
  honest: z.boolean().default(false),
  age: ageSeconds.prefault("1h"),
  soak: positive.default(0.5),
  swarms: count.default(300),
  shards: count.min(2).max(maxLinks).default(200),
  counts: list.pipe(z.array(z.string().transform(Number).pipe(z.int().min(1).max(8)))).prefault("1,2,4"),
  seats: count.max(7).default(1),
  payments: count.max(2_000_000).default(500_000),
  banks: count.min(3).max(1_000).default(50),
  rounds: count.default(96),
});

/** Paths are absolute. `age` is in seconds, and `soak` in minutes. */
export interface Options extends Omit<z.output<typeof schema>, "seconds" | "warmup"> {
  /** The selected names of `testkit/bound-table.ts`. */
  readonly boundNames: readonly string[];
  readonly warmupMs: number;
  readonly measureMs: number;
}

/** What a figure is measured with. */
export interface Context extends Options {
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}
