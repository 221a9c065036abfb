/**
 * `npm run e2e:attacks`: a bank sends ten payments a second while strangers and another bank attack a swarm of real
 * processes. No payment may be refused, 99 % have to settle within twice the time of a quiet swarm, and health probes
 * have to succeed. While another bank's largest files settle, 50 % have to. Ends with `N passed, N failed`.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type Percentiles, percentiles } from "../../bench/statistics.ts";
import { elapse, within } from "../../lib/testing/machine-speed.ts";
import { createScenarios } from "../scenarios.ts";
import { attacks, LARGEST_FILES } from "./attacks.ts";
import { openPayments } from "./payments.ts";
import { endProcess, type Swarm, startSwarm, type Target } from "./swarm.ts";

const help = `npm run e2e:attacks -- [NAME]…

${Object.keys(attacks)
  .map((name) => `  "${name}"`)
  .join("\n")}`;

const { values, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: { help: { type: "boolean", default: false } },
});
const unknown = wanted.find((name) => !(name in attacks));
if (values.help || unknown !== undefined) {
  if (unknown !== undefined) console.error(`There is no attack ${unknown}.\n`);
  console.log(help);
  process.exit(unknown === undefined ? 0 : 2);
}

const portBase = 24_400;
/**
 * Durations, ms of `machineTime`. The 99th percentile of the first 150 payments is the second slowest, so if one exceeds the
 * bound, 300 more are measured.
 */
const firstMs = 15_000;
const secondMs = 30_000;
const inPlaceMs = 60_000;
/** Highest allowed ratio of the 99th percentiles, attacked to quiet. */
const slowerBy = 2;
/** Interval, timeout and allowed failures in a row of a kubelet's probes. */
const probeEveryMs = 1_000;
const probeMs = 1_000;
const probeFailures = 3;

/** Probes every process until it is stopped; rejects with the first that fails. */
async function watchProbes({ validators, gateway }: Target, stopped: AbortSignal): Promise<void> {
  const ports = [gateway.metrics, ...validators.map(({ metrics }) => metrics)];
  const urls = ports.flatMap((port) => ["healthz", "readyz"].map((path) => `http://127.0.0.1:${port}/${path}`));
  const watch = async (url: string) => {
    for (let failures = 0; !stopped.aborted; await elapse(probeEveryMs)) {
      const answer = await within(probeMs, () => "no answer", fetch(url)).catch((error: Error) => error.message);
      const said = typeof answer === "string" ? answer : `${answer.status} ${await answer.text()}`;
      failures = said.startsWith("200 ") ? 0 : failures + 1;
      if (failures >= probeFailures) throw new Error(`${url}: ${said}`);
    }
  };
  await Promise.all(urls.map(watch));
}

/** Starts an attack; the returned function ends it. */
async function attack(name: string, target: Target): Promise<() => Promise<void>> {
  const attacker = fork(join(import.meta.dirname, "attacker.ts"));
  const inPlace = once(attacker, "message");
  attacker.send({ name, target });
  const end = () => endProcess(attacker, "SIGKILL");
  try {
    await within(inPlaceMs, () => `the attack is not in place: ${name}`, inPlace);
  } catch (error) {
    await end();
    throw error;
  }
  return end;
}

/** Times from POST to the report of settlement, ms; if one exceeds `boundMs`, more payments are sent. */
async function measure(swarm: Swarm, boundMs = Number.POSITIVE_INFINITY, name?: string): Promise<Percentiles> {
  const payments = await openPayments(swarm.target);
  const end = name === undefined ? async () => {} : await attack(name, swarm.target);
  const stop = new AbortController();
  const send = async () => {
    const first = await payments.send(firstMs);
    return first.some((ms) => ms > boundMs) ? [...first, ...(await payments.send(secondMs))] : first;
  };
  try {
    const sent = send().finally(() => stop.abort());
    const [taken] = await Promise.all([sent, watchProbes(swarm.target, stop.signal)]);
    return percentiles(taken);
  } finally {
    stop.abort();
    payments.close();
    await end();
  }
}

const told = ({ count, p50, p99, max }: Percentiles) =>
  `${count} payments, p50 ${p50.toFixed(0)} ms, p99 ${p99.toFixed(0)} ms, longest ${max.toFixed(0)} ms`;

const directory = mkdtempSync(join(tmpdir(), "attacks-"));
const swarm = await startSwarm(directory, portBase);
const { scenario, end } = createScenarios();
try {
  // A disk that is busy for a second would loosen every bound, so the middle one of three counts.
  const calm = [await measure(swarm), await measure(swarm), await measure(swarm)];
  const quiet = calm.sort((a, b) => a.p99 - b.p99)[1]!;
  console.log(`quiet: ${told(quiet)}`);
  for (const name of wanted.length > 0 ? wanted : Object.keys(attacks))
    await scenario(name, async () => {
      const part = name === LARGEST_FILES ? "p50" : "p99";
      const boundMs = slowerBy * quiet[part];
      const under = await measure(swarm, boundMs, name);
      if (under[part] > boundMs) throw new Error(`slower than twice as in a quiet swarm: ${told(under)}`);
      return told(under);
    });
} finally {
  await swarm.close();
}
end(directory);
