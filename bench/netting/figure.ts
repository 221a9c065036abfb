/** The figure `netting`: what proving and verifying a cycle cost, at 16 and 256 payments. */
import { writeFileSync } from "node:fs";
import { openProver } from "../../netting/prover-process.ts";
import { developmentProver } from "../../netting/testing/development-prover.ts";
import { sampleCycle } from "../../netting/testing/sample-cycle.ts";
import { loadProofVerifier, verifyCycleProof } from "../../protocol/netting/groth16.ts";
import { spread } from "../../testkit/statistics.ts";
import type { Context } from "../documents/measure.ts";
import { describeBuildAndHost } from "../documents/side-by-side.ts";
import { formatMarkdownTable, formatSpread } from "../markdown-result-table.ts";

const verifications = 100;

async function prepare(slots: number, signal: AbortSignal) {
  const prover = await openProver(await developmentProver(slots));
  const { statement, entries } = sampleCycle(slots);
  return async () => {
    const began = performance.now();
    const outcome = await prover.prove(statement, entries, signal);
    const proveSeconds = (performance.now() - began) / 1_000;
    if (outcome.kind !== "proven") throw new Error(outcome.reason);
    const verify = () => verifyCycleProof(prover.verifyingKey, statement, outcome.proof);
    if (!verify()) throw new Error("the proof does not verify");
    return { proveSeconds, verifyMs: 0, verify };
  };
}

export async function measureNetting({ runs, json, directory, signal, progress }: Context): Promise<void> {
  const caption = `${describeBuildAndHost(directory)}; ${runs} runs, 16 banks.`;
  progress("building the prover and its keys, which takes minutes the first time");
  const [proveSmall, proveLarge] = [await prepare(16, signal), await prepare(256, signal)];
  await loadProofVerifier();
  const pairs: Record<"small" | "large", Awaited<ReturnType<typeof proveSmall>>>[] = [];
  while (pairs.length < runs) {
    const pair = { small: await proveSmall(), large: await proveLarge() };
    for (let turn = 0; turn < verifications; turn++)
      for (const cycle of Object.values(pair)) {
        const began = performance.now();
        cycle.verify();
        cycle.verifyMs += (performance.now() - began) / verifications;
      }
    progress(`run ${pairs.push(pair)}: ${JSON.stringify(pair)}`);
  }
  const row = (name: string, key: "proveSeconds" | "verifyMs") => [
    name,
    formatSpread(spread(pairs.map(({ small }) => small[key]))),
    formatSpread(spread(pairs.map(({ large }) => large[key]))),
    formatSpread(spread(pairs.map(({ small, large }) => large[key] / small[key]))),
  ];
  const head = ["min / median / max", "16 payments", "256 payments", "ratio"];
  console.log(
    formatMarkdownTable([head, row("proving, s", "proveSeconds"), row("verifying the proof, ms", "verifyMs")]),
  );
  console.log(`\n${caption}`);
  if (json) writeFileSync(json, JSON.stringify({ caption, pairs }, undefined, 2));
}
