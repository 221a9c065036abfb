import dns from "node:dns";
import { createServer } from "node:net";
import { afterEach, describe, expect, test, vi } from "vitest";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { Reply } from "../driver/io-interfaces.ts";
import { createFrameReader } from "./frames.ts";
import type { RunningNetwork as Host } from "./peer-network.ts";
import { bulkProtocol, urgentProtocol } from "./peers/session.ts";
import {
  addressOf,
  connectAll,
  createInbox,
  freshSeed,
  peerEvent,
  startConnected,
  startHost,
  startRawPeer,
  stopAll,
  waitForMesh,
} from "./testing.ts";

afterEach(stopAll);

const bytesOf = (words: string) => Buffer.from(words);
const outcome = (reply: Reply) => (reply.kind === "ok" ? Buffer.from(reply.bytes).toString() : reply.failure.kind);
const connected = (count: number, limits = {}) => startConnected(count, limits) as Promise<[Host, Host, Host]>;

describe("members", () => {
  test("gossip reaches each other member once, under its sender's name", async () => {
    const [a, b, c] = await connected(3);
    const [atB, atC] = [createInbox(b), createInbox(c)];
    a.broadcast(bytesOf("one"));
    a.broadcast(bytesOf("two"));
    expect(await Promise.all([atB.next("two"), atC.next("two"), atB.next("one"), atC.next("one")])).toEqual(
      Array(4).fill(a.self),
    );
    // After a round trip through each relay, any duplicate would have arrived.
    b.broadcast(bytesOf("from b"));
    c.broadcast(bytesOf("from c"));
    await Promise.all([atC.next("from b"), atB.next("from c")]);
    expect(atB.all.map(({ words }) => words).sort()).toEqual(["from c", "one", "two"]);
    expect(atC.all.map(({ words }) => words).sort()).toEqual(["from b", "one", "two"]);
  });

  test("with every link up nothing is relayed", async () => {
    const [a, b, c] = await connected(3);
    const [atB, atC] = [createInbox(b), createInbox(c)];
    a.broadcast(bytesOf("straight"));
    await Promise.all([atB.next("straight"), atC.next("straight")]);
    expect(a.stats().gossip).toMatchObject({ messagesOut: 0, directOut: 2, directFailed: 0 });
  });

  test("a message for some peers goes to them alone, and is relayed if none of them is connected", async () => {
    const [a, b, c] = await connected(3, { banMs: 60_000 });
    await waitForMesh([a, b, c]);
    const atC = createInbox(c);
    a.send([c.self], bytesOf("direct"));
    expect(await atC.next("direct")).toBe(a.self);
    const cut = peerEvent(a, c.self, "relayed");
    for (let i = 0; i < 5; i += 1) c.penalize(a.self, "a test cuts the link");
    await cut;
    a.send([b.self, c.self], bytesOf("one is enough"));
    a.send([c.self], bytesOf("around"));
    expect(await atC.next("around")).toBe(a.self);
    expect(a.stats().gossip).toMatchObject({ messagesOut: 1, directOut: 2 });
  });

  test("a message finds its way around a link that is down, still under its sender's name", async () => {
    const [a, b, c] = await connected(3, { banMs: 60_000 });
    await waitForMesh([a, b, c]);
    // A relays only once it has B's list of links, which can arrive after the cut.
    const cut = peerEvent(a, c.self, "relayed");
    for (let i = 0; i < 5; i += 1) c.penalize(a.self, "a test cuts the link");
    await cut;
    expect((await a.request(c.self, "batch", bytesOf("x"), 1_000)).kind).toBe("failed");
    const [atB, atC] = [createInbox(b), createInbox(c)];
    a.broadcast(bytesOf("around"));
    expect(await atC.next("around")).toBe(a.self);
    expect(await atB.next("around")).toBe(a.self);
    // A directly connected peer needs no gossip.
    expect(a.stats().gossip).toMatchObject({ messagesOut: 1, directOut: 1 });
    // The relay also works in the next epoch.
    a.setPeers([addressOf(b), addressOf(c)]);
    a.broadcast(bytesOf("again"));
    expect(await atC.next("again")).toBe(a.self);
  });

  test("a learner that is out of reach is no reason to relay", async () => {
    const [a, b, c] = await connected(3, { banMs: 60_000 });
    a.setPeers([addressOf(b), { ...addressOf(c), learner: true }]);
    const cut = peerEvent(a, c.self, "disconnected");
    for (let i = 0; i < 5; i += 1) c.penalize(a.self, "a test cuts the link");
    await cut;
    const atB = createInbox(b);
    a.broadcast(bytesOf("straight"));
    expect(await atB.next("straight")).toBe(a.self);
    expect(a.stats().gossip).toMatchObject({ messagesOut: 0, directOut: 1 });
  });

  test("requests interleave: small ones do not wait for large ones, each gets its own answer", async () => {
    const [a, b] = await connected(2);
    const order: number[] = [];
    b.onRequest(async (from, protocol, bytes) => bytesOf(`${from === a.self} ${protocol} ${sha256(bytes)[0]}`));
    const sizes = [4_000_000, 3_000_000, 300_000, 100, 0, 16_384, 16_385];
    const replies = await Promise.all(
      sizes.map(async (size, i) => {
        const bytes = Buffer.alloc(size, i);
        const reply = outcome(await a.request(b.self, i % 2 === 0 ? "batch" : "fetch-blocks", bytes, 10_000));
        order.push(size);
        return [reply, `true ${i % 2 === 0 ? "batch" : "fetch-blocks"} ${sha256(bytes)[0]}`];
      }),
    );
    for (const [reply, expected] of replies) expect(reply).toBe(expected);
    expect(order.indexOf(100)).toBeLessThan(order.indexOf(4_000_000));
  });

  test("a refusal carries its message, a slow request times out, and a late reply is ignored", async () => {
    const [a, b] = await connected(2);
    b.onRequest(() => Promise.reject(new Error("no such block")));
    expect(await a.request(b.self, "fetch-blocks", bytesOf("7"), 2_000)).toEqual({
      kind: "failed",
      failure: { kind: "refused", message: "no such block" },
    });
    const { promise: late, resolve: answer } = Promise.withResolvers<Uint8Array>();
    b.onRequest(() => late);
    expect(outcome(await a.request(b.self, "fetch-blocks", bytesOf("7"), 50))).toBe("timeout");
    answer(bytesOf("late"));
    b.onRequest(async () => bytesOf("in time"));
    expect(outcome(await a.request(b.self, "fetch-blocks", bytesOf("7"), 2_000))).toBe("in time");
  });

  test("too many requests, or too many bytes, are overload instead of memory", async () => {
    const limits = { requestsInFlight: 8, queuedBytes: 2_000_000, frameBytes: 1_000_000 };
    const [a, b] = await connected(2, limits);
    const { promise: held, resolve: release } = Promise.withResolvers<Uint8Array>();
    b.onRequest(() => held);
    const many = Array.from({ length: 12 }, () => a.request(b.self, "batch", bytesOf("x"), 5_000));
    expect(await Promise.all(many.slice(8).map(async (reply) => outcome(await reply)))).toEqual(
      Array(4).fill("overloaded"),
    );
    release(bytesOf("done"));
    expect(await Promise.all(many.slice(0, 8).map(async (reply) => outcome(await reply)))).toEqual(
      Array(8).fill("done"),
    );
    const large = Array.from({ length: 8 }, () => a.request(b.self, "batch", Buffer.alloc(999_000), 5_000));
    const ends = await Promise.all(large.map(async (reply) => outcome(await reply)));
    expect(ends).toContain("overloaded");
    expect(ends).toContain("done");
    expect(outcome(await a.request(b.self, "batch", Buffer.alloc(1_000_001), 5_000))).toBe("refused");
    expect(a.stats().peers[b.self]?.queuedBytes).toBe(0);
  });

  test("an unauthenticated peer at an address gets one request, and cannot send any", async () => {
    const [a, b] = [await startHost(), await startHost()];
    b.setPeers([{ peer: a.self, addresses: [] }]);
    const back: string[] = [];
    b.onRequest(async (from, protocol, bytes) => {
      back.push(outcome(await b.request(from, "fetch-batches", bytes, 1_000)));
      return bytesOf(`${from === a.self} ${protocol} ${bytes}`);
    });
    const sendRequest = (to: Host) => a.requestAt(to.addresses[0]!, "fetch-checkpoint", bytesOf("who?"), 5_000);
    expect(outcome(await sendRequest(b))).toBe("true fetch-checkpoint who?");
    expect(outcome(await sendRequest(b))).toBe("true fetch-checkpoint who?");
    expect(back).toEqual(["unreachable", "unreachable"]);
    expect(a.stats().connections).toBe(0);
    // A peer that does not allow this host does not reply.
    b.setPeers([]);
    expect(outcome(await sendRequest(b))).toBe("unreachable");
  });

  test("round trips are measured", async () => {
    const [a, b] = await connected(2, { pingIntervalMs: 50 });
    const measured = await new Promise<number>((resolve) => {
      a.onRoundTrip((peer, milliseconds) => {
        if (peer === b.self) resolve(milliseconds);
      });
    });
    expect(measured).toBeGreaterThan(0);
  });

  test("requests in flight fail as unreachable when the peer disconnects", async () => {
    const [a, b] = await connected(2);
    b.onRequest(() => {
      void b.stop();
      return new Promise(() => {});
    });
    expect(outcome(await a.request(b.self, "batch", bytesOf("x"), 10_000))).toBe("unreachable");
  });

  test("a peer that restarts on its address is reconnected from both sides and heard again", async () => {
    const [a, seed] = [await startHost(), freshSeed()];
    const first = await startHost({ peerKeySeed: seed });
    const up = peerEvent(a, first.self, "connected");
    a.setPeers([addressOf(first)]);
    first.setPeers([addressOf(a)]);
    await up;
    const down = peerEvent(a, first.self, "disconnected");
    await first.stop();
    await down;
    const again = peerEvent(a, first.self, "connected");
    const second = await startHost({ peerKeySeed: seed, listen: first.addresses });
    const meets = peerEvent(second, a.self, "connected");
    second.setPeers([addressOf(a)]);
    await Promise.all([again, meets]);
    const heard = createInbox(a);
    second.onRequest(async () => bytesOf("back"));
    expect(outcome(await a.request(second.self, "batch", bytesOf("x"), 2_000))).toBe("back");
    await broadcastUntilReceived(second, "back", heard.next("back"));
  });
});

