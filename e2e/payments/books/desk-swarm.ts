/** A swarm of three banks with an archive and a netting group, whose clocks the test moves. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { lazy, useLogDirectory, useSwarm } from "../../../testkit/scenario.ts";
import { oneGovernor } from "../../../testkit/swarm/governance.ts";
import { startNetting } from "../../../testkit/swarm/netting-group.ts";
import type { SwarmOptions } from "../../../testkit/swarm/swarm.ts";
import { banks, threeBanks } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";

/** Runs `work` that many times, twelve at once. */
export async function repeat(times: number, work: (at: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async () => {
    while (next < times) await work(next++);
  };
  await Promise.all(Array.from({ length: 12 }, worker));
}

/** A fourth bank, which is in no netting group and so needs no gateway. With the indexes of itself and its account. */
export const outsider = { bic: "QSWZCHZZXXX", institution: 3, account: 6 };

/** `accounts`: as for `threeBanks`. Each bank also has an empty account `reserve`. `spec`: further fields. */
export function useDeskSwarm(
  accounts: Readonly<Record<string, object>>,
  spec: object = {},
  options: SwarmOptions = {},
) {
  const directory = useLogDirectory("books-");
  const shiftFile = join(directory, "clock-shift");
  writeFileSync(shiftFile, "0");
  const preload = new URL("../../../testkit/faults/shifted-clock-preload.ts", import.meta.url);
  const env = { CLOCK_SHIFT_FILE: shiftFile, NODE_OPTIONS: `--import ${preload}` };
  const reserves = banks.map((institution) => ({ institution, currency: "EUR", name: "reserve", balance: "0.00" }));
  const { genesis } = threeBanks(accounts);
  const delegate = { ...genesis.delegate, decides: true };
  const chain = {
    delegate,
    governance: oneGovernor,
    institutions: [...genesis.institutions, { bic: outsider.bic, name: outsider.bic }],
    accounts: [...genesis.accounts, ...reserves, { institution: outsider.bic, currency: "EUR", balance: "0.00" }],
  };
  const shared = useSwarm(
    "quickstart",
    { genesis: chain, gateway: { replicas: 2, netting: {} }, archive: { intervalSeconds: 1 }, ...spec },
    { ...options, env },
  );
  let shiftMs = 0;
  return lazy(async () => {
    const swarm = await shared();
    // Commands sign with the time of day.
    Object.assign(process.env, env);
    await startNetting(swarm);
    return {
      swarm,
      now: () => Date.now() + shiftMs,
      /** Resolves when all gateways have a block of that time, ms since the Unix epoch. */
      async moveClocksTo(time: number): Promise<void> {
        shiftMs = time - Date.now();
        writeFileSync(shiftFile, String(shiftMs));
        const timeAt = async (gateway: number) =>
          Date.parse((await swarm.bank(banks[0]!).at(gateway).get("/accounts")).time);
        for (const gateway of swarm.gateways().keys())
          await eventually(async () => expect(await timeAt(gateway)).toBeGreaterThanOrEqual(time));
      },
    };
  });
}
