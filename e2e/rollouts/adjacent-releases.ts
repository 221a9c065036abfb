/**
 * Version skew under load: every seat changes from a later release to this one, to the previous one, and back, on its
 * own volume. During a rollout both releases vote. The chain then activates the next protocol versions, and governance
 * revokes the operator key's authority to fund accounts.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { type Devnet, startDevnet } from "../../devnet/devnet.ts";
import { startLoad } from "../../devnet/load/load-generator.ts";
import { runProcess } from "../../lib/testing/run-process.ts";
import { withScaledTimeout } from "../../lib/testing/scaled-clock.ts";
import { parseValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { readSeed } from "../../operator/apply/keys.ts";
import { type BuiltRelease, buildReleaseImage, laterRelease, type Release, release } from "./release-builds.ts";

/** Commit of the previous release; update it with each release. */
const releaseBefore = "098f20d0720e2b2cea57b816e3cca29f40f7c914";

const root = join(import.meta.dirname, "../..");
/** Many messages cause many blocks: the next protocol version begins 256 blocks later. */
const loadIntervalMs = 50;
const paymentsPerMessage = 20;
const rolloutTimeoutMs = 60_000;
const settleTimeoutMs = 30_000;

export const adjacent = { name: "adjacent", run };

async function run({
  directory,
  portBase,
}: {
  readonly directory: string;
  readonly portBase: number;
}): Promise<string> {
  const earlier = earlierRelease(directory);
  const releases = [laterRelease, release, ...(earlier ? [earlier] : [])];
  const bundles = new Map<string, BuiltRelease>();
  for (const each of releases) bundles.set(each.name, await buildReleaseImage(each, directory));
  const imageOf = ({ name }: Release) => bundles.get(name)?.image;
  const document = parse(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));
  const [first, ...others] = [...releases, ...releases.toReversed().slice(1)];
  if (!first) throw new Error("there is no release");
  document.spec.gateway = { replicas: 0 };
  document.spec.image = imageOf(first);
  // Earlier releases cannot read a later genesis document.
  document.spec.protocolVersion = 1;
  for (const institution of document.spec.genesis.institutions) delete institution.reachableParties;
  delete document.spec.genesis.delegate;
  const manifest = parseValidatorSwarm(stringify(document));
  if (manifest.kind !== "ok") throw new Error("the manifest is not valid");
  const started = await startDevnet(manifest.swarm, {
    portBase,
    directory,
    direct: true,
    signal: new AbortController().signal,
  });
  if (started.kind === "failed") throw new Error(started.reason);
  const { devnet } = started;
  try {
    const load = await startLoad(devnet, loadIntervalMs, paymentsPerMessage);
    const took: string[] = [];
    for (const next of others)
      took.push(`${next.name} in ${await applySpecChange(devnet, next.name, { image: imageOf(next) })} ms`);
    for (const version of [4, 6]) {
      const name = `protocol version ${version}`;
      took.push(`${name} in ${await applySpecChange(devnet, name, { protocolVersion: version })} ms`);
    }
    await revokeOperatorFunding(devnet, directory);
    took.push(`a fifth seat in ${await applySpecChange(devnet, "a fifth seat", { replicas: 5 })} ms`);
    await load.stop();
    const without = earlier
      ? ""
      : `; not tested with ${releaseBefore.slice(0, 7)}: this copy of the repository has no history`;
    const payments = load.acknowledged.size * paymentsPerMessage;
    await waitForSettlement(devnet, payments);
    return `${first.name}, then ${took.join(", ")}; ${payments} payments settled on every seat, with equal roots${without}`;
  } finally {
    await devnet.close();
  }
}

/** Follows docs/operations/on-call.md: two of three people govern, and the operator governs only validators. */
async function revokeOperatorFunding(devnet: Devnet, directory: string): Promise<void> {
  const operator = (await devnet.seeds()).get("") ?? "";
  const people = [1, 2, 3].map((fill) => Buffer.alloc(32, fill).toString("hex"));
  const [own, ...keys] = [operator, ...people].map((seed) => readSeed(seed)?.publicKey);
  const file = (name: string, text: string) => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const fileOf = (seed: string, i: number) => file(`${i}.hex`, seed);
  const before = fileOf(operator, 0);
  const [one = "", two = ""] = people.map((seed, i) => fileOf(seed, i + 1));
  const govern = async (change: Readonly<Record<string, unknown>>, ...signers: readonly string[]) => {
    const args = ["govern", "quickstart", "-f", file("change.yaml", stringify(change)), "--sign", ...signers];
    const env = { ...process.env, SWARM_DIR: directory, NO_COLOR: "1" };
    return runProcess(process.execPath, [join(root, "cli/main.ts"), ...args], { env });
  };
  const named = await govern({ kind: "set-governance", threshold: 2, keys, operators: [own] }, before);
  if (named.code !== 0) throw new Error(`the set-governance transaction failed: ${named.stderr}`);
  const fund = { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: "1.00" };
  if ((await govern(fund, before)).code === 0) throw new Error("the operator's key can still fund accounts");
  const funded = await govern(fund, one, two);
  if (funded.code !== 0) throw new Error(`two of three governors cannot fund an account: ${funded.stderr}`);
}

/** The previous release's sources from the repository's history; undefined without history. */
function earlierRelease(directory: string): Release | undefined {
  const git = (...args: readonly string[]) =>
    execFileSync("git", ["-C", root, ...args], { stdio: ["ignore", "pipe", "ignore"], maxBuffer: 1 << 28 });
  try {
    git("cat-file", "-e", `${releaseBefore}^{commit}`);
  } catch {
    return undefined;
  }
  const sources = join(directory, "sources");
  mkdirSync(sources);
  execFileSync("tar", ["-x", "-C", sources], {
    input: git("archive", releaseBefore, "validator", "proto", "package.json"),
  });
  return { name: "earlier", edits: [], sources };
}

/** Changes the spec and waits until the swarm matches it; resolves with the milliseconds it took. */
async function applySpecChange(devnet: Devnet, name: string, spec: Readonly<Record<string, unknown>>): Promise<number> {
  const began = performance.now();
  const generation = devnet.status()?.observedGeneration ?? 0;
  await devnet.patchSpec(spec);
  const { promise, resolve } = Promise.withResolvers<void>();
  const check = () => {
    const status = devnet.status();
    const is = (type: string, wanted: string) =>
      status?.conditions.find((each) => each.type === type)?.status === wanted;
    const done = (status?.observedGeneration ?? 0) > generation && status?.disruptionLock === undefined;
    if (done && is("Ready", "True") && is("Progressing", "False")) resolve();
  };
  const stop = devnet.watch(check);
  check();
  const late = () => `${name} is everywhere. ${JSON.stringify(devnet.status())}`;
  await withScaledTimeout(rolloutTimeoutMs, late, promise).finally(stop);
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
