/**
 * A lossless worldwide network in virtual time, with unlimited bandwidth. It counts every frame that the shipped network
 * would send while all links are up: a publication then reaches each peer once (validator/network/gossip/gossip.ts).
 */
import type { Network, Reply } from "../../validator/driver/io-interfaces.ts";
import { defaultNetworkLimits, maxPingsPerInterval } from "../../validator/network/limits.ts";
import type { SimWorld } from "../../validator/simulator/ports/sim-clock.ts";
import { oneWayDelayMs, regions } from "../latency-matrix.ts";

export const regionOf = (member: number) => regions[member % regions.length]!;
/** Each data centre is 0.5 to 4.5 ms from its region's backbone. */
const accessMs = (member: number) => 0.5 + 0.4 * ((7 * member) % 11);
const delayMs = (from: number, to: number) =>
  oneWayDelayMs(regionOf(from), regionOf(to)) + accessMs(from) + accessMs(to);

/** In each of three heartbeats after a publication, gossipsub advertises it to a quarter of the peers. */
const advertising = { heartbeatMs: 1_000, heartbeats: 3, share: 0.25 };

type Handlers = { [Name in "onBroadcast" | "onRequest" | "onPeer" | "onRoundTrip"]?: Parameters<Network[Name]>[0] };

interface NetworkOptions {
  readonly world: SimWorld;
  readonly names: readonly string[];
  readonly kindOf: (message: Uint8Array) => string;
  readonly count: (member: number, kind: string, messages: number, bytesEach: number) => void;
}

export function createWorldwideNetwork({ world, names, kindOf, count }: NetworkOptions) {
  const members = new Map(names.map((name, member) => [name, member]));
  const handlers = names.map((): Handlers => ({}));
  const publishedAt = names.map(() => Number.NEGATIVE_INFINITY);
  const lastArrival = new Float64Array(names.length ** 2);

  /** Links keep the order of their messages, as TCP does. */
  function carry(from: number, to: number, arrive: () => void): void {
    const link = from * names.length + to;
    lastArrival[link] = Math.max(lastArrival[link]! + 1e-6, world.now() + delayMs(from, to) + world.random());
    world.schedule(lastArrival[link] - world.now(), arrive);
  }

  function send(from: number, peers: readonly string[], bytes: Uint8Array): void {
    const others = peers.map((peer) => members.get(peer)!).filter((to) => to !== from);
    count(from, kindOf(bytes), others.length, bytes.length);
    for (const to of others) carry(from, to, () => handlers[to]!.onBroadcast?.(names[from]!, bytes));
  }

  async function request(from: number, ...[peer, protocol, bytes]: Parameters<Network["request"]>): Promise<Reply> {
    const to = members.get(peer)!;
    count(from, `${protocol} stream`, 1, bytes.length);
    await new Promise<void>((arrive) => carry(from, to, arrive));
    const answer = await handlers[to]!.onRequest?.(names[from]!, protocol, bytes).catch(() => undefined);
    count(to, `${protocol} stream`, 1, answer?.length ?? 0);
    await new Promise<void>((arrive) => carry(to, from, arrive));
    return answer ? { kind: "ok", bytes: answer } : { kind: "failed", failure: { kind: "refused", message: "" } };
  }

  function repeat(intervalMs: number, call: () => void, afterMs = intervalMs * world.random()): void {
    world.schedule(afterMs, () => {
      call();
      repeat(intervalMs, call, intervalMs);
    });
  }

  return {
    portOf: (member: number, port: Network) => ({
      ...port,
      setPeers() {},
      ...Object.fromEntries(
        ["onBroadcast", "onRequest", "onPeer", "onRoundTrip"].map((name) => [
          name,
          (handler: unknown) => Object.assign(handlers[member]!, { [name]: handler }),
        ]),
      ),
      send: send.bind(undefined, member),
      request: request.bind(undefined, member),
      broadcast(bytes: Uint8Array, path?: "gossip") {
        if (path === "gossip") publishedAt[member] = world.now();
        send(member, names, bytes);
      },
    }),
    connect(member: number): void {
      const peers = [...members].filter(([, other]) => other !== member);
      for (const [name, other] of peers) {
        handlers[member]!.onPeer!(name, "connected");
        handlers[member]!.onRoundTrip!(name, 2 * delayMs(member, other));
      }
      repeat(defaultNetworkLimits.pingIntervalMs, () => {
        const pinged = peers.splice(0, maxPingsPerInterval);
        peers.push(...pinged);
        count(member, "ping", 2 * pinged.length, 0);
        for (const [name, other] of pinged) handlers[member]!.onRoundTrip!(name, 2 * delayMs(member, other));
      });
      repeat(advertising.heartbeatMs, () => {
        if (world.now() - publishedAt[member]! < advertising.heartbeats * advertising.heartbeatMs)
          count(member, "gossip control", advertising.share * peers.length, 0);
      });
    },
  };
}
