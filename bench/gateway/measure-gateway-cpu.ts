/**
 * One run: sends files to the gateway of a source tree, and measures its CPU time until all are settled and delivered.
 */
import { fork, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { benchmarkFile } from "../../gateway/file-processing.bench.ts";
import { BANKS } from "../../gateway/testing/fake-swarm.ts";
import { cpuSeconds } from "../../testkit/process-stats.ts";

export interface Load {
  readonly files: number;
  readonly paymentsPerFile: number;
  /** Number of simultaneous files. */
  readonly parallel: number;
}

const ports = { clients: 24_800, metrics: 24_801 };
const [sender] = BANKS;
const clients = `http://127.0.0.1:${ports.clients}`;

/**
 * Returns CPU microseconds per payment, after a warm-up with half as many payments. `directory` has to be on a disk.
 */
export async function measureGatewayCpu(tree: string, load: Load, directory: string): Promise<number> {
  mkdirSync(directory, { recursive: true });
  const folder = mkdtempSync(join(directory, "gateway-"));
  const swarm = fork(join(import.meta.dirname, "fake-swarm.ts"));
  const [validators] = await once(swarm, "message");
  const institutions = BANKS.map((bic, at) => ({ bic, keyFile: join(folder, bic), seed: String(at).repeat(64) }));
  for (const { keyFile, seed } of institutions) writeFileSync(keyFile, seed);
  const config = {
    listen: { port: ports.clients },
    metrics: { port: ports.metrics },
    validators,
    institutions: institutions.map(({ bic, keyFile }) => ({ bic, keyFile })),
    dataDir: join(folder, "data"),
    allowInsecureInstitutionHeader: true,
  };
  writeFileSync(join(folder, "config.json"), JSON.stringify(config));
  const args = [join(tree, "gateway/main.ts"), "--config", join(folder, "config.json")];
  const gateway = spawn(process.execPath, args, { cwd: tree, stdio: ["ignore", "ignore", "inherit"] });
  try {
    while (!(await isReady())) await delay(50);
    const cursors = new Map<string, string>();
    await submitAndAwaitDelivery({ ...load, files: Math.ceil(load.files / 2) }, "WARM", cursors);
    const before = cpuSeconds(gateway.pid!);
    await submitAndAwaitDelivery(load, "RUN", cursors);
    return ((cpuSeconds(gateway.pid!) - before) * 1e6) / (load.files * load.paymentsPerFile);
  } finally {
    const ended = once(gateway, "exit");
    gateway.kill();
    await ended;
    swarm.disconnect();
    rmSync(folder, { recursive: true });
  }
}

async function isReady(): Promise<boolean> {
  const answer = await fetch(`http://127.0.0.1:${ports.metrics}/readyz`).catch(() => undefined);
  return answer?.ok === true;
}

/** Sends files and reads the creditors' feeds, each from its cursor, until every payment has arrived. */
async function submitAndAwaitDelivery(load: Load, name: string, cursors: Map<string, string>): Promise<void> {
  const { files, paymentsPerFile, parallel } = load;
  const bodies = Array.from({ length: files }, (_, i) => benchmarkFile(paymentsPerFile, `${name}-${i}`)).values();
  const send = async () => {
    for (const body of bodies) {
      const headers = { "x-institution": sender, "content-type": "application/xml" };
      const answer = await fetch(`${clients}/iso20022`, { method: "POST", headers, body });
      const responseText = await answer.text();
      if (answer.status !== 202) throw new Error(`a file was not accepted: ${answer.status} ${responseText}`);
    }
  };
  await Promise.all(Array.from({ length: parallel }, send));
  for (let delivered = 0; delivered < files * paymentsPerFile; )
    for (const bic of BANKS) {
      const url = `${clients}/institutions/${bic}/feed?from=${cursors.get(bic) ?? "0"}`;
      const lines = (await (await fetch(url, { headers: { "x-institution": bic } })).text()).split("\n");
      for (const line of lines.filter(Boolean)) {
        const { cursor, uetrs } = JSON.parse(line);
        cursors.set(bic, cursor);
        delivered += uetrs.length;
      }
      await delay(20);
    }
}