test("a peer's fetches are answered one at a time, and its pushes all at once", async () => {
  const [a, b] = await connected(2);
  const most = { batch: 0, "fetch-batches": 0 };
  const current = { ...most };
  b.onRequest(async (_from, protocol) => {
    const kind = protocol as keyof typeof most;
    most[kind] = Math.max(most[kind], ++current[kind]);
    await new Promise(setImmediate);
    current[kind] -= 1;
    return bytesOf("done");
  });
  const kinds = Array.from({ length: 20 }, (_, i) => (i % 2 === 0 ? "batch" : "fetch-batches"));
  const replies = kinds.map((kind) => a.request(b.self, kind, bytesOf("x"), 5_000));
  expect((await Promise.all(replies)).map(outcome)).toEqual(Array(20).fill("done"));
  expect(most["fetch-batches"]).toBe(1);
  expect(most.batch).toBeGreaterThan(1);
});

test("a member that started before the date was put back by a day still gets connected", async () => {
  const date = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 86_400_000);
  const early = await startHost().finally(() => date.mockRestore());
  await connectAll([early, await startHost()]);
});

/** Listens like a load balancer that has no backend: takes connections and answers nothing. */
async function listenSilently() {
  const server = createServer((socket) => socket.resume().on("error", () => {}));
  const port = await listenLocally(server);
  return { address: `/ip4/127.0.0.1/tcp/${port}`, close: () => server.close() };
}

