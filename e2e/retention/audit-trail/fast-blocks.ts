/** Runs four validators at their highest block rate, until they delete what the quickstart's archiver has filed. */
import { cpSync, globSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, vi } from "vitest";
import { benchmarkSwarm } from "../../../bench/benchmark-swarm-spec.ts";
import { underLoad } from "../../../bench/figures/figure.ts";
import { assertAllSettled } from "../../../bench/figures/saturation.ts";
import { type BenchFleet, startBenchFleet } from "../../../bench/fleet.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { parseValidatorSwarm } from "../../../operator/api/validator-swarm.ts";

const root = join(import.meta.dirname, "../../..");
/** Enough for a payment in every block, and few enough to leave the cores to consensus. */
const perSecond = 60;
const roundSeconds = 30;
const maxRounds = 20;

/** Fails if an archived trail has a gap. Returns the block rates, which depend on the machine. */
export async function testFastBlocks(directory: string): Promise<string> {
  const parsed = parseValidatorSwarm(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));
  if (parsed.kind === "invalid") throw new Error("the quickstart's manifest is invalid");
  const bare = benchmarkSwarm("fast-blocks");
  const swarm = { ...bare, spec: { ...bare.spec, archive: parsed.swarm.spec.archive } };
  const program = join(import.meta.dirname, "small-trail-validator.ts");
  const { signal } = new AbortController();
  const started = await startBenchFleet({ directory, portBase: 27_700, signal, swarm, program });
  return underLoad(started, { signal }, async (chain, load) => {
    const height = async () => Number((await chain.fleet.view.links[0]!.admin.getStatus({})).executedHeight);
    const hasWrapped = (volume: string) => globSync(`${volume}/audit/*/tile/entries/000`).length === 0;
    const rates: number[] = [];
    do {
      expect(rates.length, "rounds until every trail has exceeded its quota").toBeLessThan(maxRounds);
      await load.prepare(perSecond * roundSeconds, 1);
      const before = await height();
      assertAllSettled(await load.run({ kind: "open", perSecond, warmupMs: 0, measureMs: 1_000 * roundSeconds }));
      rates.push(Math.round(((await height()) - before) / roundSeconds));
    } while (!chain.volumes.every(hasWrapped));
    await expectCompleteTrails(chain, join(directory, "fast-blocks"));
    return `${rates.join(", ")} blocks a second`;
  });
}

/** Verifies a copy made just after the archiver's next pass, so that all trails are of one moment. */
async function expectCompleteTrails({ fleet, volumes }: BenchFleet, copy: string): Promise<void> {
  const { layout } = fleet.view;
  const [trails = ""] = globSync(`${layout.volumes}/*archive*/**/audit`);
  const ended = Date.now();
  const filed = () => globSync(`${trails}/*/*/archived`).filter((file) => statSync(file).mtimeMs > ended);
  await vi.waitFor(() => expect(filed()).toHaveLength(volumes.length), { timeout: 180_000, interval: 500 });
  cpSync(trails, copy, { recursive: true });
  const args = [join(root, "cli/main.ts"), "audit", "verify", copy, "--genesis", layout.genesis, "--json"];
  const { code, stdout, stderr } = await runProcess(process.execPath, args);
  expect(code, stdout + stderr).toBe(0);
  expect(JSON.parse(stdout).trails).toMatchObject(volumes.map(() => ({ verdict: "intact", from: 0, gaps: [] })));
}
