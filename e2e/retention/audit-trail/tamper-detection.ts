/** Tampers with a long audit trail in every way, and checks that `swarm audit verify` reports each within a minute. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { beforeAll } from "vitest";
import { startStopwatch } from "../../../lib/testing/cpu-speed-clock.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { bundlePath, tilePath, tileWidth } from "../../../protocol/audit/trail/tiled-merkle-tree.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { type TamperedFiles, type TrailFixture, writeTrailFixture } from "./trail-fixture.ts";

const program = join(import.meta.dirname, "../../../cli/main.ts");
/** Time limit of one verification, in scaled time. */
const maxVerifyMs = 60_000;

export function defineTamperScenarios(directory: string, records: number): void {
  let log: TrailFixture;
  beforeAll(() => {
    mkdirSync(directory);
    log = writeTrailFixture(directory, records);
  });
  for (const [name, tamper] of Object.entries(tamperCases))
    scenario(name, () => {
      // Near the end, so that nearly everything before it is read.
      const { files, verdict } = tamper(log, Math.floor((0.95 * log.size) / tileWidth));
      return log.withTamperedFiles(files, () => expectVerdict([log.folder], log.genesis, verdict));
    });
  scenario("rolled back completely: only another member's trail shows it", () => {
    const back = log.createRolledBackCopy();
    return expectVerdicts([back], "INTACT", [back, log.witness], "cut: the chain anchored them in block", log);
  });
  scenario("rewritten by its own validator: the chain shows it, and another member's trail", () => {
    const anew = log.createRewrittenCopy();
    const anchorMismatch = "changed: they are not what the chain anchored in block";
    return expectVerdicts([anew], anchorMismatch, [anew, log.witness], "CONTRADICTION", log);
  });
}

type Tamper = (log: TrailFixture, bundle: number) => { readonly files: TamperedFiles; readonly verdict: string };

/** Position of the tampered record in its bundle. */
const offset = 100;

function changeBundle(kind: string, change: (entries: Uint8Array[]) => void): Tamper {
  return (log, bundle) => ({
    files: log.modifyBundle(bundle, change),
    verdict: `record ${bundle * tileWidth + offset} ${kind}`,
  });
}

function removeBundles(from: number, until: number): ReturnType<Tamper> {
  const bundles = Array.from({ length: until - from }, (_, i) => from + i);
  const paths = bundles.flatMap((each) => [bundlePath(each), tilePath(0, each)]);
  const verdict = `records ${from * tileWidth} to ${until * tileWidth - 1} cut`;
  return { files: new Map(paths.map((path) => [path, undefined])), verdict };
}

/** Tampering that is detectable from the trail's own files. */
const tamperCases: Readonly<Record<string, Tamper>> = {
  untouched: () => ({ files: new Map(), verdict: "INTACT" }),
  "one byte flipped": changeBundle("changed", (entries) => {
    entries[offset] = Uint8Array.from(entries[offset] ?? [], (byte, i) => (i === 60 ? byte ^ 1 : byte));
  }),
  "one record cut": changeBundle("left-out", (entries) => entries.splice(offset, 1)),
  "two records swapped": changeBundle("reordered", (entries) =>
    entries.splice(offset, 2, ...entries.slice(offset, offset + 2).reverse()),
  ),
  "a segment missing": (_, bundle) => removeBundles(bundle, bundle + 1),
  "its tail cut off": (log, bundle) => removeBundles(bundle, Math.floor(log.size / tileWidth)),
  "its head rolled back": (log) => ({
    files: new Map([["head", log.earlier.get("head")]]),
    verdict: "changed: it was rolled back",
  }),
};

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