test("an unresponsive address does not prevent dialling the peer's next one", async () => {
  const silent = await listenSilently();
  const [a, b] = [await startHost({ limits: { dialTimeoutMs: 1_000 } }), await startHost()];
  const connected = peerEvent(a, b.self, "connected");
  // Only one of them dials.
  b.setPeers([{ peer: a.self, addresses: [] }]);
  a.setPeers([{ peer: b.self, addresses: [silent.address, ...b.addresses] }]);
  await connected;
  silent.close();
});

test("a peer whose own address is dead is admitted when it dials, whatever its id", async () => {
  const silent = await listenSilently();
  const hosts = [await startHost(), await startHost()].sort((one, other) => (one.self < other.self ? -1 : 1));
  const [a, b] = hosts as [Host, Host];
  const connected = peerEvent(a, b.self, "connected");
  // If both dial, the one with the smaller id prefers its own connection.
  a.setPeers([{ peer: b.self, addresses: [silent.address] }]);
  b.setPeers([addressOf(a)]);
  await connected;
  expect(a.stats().refusedConnections).toBe(0);
  silent.close();
});

test("a DNS lookup that outlasts a dial is made once, and then reaches its member", async () => {
  const [a, b] = [await startHost({ limits: { dialTimeoutMs: 500 } }), await startHost()];
  const { promise: answered, resolve: answer } = Promise.withResolvers<void>();
  const fakeLookup = (_name: string, _options: object, done: (error: null, found: object[]) => void) =>
    void answered.then(() => done(null, [{ address: "127.0.0.1", family: 4 }]));
  const asked = vi.spyOn(dns, "lookup").mockImplementation(fakeLookup as never);
  const connected = peerEvent(a, b.self, "connected");
  b.setPeers([{ peer: a.self, addresses: [] }]);
  const addresses = b.addresses.map((address) => address.replace("/ip4/127.0.0.1/", "/dns4/slow.example/"));
  a.setPeers([{ peer: b.self, addresses }]);
  await until(() => a.stats().dialsFailed > 1);
  expect(asked).toHaveBeenCalledTimes(1);
  answer();
  await connected;
  asked.mockRestore();
});

