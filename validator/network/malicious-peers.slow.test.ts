/** Allowed and unauthenticated peers send bytes that no honest peer sends. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:net";
import type { PrivateKey, Stream } from "@libp2p/interface";
import { peerIdFromString } from "@libp2p/peer-id";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { sized } from "../../testkit/size.ts";
import { encodeFrameHeader, type Frame, frameHeaderLength } from "./frames.ts";
import { signEnvelope } from "./gossip/envelope.ts";
import { consensusTopic } from "./gossip/gossip.ts";
import type { RunningNetwork } from "./peer-network.ts";
import { bulkProtocol, urgentProtocol } from "./peers/session.ts";
import {
  addressOf,
  chainId,
  connectAll,
  createInbox,
  peerEvent,
  type RawPeer,
  startHost,
  startRawPeer,
  stopAll,
  waitForClose,
} from "./testing.ts";

afterEach(stopAll);

const fuzzFrames = sized({ usual: 2_000, long: 100_000 });
/** Limits under which a listed peer is never disconnected for long, so that all its frames are read. */
const patient = { penaltiesToDisconnect: Number.POSITIVE_INFINITY };

function encode(frame: Frame): Uint8Array {
  const head = new Uint8Array(frameHeaderLength);
  encodeFrameHeader(head, frame, frame.payload.length);
  return Buffer.concat([head, frame.payload]);
}

async function lanes(raw: RawPeer, to: RunningNetwork): Promise<readonly [Stream, Stream]> {
  return [await raw.open(to, urgentProtocol), await raw.open(to, bulkProtocol)];
}

describe("a listed peer's streams", () => {
  test("random bytes close the connection and never crash the process", async () => {
    const [host, raw] = [await startHost({ limits: patient }), await startRawPeer()];
    host.setPeers([{ peer: raw.self, addresses: [] }]);
    let sent = 0;
    for (let round = 0; sent < fuzzFrames; round += 1) {
      const streams = await lanes(raw, host);
      const before = host.stats().penalties;
      const over = Promise.all(streams.map(waitForClose));
      // Some rounds begin with a valid frame of a random kind, so that the handlers run too.
      const kinds = ["request", "response", "error", "key", "key-request", "ping", "pong"] as const;
      for (let i = 0; i < 50; i += 1, sent += 1) {
        const kind = kinds[(round + i) % kinds.length] ?? "ping";
        const payload = randomBytes(i % 40);
        const frame = encode({ kind, correlation: sent, protocol: kind === "request" ? "batch" : "none", payload });
        if (streams.some(({ status }) => status !== "open")) break;
        streams[i % 2]?.send(i % 5 === 4 ? randomBytes(60) : frame);
      }
      await over;
      expect(host.stats().penalties).toBeGreaterThan(before);
    }
    // The host still serves honest peers.
    const honest = await startHost();
    await connectAll([host, honest]);
  });

  test.each([
    ["a frame above the limit", bulkProtocol, 9_000_000],
    ["a large frame on the urgent stream", urgentProtocol, 20_000],
  ])("%s is refused by its header", async (_, protocol, size) => {
    const [host, raw] = [await startHost(), await startRawPeer()];
    host.setPeers([{ peer: raw.self, addresses: [] }]);
    const streams = await lanes(raw, host);
    const head = new Uint8Array(frameHeaderLength);
    encodeFrameHeader(head, { kind: "request", correlation: 1, protocol: "batch" }, size);
    streams[protocol === urgentProtocol ? 0 : 1].send(head);
    await Promise.all(streams.map(waitForClose));
    expect(host.stats().penalties).toBe(1);
  });

  test("a repeat offender is banned for a while", async () => {
    const [host, raw] = [
      await startHost({ limits: { penaltiesToDisconnect: 2, banMs: 60_000 } }),
      await startRawPeer(),
    ];
    host.setPeers([{ peer: raw.self, addresses: [] }]);
    for (let i = 0; i < 2; i += 1) {
      const streams = await lanes(raw, host);
      streams[0].send(randomBytes(60).fill(255, 0, 4));
      await Promise.all(streams.map(waitForClose));
    }
    expect(host.stats().penalties).toBe(2);
    await expect(lanes(raw, host)).rejects.toThrow();
  });

  test("a peer that falls silent is disconnected, once", async () => {
    const limits = { pingIntervalMs: 40, unreachableAfterMs: 200 };
    const [host, raw] = [await startHost({ limits }), await startRawPeer()];
    const events: string[] = [];
    const gone = new Promise<void>((resolve) => {
      host.onPeer((_, event) => {
        events.push(event);
        if (event === "disconnected") resolve();
      });
    });
    await raw.host.handle("/meshsub/1.1.0", () => {});
    host.setPeers([{ peer: raw.self, addresses: [] }]);
    const streams = await lanes(raw, host);
    (await raw.open(host, "/meshsub/1.1.0")).send(subscription());
    streams[0].send(encode({ kind: "key", correlation: 0, protocol: "none", payload: randomBytes(32) }));
    // From here on the peer reads but answers no ping.
    const pingedOften = new Promise<void>((resolve) => {
      let frames = 0;
      streams[0].addEventListener("message", () => ++frames === 30 && resolve());
    });
    await Promise.race([gone, pingedOften]);
    expect(events).toEqual(["connected", "disconnected", "gone"]);
  });
});

