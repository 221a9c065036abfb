/**
 * `--figure seals`: a swarm whose members have seal keys against one without, at the same time. The load is light,
 * because a seal's cost is fixed and its share only falls with more. Two equal swarms can differ by more than a
 * seal costs, so the seconds in which seals are made are compared with all others.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { sealLength } from "../../protocol/seals/seal.ts";
import { decodeSealedRoot } from "../../protocol/seals/sealed-proof.ts";
import { sealingChain, seatNames, startSealingSwarm } from "../../testkit/bare/sealing-swarm.ts";
import { createIdentity, type Validator } from "../../testkit/bare/validator.ts";
import { cpuSeconds } from "../../testkit/process-stats.ts";
import type { Context } from "../documents/measure.ts";

const paymentsPerSecond = 5;

/** Divides a minute. A seal is made within the first window of its minute. */
const windowMs = 2_000;

interface Side {
  readonly chain: ReturnType<typeof sealingChain>;
  readonly validators: readonly Validator[];
}

/** One validator's CPU time in a window, ms, and the size of the seal made in it; 0 if none was due. */
interface Sample {
  readonly without: number;
  readonly added: number;
  readonly bytes: number;
}

const mean = (values: readonly number[]) => values.reduce((sum, each) => sum + each, 0) / values.length;

/** Loads both sides until the end of the window that begins at `start`, ms since the Unix epoch. */
async function loadWindow(sides: readonly Side[], start: number, signal: AbortSignal) {
  const cpu = () => sides.map(({ validators }) => 1_000 * mean(validators.map(({ pid }) => cpuSeconds(pid()))));
  const before = cpu();
  // Late payments are left out, so that windows stay aligned with the minutes.
  for (let due = start; Math.max(due, Date.now()) < start + windowMs; )
    for (const { chain, validators } of sides) {
      await validators[0]!.settlement.submit({ message: chain.message({ id: String(due) }) });
      due += 1_000 / paymentsPerSecond / sides.length;
      await setTimeout(Math.max(0, due - Date.now()), undefined, { signal });
    }
  const [without = 0, withSeals = 0] = cpu().map((after, i) => after - before[i]!);
  return { without, added: withSeals - without };
}

/** Returns the size of the newest seal. Throws unless every member has one of this time or later. */
async function sealBytes({ validators }: Side, since: number): Promise<number> {
  const responses = await Promise.all(validators.map(({ settlement }) => settlement.getSeal({})));
  const seals = responses.map(({ sealedRoot }) => decodeSealedRoot(sealedRoot)?.seals.at(-1));
  if (!seals.every((seal) => seal && seal.header.time >= since))
    throw new Error(`a member had no seal ${windowMs} ms into the minute: is the machine idle?`);
  return sealLength(seals[0]!);
}

function report(samples: readonly Sample[], json: string | undefined): void {
  const sealing = samples.filter(({ bytes }) => bytes > 0);
  const others = samples.filter(({ bytes }) => bytes === 0).map(({ added }) => added);
  if (sealing.length === 0) throw new Error("no seal was due: measure for at least a minute");
  const perMinute = (part: "without" | "added") => (mean(samples.map((each) => each[part])) * 60_000) / windowMs;
  const [without, added, offset, { bytes }] = [perMinute("without"), perMinute("added"), mean(others), sealing[0]!];
  const sealMs = mean(sealing.map((each) => each.added)) - offset;
  const variance = mean(others.map((each) => (each - offset) ** 2));
  const errorMs = 2 * Math.sqrt(variance / sealing.length + variance / others.length);
  const percent = (milliseconds: number) => ((100 * milliseconds) / without).toFixed(2);
  if (json) writeFileSync(json, JSON.stringify({ without, added, sealMs, errorMs, bytes, samples }, undefined, 2));
  console.log(`| four members, ${paymentsPerSecond} payments a second, load average ${loadavg()[0]} | | target |
|---|---|---|
| a validator's CPU without seals | ${without.toFixed(0)} ms a minute | |
| the swarm with seals, including all noise | ${(1 + added / without).toFixed(3)} × | |
| making one seal, ± two standard errors | ${sealMs.toFixed(1)} ms, ${percent(sealMs)} ± ${percent(errorMs)} % | 1 % |
| one seal with its header, set and keys | ${bytes} bytes | 20000 |`);
}

export async function measureSeals(context: Context): Promise<void> {
  const { portBase, signal, warmupMs, measureMs, runs } = context;
  const root = mkdtempSync(join(tmpdir(), "seals-"));
  const sides: Side[] = [];
  try {
    for (const hasSeals of [false, true]) {
      const directory = join(root, String(hasSeals));
      const chain = sealingChain(
        await Promise.all(seatNames.map((id) => createIdentity(join(directory, id), id, hasSeals))),
      );
      const validators = startSealingSwarm(chain, { directory, portBase: portBase + 20 * sides.length, signal });
      sides.push({ chain, validators });
      await Promise.all(validators.map(({ until }) => until(({ settledHeight }) => settledHeight > 3n)));
    }
    const first = Math.ceil(Date.now() / windowMs) * windowMs;
    const samples: Sample[] = [];
    for (let start = first; start < first + warmupMs + runs * measureMs; start += windowMs) {
      const cpu = await loadWindow(sides, start, signal);
      if (start < first + warmupMs) continue;
      const bytes = start % 60_000 === 0 ? await sealBytes(sides[1]!, start) : 0;
      if (bytes > 0) context.progress(`a seal's window: ${cpu.added.toFixed(1)} ms more than without seals`);
      samples.push({ ...cpu, bytes });
    }
    report(samples, context.json);
  } finally {
    await Promise.all(sides.flatMap(({ validators }) => validators.map(({ kill }) => kill())));
    rmSync(root, { recursive: true, force: true });
  }
}
