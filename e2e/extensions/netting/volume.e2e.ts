/** One large co-signed cycle, from pacs.008 to delivery. `PAYMENTS` sets its size. */
import { expect } from "vitest";
import { scenario } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { openingBalance } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";
import { fileOf, payment, useNettingSwarm } from "./netting-swarm.ts";

const count = Number(process.env["PAYMENTS"] ?? sized({ usual: 7_500, long: 100_000 }));
const perFile = 2_500;
const timeoutMs = 600_000;
const shared = useNettingSwarm();

scenario(`a co-signed cycle carries ${count} payments`, async () => {
  const { group, agent, clients } = await shared();
  const received = clients.map((): string[] => []);
  const times: number[] = [];
  for (let file = 0; file < count / perFile; file++) {
    const [from, to] = [file % 3, (file + 1) % 3];
    const payments = Array.from({ length: perFile }, () => payment(to, "0.01"));
    expect(new Set((await clients[from]!.pay(fileOf(from, payments))).split(" "))).toEqual(new Set(["ACSP"]));
    received[to]!.push(...payments.map(({ uetr }) => uetr));
    times[0] ??= performance.now();
  }
  await agent.holds(count, timeoutMs);
  times.push(performance.now());
  agent.cutOff();
  expect(await agent.until("cycle-settled", 1)).toMatchObject({ entries: count, proven: false });
  times.push(performance.now());
  for (const [bank, client] of clients.entries()) {
    const [own, sent] = [received[bank]!, received[(bank + 1) % 3]!];
    await client.reaches({ uetr: own.at(-1) }, "ACSC", timeoutMs);
    expect((await client.feed("pacs.008")).flatMap(({ uetrs }) => uetrs)).toEqual(own);
    expect((await client.feed("pacs.002")).flatMap(({ uetrs }) => uetrs)).toEqual(sent);
    const balance = BigInt(openingBalance + own.length - sent.length);
    await eventually(async () => expect((await group.account(bank)).balance).toBe(balance));
  }
  times.push(performance.now());
  const [accepted, settled, delivered] = times.slice(1).map((time, at) => Math.round((time - times[at]!) / 1_000));
  return `at the agent in ${accepted} s, settled ${settled} s after the cut-off, delivered and read in ${delivered} s`;
});