test("invalid and aborted handshakes do no harm", async () => {
  const [a, b] = [await startHost(), await startHost()];
  await connectAll([a, b]);
  const port = Number(a.addresses[0]?.split("/").at(-1));
  for (let i = 0; i < 30; i += 1) {
    const socket = connect(port, "127.0.0.1");
    socket.on("error", () => {});
    await once(socket, "connect");
    // The last connections complete the negotiation and then speak no TLS.
    if (i >= 10) socket.write(Buffer.from("\x13/multistream/1.0.0\n\x0b/tls/1.0.0\n"));
    for (let answer = ""; i >= 20 && !answer.includes("/tls/1.0.0");) answer += await once(socket, "data");
    socket.write(randomBytes(1 + i * 40));
    if (i % 3 === 0) socket.resetAndDestroy();
    else socket.end().resume();
    await new Promise((resolve) => socket.once("close", resolve));
  }
  b.onRequest(async (_from, _protocol, bytes) => bytes);
  expect((await a.request(b.self, "batch", randomBytes(1_000), 5_000)).kind).toBe("ok");
});

test("connections that never finish their handshake keep out no member", async () => {
  const [a, b] = [await startHost({ limits: { dialTimeoutMs: 600_000 } }), await startHost()];
  const port = Number(a.addresses[0]?.split("/").at(-1));
  let closed = 0;
  const idle = Array.from({ length: 70 }, () => connect(port, "127.0.0.1").resume());
  for (const socket of idle) socket.on("error", () => {}).on("close", () => void closed++);
  const dropped = Promise.race(idle.map((socket) => new Promise((resolve) => socket.once("close", resolve))));
  await Promise.allSettled(idle.map((socket) => once(socket, "connect")));
  const connected = peerEvent(a, b.self, "connected");
  // Only the other member dials.
  a.setPeers([{ peer: b.self, addresses: [] }]);
  b.setPeers([addressOf(a)]);
  await Promise.race([connected, dropped]);
  expect(closed).toBe(0);
  for (const socket of idle) socket.destroy();
});

/** Encodes a field of gossipsub's protobuf: number, length, bytes. */
function field(number: number, bytes: Uint8Array): Uint8Array {
  const length = bytes.length < 128 ? [bytes.length] : [(bytes.length & 127) | 128, bytes.length >>> 7];
  return Buffer.concat([Buffer.of((number << 3) | 2, ...length), bytes]);
}

/** Subscribes to this chain's messages. */
function subscription(): Uint8Array {
  const topic = field(2, Buffer.from(consensusTopic(chainId)));
  return lengthPrefixed(field(1, Buffer.concat([Buffer.of(8, 1), topic])));
}

function lengthPrefixed(bytes: Uint8Array): Uint8Array {
  return field(0, bytes).subarray(1);
}

/** Returns a gossip message that names `from` as sender, signed by `key`, in its wire format. */
function gossipRpc(from: Uint8Array, key: PrivateKey, frame: Uint8Array): Uint8Array {
  const topic = consensusTopic(chainId);
  const signer = { ...ed25519Signer(key.raw.subarray(0, 32)), publicKey: from.subarray(-32) };
  return lengthPrefixed(
    field(2, Buffer.concat([field(2, signEnvelope(signer, topic, frame)), field(4, Buffer.from(topic))])),
  );
}

