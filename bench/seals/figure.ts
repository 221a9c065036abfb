/**
 * `--figure seals`: a swarm whose members have seal keys against one without, at the same time. The load is light,
 * because a seal's cost is fixed and its share only falls with more.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { mlDsaSigner } from "../../lib/keys/ml-dsa.ts";
import { type Seal, sealDigest, sealLength, verifyShare } from "../../protocol/seals/seal.ts";
import { decodeSealedRoot } from "../../protocol/seals/sealed-proof.ts";
import { createIdentity, type Validator } from "../age/validator-processes.ts";
import type { Context } from "../documents/measure.ts";
import { cpuSeconds } from "../process-stats.ts";
import { sealingChain, seatNames, startSealingSwarm } from "./sealing-swarm.ts";

const paymentsPerSecond = 5;

/** Returns a member's CPU time for the signatures of one seal, ms. It is far below the noise between two swarms. */
function signatureCost({ header, shares }: Seal): number {
  const [signer, repeats, before] = [mlDsaSigner(new Uint8Array(32)), 100, process.cpuUsage()];
  for (let i = 0; i < repeats; i++) {
    signer.sign(sealDigest(header));
    for (const share of shares.values()) if (!verifyShare(header, share)) throw new Error("the seal is invalid");
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000 / repeats;
}

export async function measureSeals({
  portBase,
  signal,
  warmupMs,
  measureMs,
  runs,
  json,
  progress,
}: Context): Promise<void> {
  const root = mkdtempSync(join(tmpdir(), "seals-"));
  const sides: { chain: ReturnType<typeof sealingChain>; validators: Validator[] }[] = [];
  let sent = 0;
  /** Returns each side's CPU time for one validator, ms a minute. */
  async function load(milliseconds: number): Promise<number[]> {
    const cpu = () => sides.map(({ validators }) => validators.reduce((sum, { pid }) => sum + cpuSeconds(pid()), 0));
    const [before, start] = [cpu(), performance.now()];
    while (performance.now() < start + milliseconds)
      for (const { chain, validators } of sides)
        await Promise.all([
          validators[0]!.settlement.submit({ message: chain.message({ id: String(sent++) }) }),
          setTimeout(1_000 / paymentsPerSecond / sides.length, undefined, { signal }),
        ]);
    const minutes = (performance.now() - start) / 60_000;
    return cpu().map((after, i) => (1_000 * (after - before[i]!)) / seatNames.length / minutes);
  }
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
    await load(warmupMs);
    let [without, withSeals] = [0, 0];
    for (let run = 1; run <= runs; run++) {
      const [off = 0, on = 0] = await load(measureMs);
      progress(`run ${run}: ${off.toFixed(0)} ms a minute without seals, ${on.toFixed(0)} with`);
      [without, withSeals] = [without + off / runs, withSeals + on / runs];
    }
    const seal = decodeSealedRoot((await sides[1]!.validators[0]!.settlement.getSeal({})).sealedRoot)?.seals.at(-1);
    if (!seal) throw new Error("the swarm made no seal");
    const [bytes, signatureMs] = [sealLength(seal), signatureCost(seal)];
    if (json) writeFileSync(json, JSON.stringify({ without, withSeals, signatureMs, bytes }, undefined, 2));
    console.log(`| four members, ${paymentsPerSecond} payments a second, load average ${loadavg()[0]} | |
|---|---|
| a validator's CPU without seals | ${without.toFixed(0)} ms a minute |
| with seals | ${withSeals.toFixed(0)} ms a minute, ${(withSeals / without).toFixed(3)} × |
| signing and verifying one seal | ${signatureMs.toFixed(1)} ms, ${((100 * signatureMs) / without).toFixed(2)} % |
| one seal with its header, set and keys | ${bytes} bytes |`);
  } finally {
    await Promise.all(sides.flatMap(({ validators }) => validators.map(({ kill }) => kill())));
    rmSync(root, { recursive: true, force: true });
  }
}
