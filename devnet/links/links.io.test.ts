import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { findFreePort, listenLocally } from "../../lib/testing/free-port.ts";
import { createLinks, type Links } from "./links.ts";
import { resetSocket } from "./proxy.ts";

/** A member with the bytes that it has received and its open connections. */
interface Member {
  readonly server: Server;
  readonly port: number;
  readonly received: () => number;
  readonly sockets: Set<Socket>;
}

let links: Links;
let members: Member[];
let diallers: Socket[];
let ports: { readonly ab: number; readonly ba: number };
let a: Member;
let b: Member;

beforeEach(async () => {
  links = createLinks();
  members = [];
  diallers = [];
  a = await startMember();
  b = await startMember();
  const [ab, ba] = await Promise.all([findFreePort(), findFreePort()]);
  ports = { ab, ba };
  expect(
    await links.sync("swarm", [
      { from: "a", to: "b", port: ab, target: b.port },
      { from: "b", to: "a", port: ba, target: a.port },
    ]),
  ).toEqual([]);
});
afterEach(async () => {
  await links.close();
  for (const socket of diallers) socket.destroy();
  for (const { server, sockets } of members) {
    for (const socket of sockets) socket.destroy();
    server.close();
  }
});

async function startMember(answer: (socket: Socket) => void = (socket) => void socket.resume()): Promise<Member> {
  const sockets = new Set<Socket>();
  let received = 0;
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.add(socket);
    socket.on("error", () => {});
    socket.once("close", () => sockets.delete(socket));
    socket.on("data", (bytes) => {
      received += bytes.length;
    });
    answer(socket);
  });
  const serverPort = await listenLocally(server);
  const made = { server, port: serverPort, received: () => received, sockets };
  members.push(made);
  return made;
}

/** Connects to the proxy, which may still be connecting to the other side. */
async function dial(port: number): Promise<Socket> {
  const socket = connect({ host: "127.0.0.1", port, allowHalfOpen: true });
  socket.on("error", () => {});
  diallers.push(socket);
  await once(socket, "connect");
  return socket;
}

/** Connects and also returns the socket of the other side. */
async function connectPair(port: number, to: Member): Promise<{ readonly near: Socket; readonly far: Socket }> {
  const arrival = once(to.server, "connection");
  const near = await dial(port);
  const [far] = (await arrival) as [Socket];
  return { near, far };
}

const receive = (socket: Socket, bytes: number) => {
  const { promise, resolve } = Promise.withResolvers<Buffer>();
  let got = Buffer.alloc(0);
  socket.on("data", (chunk: Buffer) => {
    got = Buffer.concat([got, chunk]);
    if (got.length >= bytes) resolve(got);
  });
  return promise;
};
function closed(socket: Socket): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  if (socket.closed) resolve();
  else socket.once("close", () => resolve());
  return promise;
}

describe("a healthy link", () => {
  test.each([0, 50])("carries bytes both ways and supports half-close, delayed by %i ms", async (delayMs) => {
    links.delay("b", "a", delayMs);
    const { near, far } = await connectPair(ports.ab, b);
    near.write("ping");
    expect((await receive(far, 4)).toString()).toBe("ping");
    near.end();
    await once(far, "end");
    const answer = receive(near, 4);
    far.end("pong");
    expect((await answer).toString()).toBe("pong");
    await closed(near);
    expect([links.sent("a", "b"), links.sent("b", "a")]).toEqual([4, 4]);
    await expect.poll(() => links.connections("a", "b")).toBe(0);
  });

  test("preserves byte order while its conditions change", async () => {
    const { near, far } = await connectPair(ports.ab, b);
    const sent = Buffer.from(Array.from({ length: 600_000 }, (_, at) => (at * 31 + (at >> 8)) & 255));
    const arrival = receive(far, sent.length);
    const changes = [
      () => links.delay("a", "b", 5),
      () => links.throttle("a", "b", 20_000_000),
      () => links.delay("a", "b", 1),
      () => links.throttle("a", "b", 0),
      () => links.heal("a", "b"),
    ];
    for (let at = 0; at < sent.length; at += 20_000) {
      near.write(sent.subarray(at, at + 20_000));
      changes[(at / 20_000) % changes.length]!();
      await new Promise(setImmediate);
    }
    expect((await arrival).equals(sent)).toBe(true);
  });

  test("propagates back-pressure", async () => {
    const stalled = await startMember((socket) => void socket.pause());
    const port = await findFreePort();
    await links.sync("other", [{ from: "c", to: "d", port, target: stalled.port }]);
    const near = await dial(port);
    const chunk = Buffer.alloc(1 << 20);
    let written = 0;
    while (near.write(chunk) || (await drained(near))) {
      written += chunk.length;
      if (written > 256 << 20) break;
    }
    // The kernel's socket buffers take this much, and the proxy little more.
    expect(written).toBeLessThan(64 << 20);
    expect(links.sent("c", "d")).toBeLessThan(64 << 20);
  });

  test("reports a port conflict", async () => {
    const [problem] = await links.sync("third", [{ from: "x", to: "y", port: a.port, target: b.port }]);
    expect(problem?.message).toBe(`Port ${a.port} for the link from x to y: another program listens there.`);
  });

  test("follows its target, and closes with its group", async () => {
    const moved = await startMember();
    await links.sync("swarm", [{ from: "a", to: "b", port: ports.ab, target: moved.port }]);
    await connectPair(ports.ab, moved);
    const gone = connect({ host: "127.0.0.1", port: ports.ba });
    const [error] = await once(gone, "error");
    expect(error.code).toBe("ECONNREFUSED");
  });
});