test("gossip that has gone one-way is bypassed at once, and its link is reset", async () => {
  // The test triggers the periodic link check, so that it cannot run before the fault is complete.
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const [host, raw] = [await startHost({ limits: { unreachableAfterMs: 600_000 } }), await startRawPeer()];
  const halfClosed = Promise.withResolvers<unknown>();
  await raw.host.handle("/meshsub/1.1.0", (stream) => stream.addEventListener("remoteCloseWrite", halfClosed.resolve));
  const connected = peerEvent(host, raw.self, "connected");
  host.setPeers([{ peer: raw.self, addresses: [] }]);
  const [urgent] = await lanes(raw, host);
  const [live, spare] = [await raw.open(host, "/meshsub/1.1.0"), await raw.open(host, "/meshsub/1.1.0")];
  spare.send(subscription());
  urgent.send(encode({ kind: "key", correlation: 0, protocol: "none", payload: randomBytes(32) }));
  await connected;

  // Gossipsub forgets the peer when its newest stream fails. Then the live stream's subscription arrives.
  spare.abort(new Error("the spare connection closed"));
  await halfClosed.promise;
  live.send(subscription());
  live.send(gossipRpc(raw.host.peerId.toMultihash().bytes, raw.privateKey, randomBytes(100)));
  while (host.stats().gossip.messagesIn === 0) await new Promise(setImmediate);
  host.broadcast(Buffer.from("proposal"), "gossip");
  await new Promise(setImmediate);
  expect(host.stats().gossip).toMatchObject({ messagesIn: 1, messagesOut: 0, directOut: 1 });

  vi.advanceTimersByTime(1_000);
  await new Promise(setImmediate);
  expect(host.stats().peers[raw.self]?.connected).toBe(false);
});

describe("a listed peer's gossip", () => {
  test("in another's name is dropped, whatever it seals; the same frame is delivered once", async () => {
    const [a, b, raw] = [await startHost(), await startHost(), await startRawPeer()];
    await connectAll([a, b]);
    b.setPeers([addressOf(a), { peer: raw.self, addresses: [] }]);
    const atB = createInbox(b);
    const gossip = await raw.open(b, "/meshsub/1.1.0");
    const author = raw.host.peerId.toMultihash().bytes;
    const victim = peerIdFromString(a.self).toMultihash().bytes;
    gossip.send(gossipRpc(victim, raw.privateKey, randomBytes(100)));
    // So is that of an author that is not on the allowlist.
    const stranger = await startRawPeer();
    gossip.send(gossipRpc(stranger.host.peerId.toMultihash().bytes, stranger.privateKey, randomBytes(100)));
    // The peer's own frames reach the sealing, which has no key for them. A repeated frame counts once.
    const own = gossipRpc(author, raw.privateKey, randomBytes(100));
    for (let i = 0; i < 5; i += 1) gossip.send(own);
    for (const byte of gossipRpc(author, raw.privateKey, randomBytes(101))) gossip.send(Buffer.of(byte));
    await expect.poll(() => b.stats().gossip.bytesIn).toBeGreaterThan(200);
    expect(b.stats().gossip).toMatchObject({ messagesIn: 2, parked: 2 });
    a.broadcast(Buffer.from("genuine"));
    expect(await atB.next("genuine")).toBe(a.self);
    expect(atB.all).toHaveLength(1);
  });

  test.each([false, true])(
    "above the size limit is refused, and its author is penalized; by gossipsub: %s",
    async (gossipOnly) => {
      const [a, b] = [await startHost({ gossipOnly, limits: { gossipBytes: 600_000 } }), await startHost()];
      await connectAll([a, b]);
      expect(() => b.broadcast(new Uint8Array(352 * 1024 + 1))).toThrow("at most");
      const atB = createInbox(b);
      a.broadcast(new Uint8Array(400_000));
      await expect.poll(() => b.stats().penalties + atB.all.length).toBeGreaterThan(0);
      expect(b.stats().penalties).toBe(1);
      a.broadcast(Buffer.from("small"));
      await atB.next("small");
      expect(atB.all).toHaveLength(1);
    },
  );

  test("with more messages in one RPC than a peer can have missed is dropped, and the next is read", async () => {
    const [host, raw] = [await startHost(), await startRawPeer()];
    host.setPeers([{ peer: raw.self, addresses: [] }]);
    const gossip = await raw.open(host, "/meshsub/1.1.0");
    const author = raw.host.peerId.toMultihash().bytes;
    // Its length has two bytes. The other messages are empty.
    const first = gossipRpc(author, raw.privateKey, randomBytes(100)).subarray(2);
    gossip.send(lengthPrefixed(Buffer.concat([first, ...Array<Buffer>(512).fill(Buffer.of(0x12, 0))])));
    gossip.send(gossipRpc(author, raw.privateKey, randomBytes(101)));
    await expect.poll(() => host.stats().gossip.bytesIn).toBeGreaterThan(0);
    expect(host.stats().gossip.bytesIn).toBe(101);
  });
});
