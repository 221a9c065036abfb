/** The text that `verify` prints. */
import type { Result, Run } from "./history.ts";

/** What is known about one file at the end of a run. */
export interface Row {
  readonly name: string;
  /** The suite, or the part of the gate. */
  readonly group: string;
  /** Undefined if it has not run on these sources. */
  readonly run: (Result & Pick<Run, "seed" | "log">) | undefined;
  /** A failure whose cause is not known. */
  readonly flaky: Run | undefined;
}

const costliestFiles = 20;
/** Longer lists of files without a result are cut, because an interrupted run leaves hundreds. */
const maxMissing = 10;

const formatSeconds = (seconds: number | undefined) => (seconds?.toFixed(1) ?? "?").padStart(6);
const formatTimes = ({ wallSeconds, cpuSeconds }: Result) =>
  `${formatSeconds(wallSeconds)} s wall ${formatSeconds(cpuSeconds)} s CPU`;

function labelOf({ outcome, passed, notRun }: Result): string {
  if (outcome === "passed") return passed === 0 && notRun.length > 0 ? "not run" : "passed";
  return outcome === "failed" ? "FAILED" : "UNKNOWN";
}

export const formatResult = (name: string, result: Result): string =>
  `${labelOf(result).padEnd(7)} ${formatTimes(result)}  ${name}`;

/** Counts tests. A file without a result and a flaky file each count as one failure. */
export function countTests(rows: readonly Row[]): { readonly passed: number; readonly failed: number } {
  return {
    passed: sum(rows, ({ run }) => (run?.outcome === "unknown" ? 0 : (run?.passed ?? 0))),
    failed: sum(rows, ({ run, flaky }) => Math.max(run?.failed ?? 1, flaky ? 1 : 0)),
  };
}

/** `command` is how to call `verify` again with the same sizes, such as `npm run verify -- --long`. */
export function formatSummary(rows: readonly Row[], command: string): string {
  const finished = rows.flatMap(({ name, run }) => (run ? [{ name, run }] : []));
  const costliest = finished.toSorted((a, b) => b.run.wallSeconds - a.run.wallSeconds).slice(0, costliestFiles);
  const missing = rows.filter(({ run }) => run === undefined).map(({ name }) => name);
  const { passed, failed } = countTests(rows);
  return [
    section(
      "The costliest files",
      costliest.map(({ name, run }) => `${formatTimes(run)}  ${name}`),
    ),
    formatTable(rows),
    section(
      "Not run",
      finished.flatMap(({ name, run }) => run.notRun.map((test) => `${name}: ${test}`)),
    ),
    section(
      "No result on these sources",
      missing.length > maxMissing
        ? [...missing.slice(0, maxMissing), `and ${missing.length - maxMissing} more`]
        : missing,
    ),
    section(
      "Flaky: failed, and then passed unchanged",
      rows.flatMap(({ name, flaky }) => {
        if (flaky === undefined) return [];
        const clear = `  once you know why: ${command} -f ${quote(name)} --cause "what you found"`;
        return [...describeFailure(name, flaky), clear];
      }),
    ),
    section(
      "Failed",
      finished.flatMap(({ name, run }) => {
        if (run.outcome === "passed") return [];
        const repeat = name.includes(" ") ? name : `${command} -f ${name}`;
        return [...describeFailure(name, run), `  repeat: SEED=${run.seed} ${repeat}`];
      }),
    ),
    `${passed} passed, ${failed} failed`,
  ]
    .filter((text) => text !== "")
    .join("\n\n");
}

const quote = (name: string) => (name.includes(" ") ? `"${name}"` : name);

const describeFailure = (name: string, { errors, log }: Pick<Run, "errors" | "log">) => [
  name,
  ...errors.map((error) => `  ${error}`),
  `  log: ${log}`,
];

const section = (title: string, lines: readonly string[]) =>
  lines.length === 0 ? "" : [title, ...lines.map((line) => `  ${line}`)].join("\n");

function formatTable(rows: readonly Row[]): string {
  const formatLine = (group: string, result: string, ...numbers: readonly (string | number)[]) =>
    `${group.padEnd(13)}${result.padEnd(10)}${numbers.map((number) => String(number).padStart(10)).join("")}`;
  const minutes = (members: readonly Row[], seconds: (run: Result) => number | undefined) =>
    (sum(members, ({ run }) => (run && seconds(run)) ?? 0) / 60).toFixed(1);
  const lines = [...Map.groupBy(rows, ({ group }) => group)].map(([group, members]) => {
    const { passed, failed } = countTests(members.filter(({ run, flaky }) => run || flaky));
    const isComplete = members.every(({ run }) => run !== undefined);
    const isSkipped = members.every(({ run }) => run && labelOf(run) === "not run");
    const success = isSkipped ? "not run" : "passed";
    const result = failed > 0 ? "FAILED" : isComplete ? success : "unfinished";
    const wall = minutes(members, (run) => run.wallSeconds);
    const cpu = minutes(members, (run) => run.cpuSeconds);
    return formatLine(group, result, members.length, passed, failed, wall, cpu);
  });
  return [formatLine("", "result", "files", "passed", "failed", "wall min", "CPU min"), ...lines].join("\n");
}

const sum = <Item>(items: readonly Item[], valueFor: (item: Item) => number) =>
  items.reduce((total, item) => total + valueFor(item), 0);
