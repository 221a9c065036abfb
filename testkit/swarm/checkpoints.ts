import assert from "node:assert/strict";
import type { EmbeddedCluster } from "../../devnet/embedded-cluster.ts";
import { readCheckpointStatus, type SwarmCheckpointStatus } from "../../operator/api/swarm-checkpoint.ts";
import { swarmCheckpoints } from "../../operator/kube/kinds.ts";
import { institutionKeys, operatorKeySecret } from "../../operator/objects/names.ts";
import type { ObjectStoreServer } from "../servers/s3.ts";
import { eventually } from "../wait.ts";
import { commandLine } from "./command-line.ts";
import { governorSeed } from "./governance.ts";
import { deriveManifest } from "./manifests.ts";
import { objectsOf } from "./objects.ts";
import { type Swarm, type SwarmOptions, startSwarm } from "./swarm.ts";

/** What survives the loss of a swarm. `s3`: the checkpoint's bucket. */
interface Backup {
  readonly checkpoint: SwarmCheckpointStatus;
  readonly s3: object;
  readonly seeds: ReadonlyMap<string, string>;
  /** Absent: the restore goes on to the last block of the archive. Otherwise it ends at the checkpoint. */
  readonly settledHeight?: bigint;
  readonly corrections?: readonly object[];
  /** Runs before the three commands, in the folder that has `next.yaml`, `checkpoint.json` and `signer.hex`. */
  readonly attempt?: (run: (line: string) => Promise<string>) => Promise<void>;
}

const credentialsSecret = "store-keys";

/** Returns a manifest's fields for a bucket. `storeCredentials` creates the Secret that they name. */
export function bucketOf({ endpoint, region }: ObjectStoreServer, bucket: string) {
  return { bucket, endpoint, region, credentialsSecret };
}

/** For `SwarmOptions.prepare`. */
export const storeCredentials = (server: ObjectStoreServer) => (cluster: EmbeddedCluster) =>
  objectsOf(cluster).createSecret(credentialsSecret, server.credentials);

/** Creates a SwarmCheckpoint, and returns its status once it is verified. `null`: the swarm's own destination. */
export async function takeCheckpoint(swarm: Swarm, name: string, destination: object | null = { pvc: {} }) {
  await swarm.objects.create(swarmCheckpoints, name, {
    spec: { swarm: swarm.name, ...(destination && { destination }) },
  });
  return eventually(async () => {
    const status = readCheckpointStatus((await swarm.objects.get(swarmCheckpoints, name))["status"]);
    const verified = status?.conditions.find(({ type }) => type === "Verified");
    assert(status && verified?.status === "True", `${name} is not verified: ${JSON.stringify(status)}`);
    return status;
  }, 120_000);
}

/** Restores a patched quickstart with the three documented commands. `oneGovernor` signs, or else the operator. */
export function restoreSwarm(
  spec: Readonly<Record<string, unknown>> & { readonly objectStores?: readonly object[] },
  backup: Backup,
  options: SwarmOptions,
): Promise<Swarm> {
  const { checkpoint, s3, seeds, settledHeight, corrections = [] } = backup;
  const replays = settledHeight === undefined;
  const objectStores = [...(spec.objectStores ?? []), { name: "backup", ...s3 }];
  const restoreFrom = {
    objectStore: "backup",
    manifest: checkpoint.manifest,
    ...(!replays && { height: checkpoint.height }),
  };
  const manifest = deriveManifest("quickstart", { ...spec, objectStores, restoreFrom });
  async function prepare(cluster: EmbeddedCluster): Promise<void> {
    await options.prepare?.(cluster);
    const { createSecret } = objectsOf(cluster);
    const bankKeys = [...seeds].filter(([bic]) => bic !== "").map(([bic, seed]) => [`${bic}.hex`, seed]);
    await createSecret(operatorKeySecret("quickstart"), { key: seeds.get("") });
    await createSecret(institutionKeys("quickstart"), Object.fromEntries(bankKeys));
    const { save, run } = commandLine(cluster);
    save("next.yaml", manifest);
    save("checkpoint.json", checkpoint);
    save("since.yaml", corrections);
    save("signer.hex", manifest.spec.genesis.governance.keys ? governorSeed : seeds.get("")!);
    await backup.attempt?.(run);
    const from = replays ? "" : ` --from checkpoint.json --settled-height ${settledHeight}`;
    await run(`swarm site found next.yaml${from} --corrections since.yaml > genesis.json`);
    await run("swarm site sign-recovery genesis.json --sign signer.hex > recovery.json");
    await run("swarm site join quickstart genesis.json --recovery recovery.json --yes");
  }
  return startSwarm(manifest, {}, { ...options, prepare });
}
