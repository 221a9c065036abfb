/** `npm run bench`. `--help` explains the options, and docs/internals/benchmarks.md the figures. */
import { mkdirSync } from "node:fs";
import { hostSpeed } from "../lib/testing/cpu-speed.ts";
import { compareAges } from "./age/compare-ages.ts";
import { measureJoins } from "./age/join.ts";
import { measureBounds } from "./bounds/figure.ts";
import { parseOptions, usage } from "./command-line.ts";
import { measureCost } from "./cost/figure.ts";
import { measureDocuments } from "./documents/figure.ts";
import { measureGroups } from "./groups/figure.ts";
import { isInMemory } from "./host-info.ts";
import { measureHub } from "./hub/figure.ts";
import { measureLedgers } from "./ledger/figure.ts";
import { measureOperator } from "./operator/figure.ts";
import type { Context, FigureName, Options } from "./options.ts";
import { measureScale } from "./scale/figure.ts";
import { measureShards } from "./shards/figure.ts";
import { measureStart } from "./start/figure.ts";
import { measureStatements } from "./statements/figure.ts";
import { measureWan } from "./wan/figure.ts";
import { measureRoles } from "./wan/roles-figure.ts";

const figures: Readonly<Record<FigureName, (context: Context) => Promise<void>>> = {
  documents: measureDocuments,
  bounds: measureBounds,
  cost: measureCost,
  start: measureStart,
  singles: (context) => measureLedgers(context, "singles"),
  files: (context) => measureLedgers(context, "files"),
  alone: (context) => measureLedgers(context, "alone"),
  wan: measureWan,
  roles: measureRoles,
  age: compareAges,
  join: measureJoins,
  scale: measureScale,
  operator: measureOperator,
  hub: measureHub,
  shards: measureShards,
  statements: measureStatements,
  groups: measureGroups,
};

const parsed = parseOptions(process.argv.slice(2));
if (parsed.kind === "help") console.log(usage);
else if (parsed.kind === "wrong") {
  console.error(`${parsed.reason}\n\n${usage}`);
  process.exitCode = 2;
} else process.exitCode = await run(parsed.options);

/** Returns the exit code. */
async function run(options: Options): Promise<number> {
  const { directory, figure } = options;
  mkdirSync(directory, { recursive: true });
  if (isInMemory(directory)) {
    console.error(`${directory} is in memory: durable writes there cost nothing. Choose a disk with --directory.`);
    return 2;
  }
  // The host is still idle now, and all that this process starts inherits the result.
  hostSpeed();
  const stop = new AbortController();
  process.once("SIGINT", () => stop.abort());
  process.once("SIGTERM", () => stop.abort());
  const progress = (line: string) => console.error(`${(performance.now() / 1000).toFixed(0).padStart(4)} s  ${line}`);
  try {
    await figures[figure]({ ...options, signal: stop.signal, progress });
    return 0;
  } catch (error) {
    if (stop.signal.aborted) return 130;
    console.error(error instanceof Error && error.message ? error.message : error);
    return 1;
  }
}
