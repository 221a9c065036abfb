/**
 * What stands between a lone payment and its report, counted in virtual time. Work takes no time there, a message takes
 * 1 ms and a sync 0.01 ms, so a wait of 5.03 ms is five messages and three syncs in a row, and no timer.
 */
import { expect, test } from "vitest";
import { decodeGossip } from "../../protocol/codec/gossip.ts";
import { electLeader } from "../../protocol/consensus/leader-election.ts";
import { view } from "../../protocol/consensus/types.ts";
import { createSwarm, type Swarm } from "./testing/swarm.ts";

const [hopMs, syncMs] = [1, 0.01];
/** Less than a tick, so that no empty block comes between two payments. */
const pauseMs = 400;

/** Pays at the next leader, as a gateway does, or at another member. Returns the counts of each payment. */
async function countSteps(members: number, at: "leader" | "other") {
  const seats = [...Array(members).keys()];
  let messages = new Map<string, number>();
  let reports: number[] = [];
  const count = (kind: string) => messages.set(kind, (messages.get(kind) ?? 0) + 1);
  const swarm: Swarm = createSwarm({
    seed: 1,
    members,
    parameters: { idleInterval: 10_000 },
    port: (_, port) => ({
      ...port,
      request(peer, protocol, ...rest) {
        count(protocol);
        return port.request(peer, protocol, ...rest);
      },
    }),
    observe: (_, { kind }) => kind === "block-settled" && reports.push(swarm.world.now()),
  });
  const { world, nodes, network } = swarm;
  for (const from of nodes) for (const to of nodes) network.link(from.name, to.name, { delay: [hopMs, hopMs] });
  await swarm.startAll();
  await swarm.until(() => seats.every((seat) => swarm.status(seat).notReady === ""), 30_000);
  for (const node of nodes) node.syncDelay = syncMs;
  network.tap((_from, _to, bytes) => {
    const message = decodeGossip(bytes);
    count(message.kind === "ok" ? message.value.kind : message.kind);
    return bytes;
  });
  const counts = [];
  for (let paid = 0; paid < 6; paid++) {
    const leader = electLeader(swarm.genesisConfig, view(swarm.status(0).view));
    const began = world.now();
    [messages, reports] = [new Map(), []];
    const { message } = swarm.bundle([{ id: `payment ${paid}`, institution: 0 }]);
    world.schedule(hopMs, () => swarm.submit(at === "leader" ? leader : (leader + 1) % members, message));
    await world.runFor(pauseMs);
    expect(swarm.settled(0)).toBe(paid + 1);
    // A gateway believes members with more than F power.
    const waitedMs = reports[Math.floor((members - 1) / 3)]! + hopMs - began;
    const hops = Math.floor(waitedMs / hopMs);
    counts.push({ hops, syncs: Math.round((waitedMs - hops * hopMs) / syncMs), ...Object.fromEntries(messages) });
  }
  // The first payment meets the end of the start.
  return counts.slice(1);
}

test.each([4, 8, 16])("among %i members a lone payment takes five hops and four syncs", async (members) => {
  const others = members - 1;
  const expected = { batch: others, proposal: others, vote: 2 * members * others };
  for (const counts of await countSteps(members, "leader")) expect(counts).toEqual({ hops: 5, syncs: 4, ...expected });
  for (const counts of await countSteps(members, "other")) expect(counts).toEqual({ hops: 6, syncs: 4, ...expected });
});
