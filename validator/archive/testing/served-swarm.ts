import { setTimeout as delay } from "node:timers/promises";
import { onTestFinished } from "vitest";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { encodeGenesis } from "../../../protocol/ledger/genesis.ts";
import { archiveCheckpoint } from "../../checkpoint/testing/recorded-checkpoint.ts";
import type { Swarm } from "../../driver/testing/swarm.ts";
import type { RecordAction } from "../../rpc/call-audit.ts";
import { scriptedHost, startTestServer } from "../../rpc/testing/servers.ts";
import { runArchiver, settingsFor, temporaryFolder } from "./archive-fixture.ts";

/** Serves a simulated swarm's validators, and runs its virtual time while the test waits for sockets. */
export async function serveSwarm(swarm: Swarm, note: RecordAction = () => {}) {
  const servers = await Promise.all(
    swarm.nodes.map(({ store }, i) =>
      startTestServer({
        ...scriptedHost(swarm.driver(i).services),
        note,
        readTrail: (known) => store?.trail?.read(known),
      }),
    ),
  );
  let isRunning = true;
  const running = (async () => {
    while (isRunning) {
      const until = swarm.nodes[0]!.clock.now().monotonic + 5;
      swarm.nodes[0]!.clock.after(5, () => {});
      await swarm.until(() => swarm.nodes[0]!.clock.now().monotonic >= until, 10_000);
      await delay(2);
    }
  })();
  onTestFinished(async () => {
    isRunning = false;
    await Promise.all([running, ...servers.map(({ rpc }) => rpc.close())]);
  });
  return servers.map(({ url }) => url);
}

/** Writes a checkpoint, audit trails and an archive of one swarm into the folder. `day`: its only day, `YYYY-MM-DD`. */
export async function storeSwarm(folder: string) {
  const swarm = await archiveCheckpoint(folder, temporaryFolder());
  const { genesis } = swarm.chain;
  const archiver = await runArchiver(settingsFor(genesis, await serveSwarm(swarm), folder));
  await archiver.sync();
  return {
    genesis: encodeGenesis(genesis),
    day: utcDayOf(swarm.nodes[0]!.clock.now().wall),
  };
}
