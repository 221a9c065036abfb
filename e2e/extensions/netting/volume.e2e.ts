/** One co-signed cycle of 100,000 payments, or `PAYMENTS`, from pacs.008 to delivery. */
import { expect } from "vitest";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { openingBalance } from "../../faults/attacks/mtls-swarm-fixture.ts";
import { eventually, fileOf, payment, startNettingSwarm } from "./netting-swarm.ts";

const count = Number(process.env["PAYMENTS"] ?? 100_000);
const perFile = 2_500;
const timeoutMs = 600_000;
const directory = useLogDirectory("netting-volume-");
const defer = useCleanup();

scenario(`a co-signed cycle carries ${count} payments`, async () => {
  const swarm = await startNettingSwarm(directory, 22_100, defer);
  const agent = await swarm.startAgent({ cycleSeconds: 86_400 });
  const received = swarm.clients.map((): string[] => []);
  const times: number[] = [];
  for (let file = 0; file < count / perFile; file++) {
    const [from, to] = [file % 3, (file + 1) % 3];
    const payments = Array.from({ length: perFile }, () => payment(to, "0.01"));
    expect(new Set((await swarm.clients[from]!.pay(fileOf(from, payments))).split(" "))).toEqual(new Set(["ACSP"]));
    received[to]!.push(...payments.map(({ uetr }) => uetr));
    times[0] ??= performance.now();
  }
  await swarm.agentHolds(count, timeoutMs);
  times.push(performance.now());
  agent.cutOff();
  expect(await agent.until("cycle-settled")).toMatchObject({ cycle: 1, entries: count, proven: false });
  times.push(performance.now());
  for (const [bank, client] of swarm.clients.entries()) {
    const [own, sent] = [received[bank]!, received[(bank + 1) % 3]!];
    await client.reaches({ uetr: own.at(-1) }, "ACSC", timeoutMs);
    const listed: Record<string, string[]> = { "pacs.008": [], "pacs.002": [] };
    for await (const { kind, uetrs } of client.feed()) listed[kind]!.push(...uetrs);
    expect(listed).toEqual({ "pacs.008": own, "pacs.002": sent });
    const balance = BigInt(openingBalance + own.length - sent.length);
    await eventually(async () => expect((await swarm.account(bank)).balance).toBe(balance));
  }
  times.push(performance.now());
  const [accepted, settled, delivered] = times.slice(1).map((time, at) => Math.round((time - times[at]!) / 1_000));
  return `at the agent in ${accepted} s, settled ${settled} s after the cut-off, delivered and read in ${delivered} s`;
});
