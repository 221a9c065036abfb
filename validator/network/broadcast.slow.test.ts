import { setImmediate } from "node:timers/promises";
import { afterEach, expect, test } from "vitest";
import type { RunningNetwork as Host } from "./peer-network.ts";
import {
  addressOf,
  connectAll,
  createInbox,
  freshSeed,
  peerEvent,
  startHost,
  stopAll,
  waitForMesh,
} from "./testing.ts";

afterEach(stopAll);

async function startThree(gossipOnly = false): Promise<[Host, Host, Host]> {
  const start = () => startHost({ gossipOnly, limits: { banMs: 600_000 } });
  const hosts = await Promise.all([start(), start(), start()]);
  await connectAll(hosts);
  return hosts;
}

test("proposals of the largest size reach a member and a learner by gossip, across epochs", async () => {
  const [leader, member, learner] = await startThree();
  const receivedByGossip = () => [member, learner].map((host) => host.stats().gossip.messagesIn);
  const inboxes = [member, learner].map(createInbox);
  // 10 MiB exceed both a stream's window and the quota of two seconds.
  for (let view = 0; view < 40; view++) {
    if (view % 4 === 0) leader.setPeers([addressOf(member), { ...addressOf(learner), learner: true }]);
    const proposal = Buffer.alloc(256 * 1024, view);
    leader.broadcast(proposal, "gossip");
    for (const inbox of inboxes) expect(await inbox.next(proposal.toString())).toBe(leader.self);
    await expect.poll(receivedByGossip, { interval: 5 }).toEqual([view + 1, view + 1]);
  }
  for (const host of [member, learner])
    expect(host.stats()).toMatchObject({ penalties: 0, gossip: { refused: 0, unsealedDropped: 0 } });
});

test("a proposal does not wait for the gossip backlog, and is still published", async () => {
  const [leader, member] = await startThree();
  const received = createInbox(member).next("proposal");
  // 3 MiB exceed the burst, but not the quota of a receiver that is slow and reads them at once.
  for (let i = 0; i < 12; i++) leader.broadcast(Buffer.alloc(256 * 1024, i), "gossip");
  leader.broadcast(Buffer.from("proposal"), "gossip");
  await setImmediate();
  const { messagesOut, directOut } = leader.stats().gossip;
  expect(messagesOut).toBeLessThan(2 * 13);
  expect(messagesOut + directOut).toBeGreaterThanOrEqual(2 * 13);
  expect(await received).toBe(leader.self);
  await expect.poll(() => member.stats().gossip.messagesIn).toBe(13);
});

test("a gossip-only member sends nothing directly, and is relayed around a broken link", async () => {
  const [a, b, c] = await startThree(true);
  await waitForMesh([a, b, c]);
  const cut = peerEvent(a, c.self, "disconnected");
  for (let i = 0; i < 5; i += 1) c.penalize(a.self, "a test cuts the link");
  await cut;
  const inboxes = [b, c].map(createInbox);
  a.broadcast(Buffer.from("vote"));
  for (const inbox of inboxes) expect(await inbox.next("vote")).toBe(a.self);
  expect(a.stats().gossip).toMatchObject({ messagesOut: 1, directOut: 0 });
});

test("a spare connection is refused, and gossip keeps working in both directions", async () => {
  const peerKeySeed = freshSeed();
  const [a, b, twin] = await Promise.all([startHost(), startHost({ peerKeySeed }), startHost({ peerKeySeed })]);
  await connectAll([a, b]);
  const refused = a.stats().refusedConnections;
  twin.setPeers([addressOf(a)]);
  await expect.poll(() => a.stats().refusedConnections).toBeGreaterThan(refused);
  await twin.stop();
  const received = [a, b].map((host) => createInbox(host).next("proposal"));
  for (const host of [a, b]) host.broadcast(Buffer.from("proposal"), "gossip");
  expect(await Promise.all(received)).toEqual([b.self, a.self]);
  for (const host of [a, b]) expect(host.stats().gossip).toMatchObject({ messagesIn: 1, directIn: 0 });
});
