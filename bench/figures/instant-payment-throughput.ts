/**
 * Throughput of single-payment documents, as with instant payments: from POST until both banks are notified of
 * settlement.
 */
import { setTimeout as delay } from "node:timers/promises";
import { type Banks, connectBanks, type DocumentTimings } from "../load/bank-gateway-clients.ts";
import { cpuSeconds } from "../process-stats.ts";
import { percentiles } from "../statistics.ts";
import type { GatewayProcess } from "../system-under-test.ts";
import type { Figure, FigureRun, RunContext } from "./figure.ts";

/** Simultaneous documents: about as many as the gateway accepts at once from four banks. */
const window = 800;
/** Minimum warm-up for the JIT; until then a document costs several times as much. */
const minWarmupMs = 30_000;
/** Time limit after the last document was posted, ms. */
const drainMs = 120_000;

export const instantPayments: Figure = {
  name: "documents",
  title: "documents of one payment, from POST until both banks know",
  async run(context) {
    const chain = await context.system.start({ ...context, withGateway: true });
    try {
      const { gateway } = chain;
      if (gateway === undefined) throw new Error(`${context.system.name} has no gateway`);
      const banks = await connectBanks(gateway.url);
      const validators = chain.pids().filter((pid) => pid !== undefined);
      return await measureDocuments(context, banks, () => usageOf(gateway, validators)).finally(banks.close);
    } finally {
      await chain.close();
    }
  },
};

/** The current time, ms, and the CPU seconds used so far. */
function usageOf(gateway: GatewayProcess, validators: readonly number[]) {
  const { user, system } = process.cpuUsage();
  return {
    at: performance.now(),
    gateway: cpuSeconds(gateway.pid),
    validators: validators.reduce((sum, pid) => sum + cpuSeconds(pid), 0),
    load: (user + system) / 1e6,
  };
}

async function measureDocuments(
  { warmupMs, measureMs, signal }: RunContext,
  banks: Banks,
  usage: () => ReturnType<typeof usageOf>,
): Promise<FigureRun> {
  const flights: DocumentTimings[] = [];
  const warm = Math.max(warmupMs, minWarmupMs);
  const until = performance.now() + warm + measureMs;
  let inFlight = window;
  const send = async () => {
    while (performance.now() < until && !signal.aborted) flights.push(await banks.send());
    inFlight -= 1;
  };
  const all = Promise.all(Array.from({ length: window }, send));
  const after = async (ms: number) => {
    await Promise.race([delay(ms, undefined, { signal }), all]);
    return usage();
  };
  const start = await after(warm);
  const end = await after(measureMs);
  await Promise.race([all, delay(drainMs, undefined, { ref: false })]);
  if (inFlight > 0) throw new Error(`${inFlight} documents got no final report`);

  const done = flights.filter(({ reported, delivered }) => {
    const known = Math.max(reported, delivered);
    return known >= start.at && known < end.at;
  });
  const seconds = (end.at - start.at) / 1000;
  const busy = done.reduce((sum, flight) => sum + flight.busy, 0);
  const of = (what: "accepted" | "reported" | "delivered") =>
    percentiles(done.map((flight) => flight[what] - flight.posted));
  const [answer, report, delivery] = [of("accepted"), of("reported"), of("delivered")];
  const cpu = (who: "gateway" | "validators") => (1e6 * (end[who] - start[who])) / done.length;
  return {
    measurements: [
      { name: "documents settled and reported", value: done.length / seconds, unit: "documents/s" },
      { name: "POST to final pacs.002 p50", value: report.p50, unit: "ms" },
      { name: "POST to final pacs.002 p99", value: report.p99, unit: "ms" },
      { name: "answered 429", value: (100 * busy) / (busy + done.length), unit: "% of answers" },
      { name: "gateway's CPU per document", value: cpu("gateway"), unit: "µs" },
      { name: "CPU per document, four validators", value: cpu("validators"), unit: "µs" },
      { name: "load generator's CPU", value: (100 * (end.load - start.load)) / seconds, unit: "% of a core" },
    ],
    details: { documents: done.length, busy, seconds, answer, report, delivery },
  };
}
