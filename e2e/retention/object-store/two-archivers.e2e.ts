/** A swarm with two destinations loses each archiver in turn, and then both, which only the recovery point shows. */
import { expect } from "vitest";
import { loadHead } from "../../../archive/archiver/head.ts";
import { openS3Store } from "../../../archive/stores/s3/store.ts";
import { lazy, scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { takeCheckpoint } from "../../../testkit/swarm/checkpoints.ts";
import { frankfurt, stockholm } from "../../../testkit/swarm/manifests.ts";
import { objectsOf } from "../../../testkit/swarm/objects.ts";
import { startSwarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";
import { useStore } from "./store-fixture.ts";

const fixture = useStore();
const directory = useLogDirectory("two-archivers-");
const defer = useCleanup();

const shared = lazy(async () => {
  const { createBucket, endpoint, credentials, optionsFor } = await fixture();
  const buckets = new Map<string, string>();
  for (const name of ["archive", "keys", "archive-2", "keys-2"]) buckets.set(name, await createBucket());
  const spec = {
    objectStores: Array.from(buckets, ([name, bucket]) => ({ name, bucket, endpoint, credentialsSecret: "store" })),
    archive: {
      destination: { pvc: null, objectStore: "archive" },
      keyStore: "keys",
      second: { objectStore: "archive-2", keyStore: "keys-2" },
      intervalSeconds: 1,
    },
    consensus: { checkpointInterval: 10, advanced: { idleInterval: 1_000 } },
    checkpoints: { schedule: "0 0 1 1 *", destination: { pvc: {} } },
    gateway: { replicas: 1 },
  };
  const swarm = await startSwarm("quickstart", spec, {
    directory,
    prepare: async (cluster) => void (await objectsOf(cluster).createSecret("store", credentials)),
  });
  defer(swarm.close);
  const { chainId } = swarm.status()!;
  function archiverOf(host: string, name: string) {
    const store = openS3Store(optionsFor(buckets.get(name)!));
    defer(store.close);
    return {
      pod: swarm.pod(`quickstart-archive-${host}-0`),
      height: async () => (await loadHead(store, chainId))?.height ?? 0,
      /** Returns the number of validators whose trail was filed after this time. */
      async trailsSince(time: number) {
        const objects = await Array.fromAsync(store.list(`audit/${chainId}/`));
        return objects.filter(({ key, modified }) => key.endsWith("/checkpoint") && modified > time).length;
      },
    };
  }
  const archivers = [archiverOf("main", "archive"), archiverOf("main-2", "archive-2")] as const;
  for (const { height } of archivers) await eventually(async () => expect(await height()).toBeGreaterThan(0), 60_000);
  return { swarm, archivers };
});

for (const [at, name] of ["first", "second"].entries())
  scenario(`without the ${name} archiver, the other frees validators, serves statements and files trails`, async () => {
    const { swarm, archivers } = await shared();
    const [dead, alive] = [archivers[at]!, archivers[1 - at]!];
    await dead.pod.hold();
    const [diedAt, stoppedAt] = [Date.now(), await dead.height()];
    const payment = swarm.bank(frankfurt).pay(stockholm);
    await payment.expectSettledOnce();
    // Only an archiver has statements.
    await eventually(async () => {
      const { body } = await swarm.bank(stockholm).request("/accounts/EUR/report");
      expect(body).toContain(payment.uetrs[0]);
    }, 60_000);
    const reached = await alive.height();
    expect(reached).toBeGreaterThan(stoppedAt);
    for (const validator of swarm.validators())
      await eventually(async () => expect(await validator.metric("archive_height")).toBeGreaterThanOrEqual(reached));
    await eventually(async () => expect(await alive.trailsSince(diedAt)).toBe(4), 90_000);
    expect([dead.pod.pid(), await dead.height()]).toEqual([undefined, stoppedAt]);

    await dead.pod.release();
    await eventually(async () => {
      expect(await dead.height()).toBeGreaterThanOrEqual(reached);
      expect(await dead.trailsSince(diedAt)).toBe(4);
    }, 60_000);
  });

scenario("the recovery point needs a checkpoint, and is above 0 only while a payment is not archived", async () => {
  const { swarm, archivers } = await shared();
  const awaitPoint = (basis: string, seconds?: number) =>
    swarm.waitForStatus(
      `the recovery point is ${basis} ${seconds}`,
      ({ recoveryPoint }) => recoveryPoint?.basis === basis && recoveryPoint.seconds === seconds,
    );
  await awaitPoint("None");
  await takeCheckpoint(swarm, "one", null);
  await awaitPoint("Archive", 0);
  for (const { pod } of archivers) await pod.hold();
  await swarm.bank(frankfurt).pay(stockholm).expectSettledOnce();
  await awaitPoint("Archive", 120);
  expect((await swarm.cli("status", swarm.name)).stdout).toContain("recovery point 120 s");
  await archivers[1].pod.release();
  await awaitPoint("Archive", 0);
});
