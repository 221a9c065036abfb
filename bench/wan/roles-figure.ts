/** The figure `roles`: a bank in one of three regions, once with its region as the primary and once without roles. */
import assert from "node:assert/strict";
import { openProxy } from "../../devnet/links/proxy.ts";
import { createLane, healthyLink } from "../../devnet/links/traffic-shaper.ts";
import { findFreePort } from "../../lib/testing/free-port.ts";
import { setLinks } from "../../testkit/faults/links.ts";
import { buildLinkConfig, floorOf, oneWayDelayMs, type Region } from "../../testkit/latency-matrix.ts";
import { shareLedBy } from "../../testkit/swarm/leaders.ts";
import type { Validator } from "../../testkit/swarm/pods.ts";
import { startSwarm } from "../../testkit/swarm/swarm.ts";
import { ledgerManifest } from "../ledger/manifest.ts";
import { targetOf } from "../ledger/validator-swarm.ts";
import { startGenerator } from "../load/generator-process-control.ts";
import type { Context } from "../options.ts";
import { measureAndReport } from "../report.ts";
import { swarmOptions, type Values } from "../turns.ts";

const bank = "eu-west";
const layout = [
  { name: bank, role: "Primary" },
  { name: "eu-north", role: "Secondary" },
  { name: "us-east", role: "Audit" },
] as const;
const regions = layout.map(({ name }) => name);
const lightRate = 100;
/** About the time of a lone payment with the pause after it. */
const alonePaymentMs = 200;

export async function measureRoles(context: Context): Promise<void> {
  const turns = [true, false].map((hasRoles) => ({
    system: hasRoles ? "with roles" : "without roles",
    run: async (turn: Context) => ({ roles: await measureLayout(turn, hasRoles) }),
  }));
  await measureAndReport(context, turns);
  console.log(`- The bank is in ${bank}. Like a gateway, it believes two validators, so one report crosses a link.`);
  console.log("- The floor counts only link delays, for the leader of the median payment.");
}

async function measureLayout(context: Context, hasRoles: boolean): Promise<Values> {
  const { warmupMs, measureMs, signal } = context;
  const spec = {
    replicas: layout.length,
    faultModel: "Crash",
    regions: hasRoles ? layout : regions.map((name) => ({ name })),
    consensus: null,
  };
  await using stack = new AsyncDisposableStack();
  const swarm = stack.use(await startSwarm(ledgerManifest, spec, { ...swarmOptions(context), linked: true }));
  await setLinks(swarm, buildLinkConfig());
  const seatIn = (region: Region) => swarm.validator(`${swarm.name}-${region}-0`);
  const urls = [seatIn(bank).url];
  for (const region of regions.slice(1)) urls.push(await urlFromBank(seatIn(region), region, stack));
  const target = { ...(await targetOf(swarm)), urls, submitTo: 1 };
  const load = stack.use(await startGenerator(target, { signal, finality: false, watch: urls.length }));

  await load.prepare(0, 1);
  const values: Record<string, number> = {};
  const loads = {
    [`${lightRate} a second`]: { kind: "open", perSecond: lightRate, warmupMs, measureMs },
    "one payment alone": { kind: "alone", count: Math.ceil(measureMs / alonePaymentMs), warmup: 5 },
  } as const;
  for (const [name, command] of Object.entries(loads)) {
    const share = await shareLedBy(swarm, bank, seatIn(bank), async () => {
      const { total } = await load.run(command);
      values[`${name}: sent to settled, p50, ms`] = total.p50;
      values[`${name}: sent to settled, p99, ms`] = total.p99;
    });
    values[`${name}: blocks led from ${bank}, %`] = 100 * share;
  }
  return { ...values, "the network's floor, ms": medianFloor(hasRoles ? [bank] : regions) };
}

/** Returns a URL at which the validator is as far away as its region is from the bank's. */
async function urlFromBank(validator: Validator, region: Region, stack: AsyncDisposableStack): Promise<string> {
  const outbound = createLane();
  const inbound = createLane();
  for (const lane of [outbound, inbound]) lane.setConditions({ ...healthyLink, delayMs: oneWayDelayMs(bank, region) });
  const port = await findFreePort();
  const opened = await openProxy({ port, target: validator.port("rpc"), outbound, inbound });
  assert(opened.kind === "listening", `port ${port} is taken`);
  stack.defer(opened.proxy.close);
  return `https://localhost:${port}`;
}

/** Returns the median over these leaders of the time from the bank's submission until it knows of settlement, ms. */
function medianFloor(leaders: readonly Region[]): number {
  const observers = { regions, count: 2, client: bank } as const;
  const floors = leaders.map(
    (leader) => oneWayDelayMs(bank, leader) + floorOf(leader, observers, { regions, quorum: 2 }).settled,
  );
  return floors.toSorted((a, b) => a - b)[floors.length >> 1] ?? Number.NaN;
}