/** The gossip streams may not be up right after a connection. Consensus repeats its messages then, and so does this. */
async function broadcastUntilReceived<T>(from: Host, text: string, received: Promise<T>): Promise<T> {
  const saying = setInterval(() => from.broadcast(bytesOf(text)), 20);
  try {
    return await received;
  } finally {
    clearInterval(saying);
  }
}

describe("non-members", () => {
  test("an unknown peer is refused in both directions", async () => {
    const [a, b] = await connected(2);
    const stranger = await startHost();
    const events: string[] = [];
    for (const host of [a, b, stranger]) host.onPeer((_, event) => events.push(event));
    // The unknown peer allows a member, but the member closes the connection after the handshake.
    stranger.setPeers([addressOf(a)]);
    await until(() => a.stats().refusedConnections > 0 || stranger.stats().dialsFailed > 0);
    // The handshake shows that another identity is at the address that this member dials.
    b.setPeers([addressOf(a), { peer: (await startHost()).self, addresses: stranger.addresses }]);
    await until(() => b.stats().dialsFailed > 0);
    expect(events).toEqual([]);
    expect(outcome(await stranger.request(a.self, "batch", bytesOf("x"), 1_000))).toBe("unreachable");
    expect(outcome(await a.request(stranger.self, "batch", bytesOf("x"), 1_000))).toBe("unreachable");
  });

  test("a removed peer is disconnected, reads no new frame, and may not come back", async () => {
    const [a, b, c, d] = (await startConnected(4, { banMs: 60_000 })) as [Host, Host, Host, Host];
    await waitForMesh([a, b, c, d]);
    const [atB, atC] = [createInbox(b), createInbox(c)];
    a.broadcast(bytesOf("before"));
    await Promise.all([atB.next("before"), atC.next("before")]);
    const cut = peerEvent(a, d.self, "relayed");
    for (let i = 0; i < 5; i += 1) d.penalize(a.self, "a test cuts the link");
    await cut;
    const gone = Promise.all([peerEvent(c, a.self, "disconnected"), peerEvent(a, c.self, "disconnected")]);
    a.setPeers([addressOf(b), addressOf(d)]);
    await gone;
    // B relays the message to D, which A cannot reach, and to C, which only has the key from before its removal.
    a.broadcast(bytesOf("after"));
    expect(await atB.next("after")).toBe(a.self);
    b.broadcast(bytesOf("marker"));
    expect(await atC.next("marker")).toBe(b.self);
    await until(() => c.stats().gossip.parked + c.stats().gossip.unsealedDropped > 0);
    expect(atC.all.map(({ words }) => words)).toEqual(["before", "marker"]);
    const refused = a.stats().refusedConnections;
    await until(() => a.stats().refusedConnections > refused);
    expect(outcome(await c.request(a.self, "batch", bytesOf("x"), 500))).toBe("unreachable");
  });

  test("a new epoch's list brings a new sender key, and loses no message", async () => {
    const [a, b] = await connected(2);
    const atB = createInbox(b);
    for (let i = 0; i < 21; i += 1) {
      if (i === 10) a.setPeers([addressOf(b)]);
      a.broadcast(bytesOf(`${i}`));
    }
    await Promise.all(Array.from({ length: 21 }, (_, i) => atB.next(`${i}`)));

    const raw = await startRawPeer();
    const list = [addressOf(b), { peer: raw.self, addresses: [] }];
    a.setPeers(list);
    const keys = new Set<string>();
    const frames = createFrameReader(1_024, ({ kind, payload }) => {
      if (kind === "key") keys.add(Buffer.from(payload).toString("hex"));
    });
    const stream = await raw.open(a, urgentProtocol);
    stream.addEventListener("message", ({ data }) => void frames.push(data.subarray()));
    await raw.open(a, bulkProtocol);
    await until(() => keys.size === 1);
    for (const epoch of [1, 2, 3]) {
      a.setPeers(list);
      await until(() => keys.size === 1 + epoch);
    }
  });
});

/** Polls every few milliseconds, because counters have no event. */
async function until(condition: () => boolean): Promise<void> {
  await expect.poll(condition).toBe(true);
}
