import dns from "node:dns";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import type { DialFailure } from "../../../lib/net/dial-failures.ts";
import { hasIpv6 } from "../../../lib/net/listen-host.ts";
import type { RunningNetwork } from "../peer-network.ts";
import { addressOf, peerEvent, startHost, stopAll } from "../testing.ts";

afterEach(async () => {
  await stopAll();
  vi.restoreAllMocks();
});

const portOf = ({ addresses }: RunningNetwork, prefix = "/ip4") =>
  Number(addresses.find((each) => each.startsWith(prefix))?.split("/")[4]);

async function listen(serve: (socket: Socket) => void, host = "127.0.0.1", port = 0): Promise<string> {
  const server = createServer((socket) => serve(socket.on("error", () => {})));
  await once(server.listen(port, host), "listening");
  onTestFinished(() => void server.close());
  return `/ip4/${host}/tcp/${(server.address() as AddressInfo).port}`;
}

function forward(client: Socket, to: RunningNetwork, first: Buffer | string): void {
  const backend = connect(portOf(to), "127.0.0.1");
  backend.write(first);
  pipeline(client, backend, client, () => {});
}

function resolveTo(...addresses: string[]): void {
  const found = addresses.map((address) => ({ address, family: address.includes(":") ? 6 : 4 }));
  const error = found.length > 0 ? null : Object.assign(new Error("unknown"), { code: "ENOTFOUND" });
  vi.spyOn(dns, "lookup").mockImplementation(((_: string, __: object, done: (...answer: unknown[]) => void) =>
    done(error, found)) as never);
}

/** Only the first dials. */
async function startPair(listen = ["/ip4/127.0.0.1/tcp/0"], dialTimeoutMs = 5_000) {
  const limits = { dialTimeoutMs, dialGraceMs: 0, redialMaxMs: 100 };
  const [a, b] = [await startHost({ limits }), await startHost({ listen })];
  b.setPeers([{ peer: a.self, addresses: [] }]);
  return [a, b] as const;
}

const proxyV2 = Buffer.from("0d0a0d0a000d0a515549540a2111000c7f0000017f00000130391bbc", "hex");

test.each<[DialFailure, (peer: RunningNetwork) => Promise<string> | string]>([
  ["InvalidAddress", () => "/ip4/127.0.0.1/tcp/99999"],
  ["NoSuchName", () => "/dns/seat.example/tcp/7100"],
  ["Refused", () => "/ip4/127.0.0.1/tcp/1"],
  ["Silent", () => listen((socket) => socket.resume())],
  ["Closed", () => listen((socket) => socket.destroy())],
  ["OtherProtocol", () => listen((socket) => socket.resume().end("HTTP/1.1 400 Bad Request\r\n\r\n"))],
  ["WrongKey", async () => (await startHost()).addresses[0]!],
  ["ProxyHeader", (peer) => listen((socket) => forward(socket, peer, proxyV2))],
  ["ProxyHeader", (peer) => listen((socket) => forward(socket, peer, "PROXY TCP4 127.0.0.1 127.0.0.1 1 2\r\n"))],
  [
    "TlsRouter",
    (peer) =>
      listen((socket) =>
        socket.once("data", (hello: Buffer) => (hello[0] === 0x16 ? forward(socket, peer, hello) : socket.destroy())),
      ),
  ],
])("a failed dial says why, until a new address connects: %s", async (reason, prepare) => {
  const [a, b] = await startPair(undefined, reason === "Silent" ? 300 : undefined);
  const address = await prepare(b);
  resolveTo();
  a.setPeers([{ peer: b.self, addresses: [address] }]);
  await expect.poll(() => a.dialErrors?.(b.self), { timeout: 10_000 }).toEqual([{ address, reason }]);
  a.setPeers([addressOf(b)]);
  await peerEvent(a, b.self, "connected");
  expect(a.dialErrors?.(b.self)).toEqual([]);
});

test("a name's first records may refuse or lead nowhere", async () => {
  const [a, b] = await startPair();
  await listen((socket) => socket.destroy(), "127.0.0.2", portOf(b));
  resolveTo("127.0.0.2", "127.0.0.3", "127.0.0.1");
  a.setPeers([{ peer: b.self, addresses: [`/dns/seat.example/tcp/${portOf(b)}`] }]);
  await peerEvent(a, b.self, "connected");
});

test.runIf(await hasIpv6())("a pod's listen addresses are reached by a name with IPv6 only", async () => {
  const [a, b] = await startPair(["/ip4/0.0.0.0/tcp/0", "/ip6/::/tcp/0"]);
  resolveTo("::1");
  a.setPeers([{ peer: b.self, addresses: [`/dns/seat.example/tcp/${portOf(b, "/ip6")}`] }]);
  await peerEvent(a, b.self, "connected");
});