/** False when the socket does not drain within 300 ms. */
async function drained(socket: Socket): Promise<boolean> {
  const deadline = AbortSignal.timeout(300);
  try {
    await once(socket, "drain", { signal: deadline });
    return true;
  } catch {
    return false;
  }
}

describe("a cut", () => {
  test("closes connections of either dialler that use this direction, and passes no byte", async () => {
    const mine = await connectPair(ports.ab, b);
    const theirs = await connectPair(ports.ba, a);
    mine.near.write("before");
    await receive(mine.far, 6);
    const before = links.sent("a", "b");
    links.cut("a", "b");
    await Promise.all([mine.near, mine.far, theirs.near, theirs.far].map(closed));
    expect(b.received()).toBe(6);

    // Connections that the cut side opens fail at once.
    await dial(ports.ab).then(closed, () => {});
    // Connections from the other side open, but get no answer.
    const oneWay = await connectPair(ports.ba, a);
    oneWay.near.write("hello?");
    await receive(oneWay.far, 6);
    oneWay.far.write("held by the proxy");
    oneWay.near.write("again");
    await receive(oneWay.far, 5);
    expect(oneWay.near.bytesRead).toBe(0);
    expect(links.sent("a", "b")).toBe(before);
    expect(b.received()).toBe(6);

    links.heal();
    expect((await receive(oneWay.near, 17)).toString()).toBe("held by the proxy");
    const again = await connectPair(ports.ab, b);
    again.near.write("after");
    await receive(again.far, 5);
  });

  test("also closes a connection that is shutting down", async () => {
    const near = await dial(b.port);
    near.end("farewell");
    // After this tick the shutdown has been requested from the kernel, but not confirmed.
    await new Promise<void>(process.nextTick);
    const gone = once(near, "close");
    resetSocket(near);
    await gone;
  });

  test("in both directions leaves no connection", async () => {
    links.cut("a", "b");
    links.cut("b", "a");
    for (const port of [ports.ab, ports.ba]) {
      const socket = await dial(port).catch(() => undefined);
      socket?.write("x");
      if (socket) await closed(socket);
    }
    expect([a.received(), b.received(), links.sent("a", "b"), links.sent("b", "a")]).toEqual([0, 0, 0, 0]);
    expect(a.sockets.size + b.sockets.size).toBe(0);
  });
});

describe("traffic shaping", () => {
  test("delays one direction and not the other", async () => {
    const { near, far } = await connectPair(ports.ab, b);
    links.delay("a", "b", 80);
    const start = performance.now();
    near.write("slow");
    await receive(far, 4);
    expect(performance.now() - start).toBeGreaterThanOrEqual(79);
    links.delay("a", "b", 3_600_000);
    near.write("never");
    far.write("fast");
    await receive(near, 4);
  });

  test("the delay applies to the handshake of a new connection", async () => {
    links.delay("a", "b", 30);
    links.delay("b", "a", 20);
    const start = performance.now();
    const { near, far } = await connectPair(ports.ab, b);
    near.write("x");
    await receive(far, 1);
    expect(performance.now() - start).toBeGreaterThanOrEqual(79);
  });

  test("a rate limit is shared by all connections", async () => {
    links.throttle("a", "b", 1_000_000);
    const pairs = [await connectPair(ports.ab, b), await connectPair(ports.ab, b)];
    const start = performance.now();
    const arrivals = pairs.map(({ far }) => receive(far, 200_000));
    for (const { near } of pairs) near.write(Buffer.alloc(200_000));
    await Promise.all(arrivals);
    const seconds = (performance.now() - start) / 1_000;
    // 400 kB take 0.4 s, less 0.05 s of burst and the last chunk, which may exceed the budget.
    expect(seconds).toBeGreaterThan(0.3);
    expect(links.sent("a", "b")).toBe(400_000);
  });

  test("a shorter delay also applies to queued bytes", async () => {
    const { near, far } = await connectPair(ports.ab, b);
    links.delay("a", "b", 3_600_000);
    near.write("stuck");
    await expect.poll(() => near.writableLength).toBe(0);
    const arrival = receive(far, 5);
    links.heal("a", "b");
    expect((await arrival).toString()).toBe("stuck");
  });
});
