/** A hub with shards, under one real operator in one cluster. */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { trustAnchorFile } from "../client/trusted-chain.ts";
import { saveCredentials } from "../devnet/sites/site.ts";
import { readCheckpointStatus } from "../operator/api/swarm-checkpoint.ts";
import { configMaps, secrets, swarmCheckpoints, validatorSwarms } from "../operator/kube/kinds.ts";
import { anchorName, institutionKeys, relayerName, tlsSubjectOf } from "../operator/objects/names.ts";
import { hubName, type Peer, peerOf } from "../protocol/ledger/state/links/peer.ts";
import { commandLine } from "./swarm/command-line.ts";
import { govern, governorSeed } from "./swarm/governance.ts";
import { deriveManifest } from "./swarm/manifests.ts";
import type { Pod } from "./swarm/pods.ts";
import { launchSwarm, type Swarm, type SwarmOptions, startSwarm } from "./swarm/swarm.ts";
import { eventually } from "./wait.ts";

export interface ShardsOptions extends SwarmOptions {
  /** Merge patches of the specs in `manifests/shards/`. The hub's banks have the homes p1 and p2. */
  readonly hub?: object;
  readonly shard?: object;
}

/** Chains are named as homes are: `hub`, or the shard's name. */
export interface Shards extends AsyncDisposable {
  /** Its gateways serve all banks. Closing it ends everything. */
  readonly hub: Swarm;
  readonly chain: (name: string) => Swarm;
  /** Resolves when the shard's chain runs. Its link is not open yet. `spec`: a further merge patch. */
  readonly add: (name: string, spec?: object) => Promise<Swarm>;
  /** Returns the document that `add` applies. */
  readonly manifest: (name: string, spec?: object) => object;
  /** Has the hub's governance name a new shard's chain, and waits for packets in both directions. */
  readonly open: (name: string) => Promise<void>;
  /** Links all chains again after a restore, with `swarm link renew`. */
  readonly renew: () => Promise<void>;
  /** Restores a chain from a SwarmCheckpoint as the swarm `next`, and deletes the former swarm. Nothing is linked again. */
  readonly restore: (chain: string, checkpoint: string, next: string) => Promise<Swarm>;
  /** Returns what `set-link` needs to name this chain. */
  readonly peer: (chain: string) => Promise<Peer>;
  /** Rejects unless the change is granted. */
  readonly govern: (chain: string, change: object | string) => Promise<void>;
  readonly relayer: (name: string) => Pod;
  /** Runs another process of the link's relayer, until the result is disposed. */
  readonly doubleRelayer: (name: string) => Promise<AsyncDisposable>;
}

/** Starts the shards p1 to p`count`, and resolves when their links are open. If it rejects, no process is left. */
export async function startShards(count: number, options: ShardsOptions = {}): Promise<Shards> {
  const hub = await startSwarm("shards/hub", options.hub, options);
  const shards = shardsOf(hub, options.shard ?? {});
  try {
    const names = Array.from({ length: count }, (_, i) => `p${i + 1}`);
    await Promise.all(names.map((name) => shards.add(name)));
    for (const name of names) await shards.open(name);
    return shards;
  } catch (error) {
    hub.keepLogs();
    await hub.close();
    throw error;
  }
}

function shardsOf(hub: Swarm, shared: object): Shards {
  const chains = new Map([[hubName, hub]]);
  const chain = (name: string) => chains.get(name) ?? assert.fail(`there is no chain ${name}`);
  const peer = (name: string) =>
    eventually(async () => {
      const swarm = chain(name);
      const trusted = trustAnchorFile(await hub.objects.read(configMaps, anchorName(swarm.name), "anchor.json"));
      assert(trusted && trusted.chainId === swarm.status()?.chainId, `${name} has published no anchor`);
      return peerOf(trusted.anchor);
    });
  function manifest(name: string, spec: object = {}): object {
    const links = [{ name, hub: { swarm: chain(hubName).name } }];
    return { ...deriveManifest(deriveManifest("shards/p1", { ...shared, links }), spec), metadata: { name } };
  }
  return {
    hub,
    chain,
    manifest,
    peer,
    govern: (name, change) => govern(chain(name), change),
    relayer: (name) => chain(name).pods("relayer")[0] ?? assert.fail(`${name} has no relayer`),
    doubleRelayer: (name) => runRelayer(chain(hubName), chain(name).name),
    async add(name, spec) {
      const shard = await launchSwarm(manifest(name, spec), {}, { beside: hub });
      chains.set(name, shard);
      await shard.ready();
      return shard;
    },
    async restore(name, checkpoint, next) {
      const former = chain(name);
      chains.set(name, await restoreBeside(former, checkpoint, next));
      await hub.objects.delete(validatorSwarms, former.name);
      return chain(name);
    },
    async open(name) {
      await govern(chain(hubName), { kind: "set-link", name, peer: await peer(name) });
      await chain(name).waitForStatus(`packets on ${name}`, ({ link }) =>
        [link?.toHub, link?.fromHub].every((direction) => direction?.state === "Current"),
      );
    },
    async renew() {
      const { save, run } = commandLine(hub.cluster);
      save("governor.hex", governorSeed);
      await run(`swarm link renew ${chain(hubName).name} --sign governor.hex`);
    },
    [Symbol.asyncDispose]: hub.close,
  };
}

/** Restores to the checkpoint's own height, so that the archive's later blocks are undone on purpose. */
async function restoreBeside(former: Swarm, checkpoint: string, name: string): Promise<Swarm> {
  const { apiVersion, kind, spec } = former.view.swarm;
  const { height } = readCheckpointStatus((await former.objects.get(swarmCheckpoints, checkpoint))["status"])!;
  const manifest = { apiVersion, kind, metadata: { name }, spec: { ...spec, restoreFrom: { checkpoint, height } } };
  if (!spec.links) {
    const { data } = await former.objects.get(secrets, institutionKeys(former.name));
    await former.objects.create(secrets, institutionKeys(name), { data });
  }
  const next = await launchSwarm(manifest, {}, { beside: former });
  const { save, run } = commandLine(former.cluster);
  save("next.yaml", manifest);
  save("signer.hex", governorSeed);
  await run(`swarm site found next.yaml --from ${checkpoint} > genesis.json`);
  await run("swarm site sign-recovery genesis.json --sign signer.hex > recovery.json");
  await run(`swarm site join ${name} genesis.json --recovery recovery.json --yes`);
  await next.ready();
  return next;
}

async function runRelayer(hub: Swarm, shard: string): Promise<AsyncDisposable> {
  const folder = mkdtempSync(join(hub.directory, "relayer-"));
  const config = JSON.parse(await hub.objects.read(configMaps, relayerName(shard), "config.json"));
  const tls = saveCredentials(folder, await hub.issue(tlsSubjectOf(hub.name, hub.namespace, "relayer")));
  const file = join(folder, "config.json");
  writeFileSync(file, JSON.stringify({ ...config, tls, listen: undefined }));
  const program = join(import.meta.dirname, "../exporter/main.ts");
  const child = spawn(process.execPath, [program, "--config", file], { stdio: "ignore" });
  const exited = once(child, "exit");
  return {
    async [Symbol.asyncDispose]() {
      assert(child.kill("SIGKILL"), "the second relayer has ended by itself");
      await exited;
    },
  };
}
