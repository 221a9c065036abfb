/** Four validators that keep little history, with an archiver and mutual TLS, and their restore from a checkpoint. */
import { hash } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { decodeOutcome } from "../../../protocol/checkpoint/pod-termination-message.ts";
import { signRecovery } from "../../../protocol/checkpoint/recovery-statement.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import { bundleInto } from "../../../tools/image/bundle.ts";
import {
  banks,
  type Founded,
  seedOf,
  spawnProgram,
  startSwarm,
  stopProcess,
} from "../../faults/attacks/mtls-swarm-fixture.ts";

export type ArchivedSwarm = Awaited<ReturnType<typeof startArchivedSwarm>>;
export type Checkpoint = Awaited<ReturnType<typeof runCheckpointProgram>>;

const validatorsOf = ({ urls }: Founded) => urls.map((url, i) => ({ identity: `validator-${i}`, url }));

async function runCheckpointProgram(directory: string, command: string, swarm: Founded, fields: object) {
  const result = join(directory, `${command}.result`);
  const folders = { destination: { directory: join(directory, "checkpoints") }, scratch: join(directory, "scratch") };
  const config = { ...folders, validators: validatorsOf(swarm), tls: swarm.tls, result, ...fields };
  await once(spawnProgram(directory, "checkpoint", command, config, {}, [command]), "exit");
  const outcome = decodeOutcome(readFileSync(result, "utf8"));
  expect(outcome?.failure).toBeUndefined();
  return outcome!.written!;
}

function restoring(directory: string, { chainId, height, stateRoot, manifest }: Checkpoint) {
  return {
    genesis: { institutions: [], accounts: [], restored: { chainId, height, stateRoot, settledHeight: height } },
    async onFounded(swarm: Founded) {
      const recovery = await signRecovery(hash("sha256", swarm.genesis), [ed25519Signer(seedOf("governance"))]);
      const restore = { height, stateRoot, recovery: JSON.stringify(recovery) };
      await runCheckpointProgram(directory, "restore", swarm, { chainId, manifest, restore });
    },
  };
}

/** Uses 20 ports. Swarms in one directory share the stores of archive and checkpoints. */
export async function startArchivedSwarm(directory: string, port: number, from?: Checkpoint) {
  const [own, store] = [join(directory, `swarm-${port}`), { directory: join(directory, "archive") }];
  for (const folder of [own, store.directory, join(directory, "checkpoints")]) mkdirSync(folder, { recursive: true });
  if (!from) await bundleInto(directory, ["archiver", "checkpoint"]);
  const swarm = await startSwarm(own, port, [], {
    accounts: { [banks.payee]: { confirmInstant: true } },
    validator: { historyBytes: 64 << 20, archived: true },
    ...(from && restoring(directory, from)),
  });
  const { genesis, tls } = swarm;
  const chainId = digest(hash("sha256", genesis));
  const archiver = spawnProgram(directory, "archiver", `archiver-${port}`, {
    genesis,
    validators: validatorsOf(swarm),
    listen: { host: "127.0.0.1", port: port + 19 },
    tls: { ...tls, readers: ["CN=swarm"] },
    destination: store,
    keys: store,
    intervalSeconds: 3,
  });
  const sources = [
    ...validatorsOf(swarm).map(({ identity, url }) => ({ name: identity, url, archive: false })),
    { name: "archive", url: `https://127.0.0.1:${port + 19}`, archive: true },
  ];
  return {
    ...swarm,
    chainId,
    /** An exporter's configuration without the sink. */
    settings: { name: "books", genesis, sources, tls, restoredChainId: from && chainId },
    status: () => swarm.admins[0]!.getStatus({}),
    takeCheckpoint: (notBelow: number) =>
      runCheckpointProgram(directory, "take", swarm, { chainId, notBelow, verify: false, replay: 1 }),
    /** Minor units, by account index. */
    balances: () =>
      Array.fromAsync(Object.keys(banks), async (_, institution) => {
        const { accounts } = await swarm.validators[0]!.getAccounts({ institution });
        return accounts[0]!.balance;
      }),
    close: () => Promise.all([stopProcess(archiver), swarm.close()]),
  };
}
