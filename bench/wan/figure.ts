/**
 * The figure `wan`: four validators in four regions, with the regions' published delays between them; then the same
 * with one member that leads slowly, withholds payloads, or withholds finalize votes.
 */
import { join } from "node:path";
import { setLinks } from "../../testkit/faults/links.ts";
import { buildLinkConfig, meanFloor, regions } from "../../testkit/latency-matrix.ts";
import { startSwarm } from "../../testkit/swarm/swarm.ts";
import { bundleInto } from "../../tools/image/bundle.ts";
import { ledgerManifest } from "../ledger/manifest.ts";
import { targetOf } from "../ledger/validator-swarm.ts";
import type { LoadResult } from "../load/generator-ipc-messages.ts";
import { messagesFor, paymentsPerFile, startGenerator } from "../load/generator-process-control.ts";
import { formatNumber } from "../markdown.ts";
import type { Context } from "../options.ts";
import { measureAndReport } from "../report.ts";
import { swarmOptions, type Values } from "../turns.ts";
import { type Fault, faults, slowMs } from "./faulty-validator-networking.ts";

const lightRate = 100;
const window = 128;
/** Payments per second for which files are prepared. */
const expectedRate = 100_000;
/** About the time of a lone payment with the pause after it. */
const alonePaymentMs = 250;
/** The member that misbehaves. The farthest one would be a bad choice, because its distance would hide the fault. */
const faulty = "eu-west";
/** Clients always use the other members, so that the columns are comparable. F + 1 = 2 have to report a settlement. */
const observers = { regions: regions.filter((region) => region !== faulty), count: 2 };

export async function measureWan(context: Context): Promise<void> {
  const turns = [undefined, ...(context.honest ? [] : faults)].map((fault) => ({
    system: fault ?? "all honest",
    run: async (turn: Context) => ({ wan: await measureWithFault(turn, fault) }),
  }));
  await measureAndReport(context, turns);
  const { final, settled } = meanFloor(observers);
  console.log(`- The links alone take ${formatNumber(final)} ms until final, ${formatNumber(settled)} until settled.`);
  console.log(`- ${faulty} is the faulty member. As a slow leader it keeps its proposals for ${slowMs} ms.`);
}

async function measureWithFault(context: Context, fault: Fault | undefined): Promise<Values> {
  const { directory, warmupMs, measureMs, signal } = context;
  const faultySeat = `${ledgerManifest.metadata.name}-${faulty}-0`;
  const define = {
    // With this, the shipped main file does not start by itself.
    "import.meta.main": "false",
    "process.env.BENCH_FAULT": JSON.stringify(fault ? `${faultySeat}=${fault}` : ""),
  };
  await bundleInto(directory, ["validator"], { sources: import.meta.dirname, define });
  const programs = { validator: join(directory, "validator.mjs") };
  const options = { ...swarmOptions(context), linked: true, programs };
  await using swarm = await startSwarm(ledgerManifest, {}, options);
  await setLinks(swarm, buildLinkConfig());
  const target = await targetOf(swarm);
  const urls = target.urls.filter((url) => url !== swarm.validator(faultySeat).url);
  await using load = await startGenerator({ ...target, urls }, { signal, finality: true, watch: urls.length });

  await load.prepare(0, 1);
  const light = await load.run({ kind: "open", perSecond: lightRate, warmupMs, measureMs });
  const alone = await load.run({ kind: "alone", count: Math.ceil(measureMs / alonePaymentMs), warmup: 5 });
  await load.prepare(messagesFor(expectedRate, warmupMs + measureMs, paymentsPerFile) + window, paymentsPerFile);
  const full = await load.run({ kind: "closed", window, warmupMs: warmupMs / 2, measureMs });
  return {
    ...latencies("one payment alone", alone),
    ...latencies(`${lightRate} a second`, light),
    [`${window} files in flight: payments/s`]: full.paymentsPerSecond,
    [`${window} files in flight: due to settled, p99, ms`]: full.total.p99,
  };
}

const latencies = (load: string, { finality, settlement }: LoadResult): Values => ({
  [`${load}: accepted to final, p50, ms`]: finality.p50,
  [`${load}: accepted to final, p99, ms`]: finality.p99,
  [`${load}: accepted to settled, p50, ms`]: settlement.p50,
  [`${load}: accepted to settled, p99, ms`]: settlement.p99,
});
