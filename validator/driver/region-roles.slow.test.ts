/** Whole swarms with a primary region, in virtual time and with 40 ms round trips. */
import { bytesToHex } from "@noble/hashes/utils.js";
import { expect, test } from "vitest";
import { decodeGossip } from "../../protocol/codec/gossip.ts";
import { messageIdHash } from "../../protocol/codec/payment-message.ts";
import { longTurnViews } from "../../protocol/consensus/leader-election.ts";
import { censoringLeader } from "../simulator/strategies/censoring-leader.ts";
import type { Strategy } from "../simulator/strategies/strategy.ts";
import { createByzantineSwarm } from "./testing/byzantine.ts";
import { createSwarm, type Swarm } from "./testing/swarm.ts";

const roles = { primary: "a", secondary: "b" };
const threeRegions = { seed: 1, members: 3, faultModel: "Crash", regions: ["a", "b", "c"], roles } as const;
const fourRegions = { seed: 1, regions: ["a", "b", "c", "d"], roles };
const delay = [18, 22] as const;

async function start<Started extends Swarm>(swarm: Started): Promise<Started> {
  await swarm.startAll();
  for (const seat of swarm.nodes.keys()) setLinks(swarm, seat, 0);
  return swarm;
}

function setLinks({ nodes, network }: Swarm, seat: number, loss: number): void {
  for (const { name } of nodes) {
    network.link(nodes[seat]!.name, name, { delay, loss });
    network.link(name, nodes[seat]!.name, { delay, loss });
  }
}

/** Pays every 200 ms at this member. Returns the longest time to settlement, ms, and each seat's share of the blocks. */
async function pay(swarm: Swarm, at: number, count: number) {
  const { world } = swarm;
  const sentAt = new Map<string, number>();
  const waits: number[] = [];
  const stop = new AbortController();
  const from = swarm.status(at).settledHeight + 1;
  void (async () => {
    for await (const { messages } of swarm.driver(at).services.settlements(from, stop.signal))
      for (const message of messages) {
        const since = sentAt.get(bytesToHex(message.messageIdHash));
        if (since !== undefined && message.settled > 0) waits.push(world.now() - since);
      }
  })();
  const proposers = new Map<string, number>();
  swarm.network.tap((_from, _to, bytes) => {
    const message = decodeGossip(bytes);
    if (message.kind === "ok" && message.value.kind === "proposal")
      proposers.set(message.value.proposal.block.hash, message.value.proposal.block.header.proposer);
    return bytes;
  });
  while (sentAt.size < count) {
    const id = `at ${world.now()}`;
    sentAt.set(bytesToHex(messageIdHash(id)), world.now());
    swarm.submit(at, swarm.message({ id }));
    await world.runFor(200);
  }
  await swarm.until(() => waits.length === count, 10_000);
  stop.abort();
  const shares = swarm.nodes.map((_, seat) => [...proposers.values()].filter((each) => each === seat).length);
  return { longestMs: Math.max(...waits), shares: shares.map((blocks) => blocks / proposers.size) };
}

/** Pays until this seat leads most blocks, and returns the longest time to settlement, ms. */
async function payUntilLedBy(swarm: Swarm, at: number, seat: number, limitMs: number): Promise<number> {
  const waits: number[] = [];
  for (const deadline = swarm.world.now() + limitMs; swarm.world.now() < deadline;) {
    const { longestMs, shares } = await pay(swarm, at, 20);
    waits.push(longestMs);
    if (shares[seat]! >= 0.8) return Math.max(...waits);
  }
  return expect.fail(`seat ${seat} does not lead after ${limitMs} ms`);
}

test("the lead passes to the secondary when the primary vanishes, returns, and passes again at once", async () => {
  const swarm = await start(createSwarm(threeRegions));
  expect((await pay(swarm, 2, 40)).shares[0]).toBeGreaterThan(0.8);
  for (const heldMs of [15_000, 30_000]) {
    const { epoch } = swarm.status(2);
    setLinks(swarm, 0, 1);
    expect(await payUntilLedBy(swarm, 2, 1, 20_000)).toBeLessThan(3_000);
    setLinks(swarm, 0, 0);
    expect(await payUntilLedBy(swarm, 2, 0, heldMs + 15_000)).toBeLessThan(3_000);
    expect(swarm.status(2).epoch).toBe(epoch + 2);
  }
});

test("a primary that censors holds a payment back for one turn at most", async () => {
  const swarm = await start(createByzantineSwarm(0, censoringLeader, fourRegions));
  const { longestMs, shares } = await pay(swarm, 2, 20);
  expect(swarm.attacks()).toBeGreaterThan(longTurnViews);
  expect(shares[0]).toBeGreaterThan(0.8);
  expect(longestMs).toBeLessThan(1_000);
});

test("a primary that votes but never proposes costs one timeout a turn, and loses the lead", async () => {
  const mute: Strategy = {
    name: "mute",
    misbehave: (member) => ({
      onSend: (message, bytes) => (message.kind === "proposal" ? member.attacked() : member.broadcast(bytes)),
    }),
  };
  const swarm = await start(createByzantineSwarm(0, mute, fourRegions));
  expect(await payUntilLedBy(swarm, 2, 1, 40_000)).toBeLessThan(3_000);
  expect(swarm.attacks()).toBeGreaterThan(0);
});

test("a primary that is prompt only in the view that another leader reports on is demoted", async () => {
  const late: Strategy = {
    name: "late",
    misbehave: (member) => ({
      onSend(message, bytes) {
        const isLate = message.kind === "proposal" && message.proposal.block.header.view % 8 !== longTurnViews - 1;
        if (isLate) void swarm.nodes[0]!.clock.after(250, () => member.broadcast(bytes));
        else member.broadcast(bytes);
      },
    }),
  };
  // In a paced view a leader may take 400 ms, so only the views in which chance leaves the chain unpaced would count.
  const swarm: Swarm = createByzantineSwarm(0, late, { ...fourRegions, parameters: { minTimeout: 500, maxPace: 0 } });
  await payUntilLedBy(await start(swarm), 2, 1, 90_000);
  expect(swarm.status(2).standings).toMatchObject([{ id: "seat-0", reason: "slow", demoted: true }]);
});
