/** Manipulates a long audit trail in every way, and checks that `swarm audit verify` names it within a minute. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { complete } from "../../lib/testing/completed.ts";
import { stopwatch } from "../../lib/testing/machine-speed.ts";
import { bundlePath, tilePath, tileWidth } from "../../protocol/audit/tree.ts";
import type { Scenarios } from "../scenarios.ts";
import { type Log, type Touched, writeLog } from "./log.ts";

const program = join(import.meta.dirname, "../../cli/main.ts");
/** Time limit of one verification, in ms of `machineTime`. */
const mostMs = 60_000;

export async function touchedLogs(
  { scenario }: Pick<Scenarios, "scenario">,
  directory: string,
  records: number,
): Promise<void> {
  mkdirSync(directory);
  const log = writeLog(directory, records);
  for (const { name, files, verdict } of casesOf(log))
    await scenario(`${log.size} records, ${name}`, () =>
      log.whileTouched(files, () => verify([log.folder], log.genesis, verdict)),
    );
  await scenario("rolled back completely: only another member's trail shows it", () => {
    const back = log.putBack();
    return both([back], "WHOLE", [back, log.witness], "cut: the chain vouched for them in block", log);
  });
  await scenario("rewritten by its own validator: the chain shows it, and another member's trail", () => {
    const anew = log.writeAnew();
    const vouched = "changed: they are not what the chain vouched for in block";
    return both([anew], vouched, [anew, log.witness], "CONTRADICTION", log);
  });
}

interface Case {
  readonly name: string;
  readonly files: Touched;
  readonly verdict: string;
}

/** Manipulations that the files alone show. */
function casesOf(log: Log): readonly Case[] {
  // Near the end, so that nearly everything before it is read.
  const bundle = Math.floor((0.95 * log.size) / tileWidth);
  const [first, place] = [bundle * tileWidth, 100];
  const changed = (name: string, kind: string, change: (entries: Uint8Array[]) => void): Case => {
    return { name, files: log.changed(bundle, change), verdict: `record ${first + place} ${kind}` };
  };
  const gone = (name: string, until: number): Case => {
    const bundles = Array.from({ length: until - bundle }, (_, i) => bundle + i);
    const paths = bundles.flatMap((each) => [bundlePath(each), tilePath(0, each)]);
    const verdict = `records ${first} to ${until * tileWidth - 1} cut`;
    return { name, files: new Map(paths.map((path) => [path, undefined])), verdict };
  };
  const rolledBack = new Map([["head", log.earlier.get("head")]]);
  return [
    { name: "untouched", files: new Map(), verdict: "WHOLE" },
    changed("one byte flipped", "changed", (entries) => {
      entries[place] = Uint8Array.from(entries[place] ?? [], (byte, i) => (i === 60 ? byte ^ 1 : byte));
    }),
    changed("one record cut", "left-out", (entries) => entries.splice(place, 1)),
    changed("two records swapped", "reordered", (entries) =>
      entries.splice(place, 2, ...entries.slice(place, place + 2).reverse()),
    ),
    gone("a segment missing", bundle + 1),
    gone("its tail cut off", Math.floor(log.size / tileWidth)),
    { name: "its head rolled back", files: rolledBack, verdict: "changed: it was rolled back" },
  ];
}

async function both(
  alone: readonly string[],
  verdict: string,
  together: readonly string[],
  another: string,
  { genesis }: Log,
): Promise<string> {
  return `${await verify(alone, genesis, verdict)}\n        ${await verify(together, genesis, another)}`;
}

/** Returns the line with the verdict and how long it took. Throws if the program reports something else. */
export async function verify(folders: readonly string[], genesis: string, verdict: string): Promise<string> {
  const watch = stopwatch();
  const args = [program, "audit", "verify", ...folders, "--genesis", genesis];
  const { code, stdout, stderr } = await complete(process.execPath, args);
  const { ms, machineMs } = watch();
  const said = stdout.split("\n").find((line) => line.includes(verdict));
  if (said === undefined || (code === 0) !== (verdict === "WHOLE")) throw new Error(`${code}: ${stdout}${stderr}`);
  if (machineMs > mostMs) throw new Error(`it took ${Math.round(machineMs)} ms`);
  return `${(ms / 1_000).toFixed(1)} s: ${said.replaceAll(/validator-swarm\/\w+\//g, "")}`;
}
