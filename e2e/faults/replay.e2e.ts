/** Disaster recovery with an archive: every volume and every object of the API is lost, long after a checkpoint. */
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished } from "vitest";
import { startLoad } from "../../cli/live/load/load-generator.ts";
import { connectValidator } from "../../client/connect.ts";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import { waitForBlocks } from "../../testkit/faults/blocks.ts";
import { scenario, useLogDirectory } from "../../testkit/scenario.ts";
import { type ObjectStoreServer, startObjectStore } from "../../testkit/servers/s3.ts";
import { bucketOf, restoreSwarm, storeCredentials, takeCheckpoint } from "../../testkit/swarm/checkpoints.ts";
import { govern, oneGovernor } from "../../testkit/swarm/governance.ts";
import { stockholm } from "../../testkit/swarm/manifests.ts";
import { reservePorts } from "../../testkit/swarm/ports.ts";
import { payments, settle } from "../../testkit/swarm/signed-payments.ts";
import { type Swarm, startSwarm } from "../../testkit/swarm/swarm.ts";
import { openingBalance, threeBanks } from "../../testkit/swarm/three-banks.ts";
import { eventually } from "../../testkit/wait.ts";

const paymentsPerMessage = 50;
const buckets = ["archive", "keys", "checkpoints"];
const newKey = "ab".repeat(32);
const storeDirectory = useLogDirectory("replay-store-");

/** The archive has the default interval, to which the promise of a minute applies. */
const specWith = (server: ObjectStoreServer) => ({
  genesis: { ...threeBanks().genesis, governance: oneGovernor },
  gateway: { replicas: 0 },
  consensus: { checkpointInterval: 20 },
  objectStores: buckets.map((name) => ({ name, ...bucketOf(server, name) })),
  checkpoints: { schedule: "0 0 1 1 *", destination: { objectStore: "checkpoints" } },
  archive: { destination: { pvc: null, objectStore: "archive" }, keyStore: "keys", intervalSeconds: null },
});

const statusOf = (swarm: Swarm) => swarm.validator(0).admin.getStatus({});

/** Returns how many of the load's messages have been paid: each payment is one cent. */
async function paidMessages(swarm: Swarm): Promise<number> {
  const { accounts } = await swarm.validator(0).settlement.getAccounts({ institution: 0 });
  return (openingBalance - Number(accounts[0]!.balance)) / paymentsPerMessage;
}

/** Returns what survives the loss of the swarm, and what was final a minute before it. */
async function loseSwarmUnderLoad(server: ObjectStoreServer) {
  await using swarm = await startSwarm("quickstart", specWith(server), { prepare: storeCredentials(server) });
  const load = await startLoad(swarm, 300, paymentsPerMessage);
  onTestFinished(load.stop);
  await eventually(async () => expect((await statusOf(swarm)).settledHeight).toBeGreaterThan(25));
  const checkpoint = await takeCheckpoint(swarm, "long-before", null);

  const rejected = await settle(swarm, payments(2, { amount: 0 }));
  await govern(swarm, { kind: "rotate-institution", bic: stockholm, key: newKey, overlapSeconds: 0 });
  const { epoch } = await statusOf(swarm);
  await swarm.patchSpec({ consensus: { checkpointInterval: 1_000 } });
  await eventually(async () => expect((await statusOf(swarm)).epoch).toBeGreaterThan(epoch));
  const final = { messages: await paidMessages(swarm), height: Number((await statusOf(swarm)).settledHeight) };
  // The minute is what the scenario claims, so no event can stand for it.
  await delay(60_000);

  const seeds = await swarm.seeds();
  const { chainId } = swarm.status()!;
  await Promise.all([...swarm.validators(), ...swarm.pods("archiver")].map((pod) => pod.hold()));
  await load.stop();
  return { checkpoint, s3: bucketOf(server, "checkpoints"), seeds, load, rejected, final, chainId };
}

/** Whoever names the checkpoint by mistake must not lose what the archive has. */
async function attempt(run: (line: string) => Promise<string>): Promise<void> {
  await run("swarm site found next.yaml --from checkpoint.json > short.json");
  await run("swarm site sign-recovery short.json --sign signer.hex > short.recovery");
  const joining = run("swarm site join quickstart short.json --recovery short.recovery --yes");
  await expect(joining).rejects.toThrow("but the archive of quickstart leads to");
}

scenario(
  "after the loss of all volumes, all that was final a minute earlier is there, and resends pay once",
  async () => {
    const ports = await reservePorts();
    onTestFinished(ports.release);
    const server = await startObjectStore(storeDirectory, ports.base);
    onTestFinished(server.close);
    for (const bucket of buckets) await server.createBucket(bucket, false);
    const backup = await loseSwarmUnderLoad(server);
    const { load, final, rejected, checkpoint } = backup;
    expect(final.height).toBeGreaterThan(checkpoint.height!);

    const swarm = await restoreSwarm(specWith(server), { ...backup, attempt }, { prepare: storeCredentials(server) });
    const { restored } = JSON.parse(readFileSync(swarm.view.layout.genesis, "utf8"));
    expect(restored).toMatchObject({ chainId: backup.chainId, corrections: [] });
    expect(restored.height).toBeGreaterThanOrEqual(final.height);
    const kept = await paidMessages(swarm);
    expect(kept).toBeGreaterThanOrEqual(final.messages);
    const { institutions } = await swarm.validator(0).settlement.getDirectory({});
    expect(Buffer.from(institutions.find(({ bic }) => bic === stockholm)!.key).toString("hex")).toBe(newKey);

    const sign = await load.series.signerFor(swarm);
    const resend = (n: number) =>
      eventually(() => swarm.validator(n % 4).settlement.submit({ message: sign(n).bytes }));
    const answers = await Promise.all(Array.from({ length: load.acknowledged.size + 8 }, (_, n) => resend(n)));
    expect(answers.filter(({ reasonCode }) => reasonCode === "DU03")).toHaveLength(kept);
    await waitForBlocks(swarm, 3);
    await eventually(async () => expect(await paidMessages(swarm)).toBe(answers.length));

    // The new chain continues the old archive, which still answers for the replayed blocks.
    const port = await eventually(() => swarm.pods("archiver")[0]!.port("rpc"));
    using archive = connectValidator(`https://localhost:${port}`, { tls: () => swarm.tls });
    const result = await eventually(async () => {
      const answer = await archive.settlement.getMessage(rejected.header);
      expect(answer).toMatchObject({ state: State.SETTLED, rejected: 2 });
      return answer;
    }, 120_000);
    expect(result.height).toBeGreaterThan(checkpoint.height!);
    return `checkpoint at ${checkpoint.height}, restored to ${restored.height}; ${kept} of ${load.acknowledged.size} messages kept`;
  },
);
