/** Tampers with a long audit trail in every way, and checks that `swarm audit verify` reports each within a minute. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { runProcess } from "../../lib/testing/run-process.ts";
import { startStopwatch } from "../../lib/testing/scaled-clock.ts";
import { bundlePath, tilePath, tileWidth } from "../../protocol/audit/tree.ts";
import type { Scenarios } from "../scenario-runner.ts";
import { type TamperedFiles, type TrailFixture, writeTrailFixture } from "./trail-fixture.ts";

const program = join(import.meta.dirname, "../../cli/main.ts");
/** Time limit of one verification, in scaled time. */
const maxVerifyMs = 60_000;

export async function runTamperScenarios(
  { scenario }: Pick<Scenarios, "scenario">,
  directory: string,
  records: number,
): Promise<void> {
  mkdirSync(directory);
  const log = writeTrailFixture(directory, records);
  for (const { name, files, verdict } of buildTamperCases(log))
    await scenario(`${log.size} records, ${name}`, () =>
      log.withTamperedFiles(files, () => expectVerdict([log.folder], log.genesis, verdict)),
    );
  await scenario("rolled back completely: only another member's trail shows it", () => {
    const back = log.createRolledBackCopy();
    return expectVerdicts([back], "INTACT", [back, log.witness], "cut: the chain anchored them in block", log);
  });
  await scenario("rewritten by its own validator: the chain shows it, and another member's trail", () => {
    const anew = log.createRewrittenCopy();
    const anchorMismatch = "changed: they are not what the chain anchored in block";
    return expectVerdicts([anew], anchorMismatch, [anew, log.witness], "CONTRADICTION", log);
  });
}

interface Case {
  readonly name: string;
  readonly files: TamperedFiles;
  readonly verdict: string;
}

/** Tampering that is detectable from the trail's own files. */
function buildTamperCases(log: TrailFixture): readonly Case[] {
  // Near the end, so that nearly everything before it is read.
  const bundle = Math.floor((0.95 * log.size) / tileWidth);
  const [first, offset] = [bundle * tileWidth, 100];
  const changed = (name: string, kind: string, change: (entries: Uint8Array[]) => void): Case => {
    return { name, files: log.modifyBundle(bundle, change), verdict: `record ${first + offset} ${kind}` };
  };
  const gone = (name: string, until: number): Case => {
    const bundles = Array.from({ length: until - bundle }, (_, i) => bundle + i);
    const paths = bundles.flatMap((each) => [bundlePath(each), tilePath(0, each)]);
    const verdict = `records ${first} to ${until * tileWidth - 1} cut`;
    return { name, files: new Map(paths.map((path) => [path, undefined])), verdict };
  };
  const rolledBack = new Map([["head", log.earlier.get("head")]]);
  return [
    { name: "untouched", files: new Map(), verdict: "INTACT" },
    changed("one byte flipped", "changed", (entries) => {
      entries[offset] = Uint8Array.from(entries[offset] ?? [], (byte, i) => (i === 60 ? byte ^ 1 : byte));
    }),
    changed("one record cut", "left-out", (entries) => entries.splice(offset, 1)),
    changed("two records swapped", "reordered", (entries) =>
      entries.splice(offset, 2, ...entries.slice(offset, offset + 2).reverse()),
    ),
    gone("a segment missing", bundle + 1),
    gone("its tail cut off", Math.floor(log.size / tileWidth)),
    { name: "its head rolled back", files: rolledBack, verdict: "changed: it was rolled back" },
  ];
}

async function expectVerdicts(
  alone: readonly string[],
  verdict: string,
  together: readonly string[],
  another: string,
  { genesis }: TrailFixture,
): Promise<string> {
  return `${await expectVerdict(alone, genesis, verdict)}\n        ${await expectVerdict(together, genesis, another)}`;
}

/** Returns the line with the verdict and how long it took. Throws if the program reports something else. */
export async function expectVerdict(folders: readonly string[], genesis: string, verdict: string): Promise<string> {
  const watch = startStopwatch();
  const args = [program, "audit", "verify", ...folders, "--genesis", genesis];
  const { code, stdout, stderr } = await runProcess(process.execPath, args);
  const { ms, scaledMs } = watch();
  const verdictLine = stdout.split("\n").find((line) => line.includes(verdict));
  if (verdictLine === undefined || (code === 0) !== (verdict === "INTACT"))
    throw new Error(`${code}: ${stdout}${stderr}`);
  if (scaledMs > maxVerifyMs) throw new Error(`it took ${Math.round(scaledMs)} ms`);
  return `${(ms / 1_000).toFixed(1)} s: ${verdictLine.replaceAll(/validator-swarm\/\w+\//g, "")}`;
}
