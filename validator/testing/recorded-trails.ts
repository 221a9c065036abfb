/** Trails of a simulated swarm, anchored in its chain. */

import type { Files } from "../../protocol/audit/testing/trails.ts";
import { createActionRecord } from "../../protocol/audit/trail/record.ts";
import { privateAccessAct } from "../../protocol/audit/zone-holders.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { createSwarm, type Swarm } from "../../validator/driver/testing/swarm.ts";
import { expectSameRoots, submitUntilAccepted } from "../driver/testing/swarm-helpers.ts";
import { readTrails } from "../simulator/audit-trail-check.ts";

export interface RecordedTrails {
  readonly swarm: Swarm;
  /** The chain's genesis document. */
  readonly genesis: string;
  /** Each member's trail at the end. */
  readonly trails: readonly Files[];
  /** The first member's trail at an earlier time. */
  readonly earlier: Files;
}

/** Returns the files of the first trail on a node's volume. */
export async function readTrailFiles(swarm: Swarm, node: number): Promise<Files> {
  return (await readTrails(swarm, node)).get(1) ?? new Map();
}

/** Two payments whose private parts only members of the zone hold. */
export const zoned = { id: "in the zone", payments: 2, zone: 1, private: "Erika Mustermann" };

/** Runs four members that settle payments and publish their trails; one is killed in between. */
export async function recordTrails(): Promise<RecordedTrails> {
  const zones = [["EU"], ["EU"], ["EU"], []];
  const swarm = createSwarm({ seed: 93, trails: true, zones, parameters: { idleInterval: 50 } });
  const publish = () => Promise.all(swarm.nodes.map(({ store }) => store?.trail?.publish()));
  const height = () => swarm.driver(0).services.status().finalizedHeight;
  await swarm.startAll();
  const { store, clock } = swarm.nodes[2]!;
  const access = { act: privateAccessAct, zone: "EU", access: "read", address: "10.0.0.1" };
  store?.trail?.logRecord(createActionRecord(clock.now().wall, "CN=gateway", access));
  let earlier: Files = new Map();
  for (let round = 0; round < 4; round++) {
    await submitUntilAccepted(swarm, 0, `round ${round}`);
    if (round === 0) swarm.submit(0, swarm.message(zoned), swarm.privateOf(zoned));
    await publish();
    if (round === 2) earlier = await readTrailFiles(swarm, 0);
    // Enough blocks for every member to lead.
    const until = height() + 16;
    await swarm.until(() => height() > until, 60_000);
    if (round !== 1) continue;
    swarm.crash(1);
    await swarm.start(1);
  }
  await expectSameRoots(swarm);
  await publish();
  const trails = await Promise.all([0, 1, 2, 3].map((node) => readTrailFiles(swarm, node)));
  return { swarm, genesis: canonicalJson(swarm.chain.genesis), trails, earlier };
}
