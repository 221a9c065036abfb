/** Where a program's counts and CPU time come from, by source file and function. */
import { readFileSync, writeFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { join } from "node:path";
import { formatNumber } from "../markdown.ts";
import { programs } from "../names.ts";
import { counters, counterTitles, type Frame, type LoadName, type Program, type Results } from "./counters.ts";
import { loads, underLoad } from "./loads.ts";
import type { CountedSwarm } from "./pods.ts";

const listed = 20;

/** For each line of a bundle, its source file. */
const sourcesByBundle = new Map<string, readonly string[]>();

/** esbuild begins each source with a comment that names it. */
function readSources(bundle: string): readonly string[] {
  let source = bundle;
  const lines = readFileSync(new URL(bundle), "utf8").split("\n");
  return lines.map((line) => (source = /^\/\/ (\S+\/\S+\.[cm]?[jt]s)$/.exec(line)?.[1] ?? source));
}

function sourceOf({ file, line }: Frame): string {
  if (!file.endsWith(".mjs")) return file;
  if (!sourcesByBundle.has(file)) sourcesByBundle.set(file, readSources(file));
  return sourcesByBundle.get(file)![line - 1] ?? file;
}

const describeFrame = (frame: Frame) => `${frame.name || "(anonymous)"} ${sourceOf(frame)}`.trim();

/** Sums the amounts by their text, and lists the largest sums. */
function formatLargest(title: string, amounts: readonly (readonly [string, number])[]): string {
  const sums = new Map<string, number>();
  for (const [text, amount] of amounts) sums.set(text, (sums.get(text) ?? 0) + amount);
  const total = [...sums.values()].reduce((a, b) => a + b, 0);
  const largest = [...sums].sort(([, a], [, b]) => b - a).slice(0, listed);
  const lines = largest
    .filter(([, sum]) => sum > total / 200)
    .map(([text, sum]) => `${formatNumber(sum).padStart(10)}  ${text}`);
  return [`${title}: ${formatNumber(total)}`, ...lines].join("\n");
}

async function repeat(step: () => Promise<void>, steps: number): Promise<void> {
  for (let count = 0; count < steps; count++) await step();
}

/** Returns the largest sites of each counter, for each payment and with its blocks: estimates, of the main thread. */
export function listSites(swarm: CountedSwarm, name: LoadName, program: Program): Promise<string> {
  const { documents, payments, steps } = loads[name];
  return underLoad(swarm, name, async (step) => {
    const ask = <Command extends keyof Results>(command: Command) =>
      program === "archiver" ? swarm.archive(() => swarm.ask(program, command)) : swarm.ask(program, command);
    async function trace(command: "traceHeap" | "traceCalls") {
      await ask(command);
      await repeat(step, steps);
      return ask("takeSites");
    }
    const heap = await trace("traceHeap");
    const calls = await trace("traceCalls");
    const divisor = heap.length * steps * documents * payments;
    const byCounter = Map.groupBy([...heap, ...calls].flat(), ({ counter }) => counter);
    const lists = counters.map((counter) =>
      formatLargest(
        `${program} ${name}, ${counterTitles[counter]}`,
        (byCounter.get(counter) ?? []).map(({ frames, amount }) => [
          frames.map(describeFrame).join("  <  "),
          amount / divisor,
        ]),
      ),
    );
    return lists.join("\n\n");
  });
}

/** Returns each function's own time, µs. */
function timesOf({ nodes, samples = [], timeDeltas = [] }: Profiler.Profile): (readonly [Frame, number])[] {
  const times = new Map<number, number>();
  for (const [at, id] of samples.entries()) times.set(id, (times.get(id) ?? 0) + timeDeltas[at]!);
  return nodes
    .filter(({ callFrame }) => callFrame.functionName !== "(idle)")
    .map(({ id, callFrame: { functionName, url, lineNumber } }) => [
      { name: functionName, file: url, line: lineNumber + 1 },
      times.get(id) ?? 0,
    ]);
}

/** Writes `PROGRAM-LOAD.cpuprofile` for one process of each program, and returns where its main thread spent most. */
export function profileLoad(swarm: CountedSwarm, name: LoadName, directory: string): Promise<string> {
  const { documents, payments, steps } = loads[name];
  return underLoad(swarm, name, async (step) => {
    const ask = <Command extends keyof Results>(command: Command) =>
      Promise.all(programs.map((program) => swarm.ask(program, command)));
    await swarm.archive(() => ask("startProfile"));
    await repeat(step, steps);
    const profiles = await swarm.archive(() => ask("takeProfile"));
    const lists = programs.flatMap((program, at) => {
      const profile = profiles[at]![0]!;
      writeFileSync(join(directory, `${program}-${name}.cpuprofile`), JSON.stringify(profile));
      const list = (by: string, describe: (frame: Frame) => string) =>
        formatLargest(
          `${program} ${name}, µs by ${by}`,
          timesOf(profile).map(([frame, micros]) => [describe(frame), micros / (steps * documents * payments)]),
        );
      return [list("file", (frame) => sourceOf(frame) || frame.name), list("function", describeFrame)];
    });
    return lists.join("\n\n");
  });
}
