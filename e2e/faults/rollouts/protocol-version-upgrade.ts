import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import type { Devnet } from "../../../devnet/devnet.ts";
import { startLoad } from "../../../devnet/load/load-generator.ts";
import { withScaledTimeout } from "../../../lib/testing/cpu-speed-clock.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { readSeed } from "../../../operator/apply/read-key-secrets.ts";
import {
  type BuiltRelease,
  buildReleaseImage,
  laterRelease,
  type Release,
  release,
} from "../../../testkit/releases/builds.ts";
import { isSteady, quickstart, startSwarm, type Workspace, waitForStatus } from "./harness.ts";

const root = join(import.meta.dirname, "../../..");
/** Many messages cause many blocks: the next protocol version begins 64 blocks later. */
const loadIntervalMs = 50;
const paymentsPerMessage = 20;
const rolloutTimeoutMs = 60_000;
const settleTimeoutMs = 30_000;
/** Seed of the only governance key at genesis. */
const founder = "09".repeat(32);

export const adjacent = { name: "adjacent", run };

async function run({ directory, portBase }: Workspace): Promise<string> {
  const releases = [laterRelease, release];
  const bundles = new Map<string, BuiltRelease>();
  for (const each of releases) bundles.set(each.name, await buildReleaseImage(each, directory));
  const imageOf = ({ name }: Release) => bundles.get(name)?.image;
  const genesis = { ...quickstart.spec.genesis, governance: { threshold: 1, keys: [readSeed(founder)?.publicKey] } };
  const devnet = await startSwarm({ directory, portBase }, { image: imageOf(laterRelease), genesis });
  try {
    const load = await startLoad(devnet, loadIntervalMs, paymentsPerMessage);
    const took: string[] = [];
    for (const next of [release, laterRelease])
      took.push(`${next.name} in ${await applySpecChange(devnet, next.name, { image: imageOf(next) })} ms`);
    took.push(
      `protocol version 2 in ${await applySpecChange(devnet, "protocol version 2", { protocolVersion: 2 })} ms`,
    );
    await replaceGovernors(devnet, directory);
    took.push(`a fifth seat in ${await applySpecChange(devnet, "a fifth seat", { replicas: 5 })} ms`);
    await load.stop();
    const payments = load.acknowledged.size * paymentsPerMessage;
    await waitForSettlement(devnet, payments);
    return `${laterRelease.name}, then ${took.join(", ")}; ${payments} payments settled on every seat, with equal roots`;
  } finally {
    await devnet.close();
  }
}

/** Follows docs/operations/on-call.md: two of three people govern, and the operator governs only validators. */
async function replaceGovernors(devnet: Devnet, directory: string): Promise<void> {
  const operator = (await devnet.seeds()).get("") ?? "";
  const people = [1, 2, 3].map((fill) => Buffer.alloc(32, fill).toString("hex"));
  const keys = people.map((seed) => readSeed(seed)?.publicKey);
  const file = (name: string, text: string) => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const fileOf = (seed: string, i: number) => file(`${i}.hex`, seed);
  const operatorFile = fileOf(operator, 0);
  const [one = "", two = ""] = people.map((seed, i) => fileOf(seed, i + 1));
  const govern = async (change: Readonly<Record<string, unknown>>, ...signers: readonly string[]) => {
    const args = ["propose", "quickstart", "-f", file("change.yaml", stringify(change)), "--sign", ...signers];
    const env = { ...process.env, SWARM_DIR: directory, NO_COLOR: "1" };
    return runProcess(process.execPath, [join(root, "cli/main.ts"), ...args], { env });
  };
  const named = await govern({ kind: "set-governance", threshold: 2, keys }, file("founder.hex", founder));
  if (named.code !== 0) throw new Error(`the set-governance transaction failed: ${named.stderr}`);
  const fund = { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: "1.00" };
  if ((await govern(fund, operatorFile)).code === 0) throw new Error("the operator's key can fund accounts");
  const funded = await govern(fund, one, two);
  if (funded.code !== 0) throw new Error(`two of three governors cannot fund an account: ${funded.stderr}`);
}

/** Changes the spec and waits until the swarm matches it; resolves with the milliseconds it took. */
async function applySpecChange(devnet: Devnet, name: string, spec: Readonly<Record<string, unknown>>): Promise<number> {
  const began = performance.now();
  const generation = devnet.status()?.observedGeneration ?? 0;
  await devnet.patchSpec(spec);
  await waitForStatus(
    devnet,
    `${name} is everywhere`,
    (status) => (status.observedGeneration ?? 0) > generation && !status.disruptionLock && isSteady(status),
    rolloutTimeoutMs,
  );
  return Math.round(performance.now() - began);
}

/** Waits until every seat has settled that many payments since genesis, and all have one state root. */
async function waitForSettlement({ view: { state } }: Devnet, payments: number): Promise<void> {
  const settled = () => state.seats().map(({ status }) => status?.settledPayments ?? 0);
  const late = () => `${payments} payments settled on every seat: ${settled().join(", ")}`;
  await withScaledTimeout(
    settleTimeoutMs,
    late,
    state.waitUntil(() => settled().every((each) => each >= payments)),
  );
  const diverged = state.divergedAt();
  if (diverged !== undefined) throw new Error(`state roots differ at ${diverged}`);
}
