/**
 * A network in virtual time behind the driver's `Network` port. Each direction of a link has its own delay, loss,
 * duplication and cut. Gossip may arrive in any order. Requests succeed or fail as a whole, as on streams.
 */
import type {
  Network,
  PeerEvent,
  PeerName,
  Reply,
  RequestFailure,
  StreamProtocol,
} from "../../driver/io-interfaces.ts";
import type { SimWorld } from "./sim-clock.ts";

/** Address of a process on the network. By default it is the peer's name. */
type Address = string;

export interface LinkQuality {
  /** Range of the delay in milliseconds, drawn uniformly for each message. A wide range reorders messages. */
  readonly delay: readonly [number, number];
  /** Probability that a gossip message is lost, or that a request fails. */
  readonly loss: number;
  /** Probability that a gossip message arrives twice. */
  readonly duplicate: number;
  readonly up: boolean;
}

const goodLink: LinkQuality = { delay: [1, 3], loss: 0, duplicate: 0, up: true };

export interface SimNetwork {
  /**
   * Returns the port of a process that starts, or restarts, at this address with this name. A crashed process's port
   * stays dead. Two addresses may share a name: peers cannot distinguish them, and both receive what is sent to it.
   */
  join(name: PeerName, address?: Address): SimNetworkPort;
  link(from: PeerName, to: PeerName, quality: Partial<LinkQuality>): void;
  /** Cuts every link between peers of different groups, and heals those within a group. */
  partition(groups: readonly (readonly PeerName[])[]): void;
  /** Makes every link good again. */
  heal(): void;
  /**
   * Sets which addresses can never reach each other, whatever the state of the links. By default there are none. `heal`
   * does not undo it.
   */
  divide(apart: (a: Address, b: Address) => boolean): void;
  /** Sets which process answers at a multiaddress that members dial. By default none does. */
  setResolver(processAt: (multiaddress: string) => Address | undefined): void;
  /** Passes every gossip message to `tap` as it is sent. Undefined drops the message, other bytes replace it. */
  tap(tap: (from: PeerName, to: PeerName, bytes: Uint8Array) => Uint8Array | undefined): void;
  readonly penalties: readonly { readonly by: PeerName; readonly peer: PeerName; readonly reason: string }[];
}

export interface SimNetworkPort extends Network {
  /** Kills the process: nothing arrives or leaves any more, and peers notice after a while. */
  crash(): void;
}

interface Node {
  readonly name: PeerName;
  readonly address: Address;
  alive: boolean;
  peers: ReadonlySet<PeerName>;
  readonly connected: Set<PeerName>;
  onBroadcast: (from: PeerName, bytes: Uint8Array) => void;
  onRequest: (from: PeerName, protocol: StreamProtocol, bytes: Uint8Array) => Promise<Uint8Array>;
  onPeer: (peer: PeerName, event: PeerEvent) => void;
  onRoundTrip: (peer: PeerName, milliseconds: number) => void;
}

/** Time until peers notice a broken connection, ms. */
const noticeMs = 100;

export function createSimNetwork(world: SimWorld, defaults: LinkQuality = goodLink): SimNetwork {
  const nodes = new Map<Address, Node>();
  /** The processes of each name, in the order of `nodes`. */
  let named = new Map<PeerName, readonly Node[]>();
  /** By sender, then by receiver. */
  const links = new Map<PeerName, Map<PeerName, LinkQuality>>();
  const penalties: { by: PeerName; peer: PeerName; reason: string }[] = [];
  let apart: (a: Address, b: Address) => boolean = () => false;
  let processAt: (multiaddress: string) => Address | undefined = () => undefined;
  let tap: (from: PeerName, to: PeerName, bytes: Uint8Array) => Uint8Array | undefined = (_from, _to, bytes) => bytes;

  const qualityOf = (from: PeerName, to: PeerName) => links.get(from)?.get(to) ?? defaults;
  const processesOf = (name: PeerName) => named.get(name) ?? [];
  const delayOf = ({ delay: [min, max] }: LinkQuality) => min + (max - min) * world.random();

  function setLink(from: PeerName, to: PeerName, quality: Partial<LinkQuality>): void {
    const ofSender = links.get(from) ?? new Map<PeerName, LinkQuality>();
    links.set(from, ofSender.set(to, { ...qualityOf(from, to), ...quality }));
  }

  /** Returns whether two processes are connected: both live, allow each other and can reach each other. */
  function reachable(a: Node, b: Node): boolean {
    const linked = qualityOf(a.name, b.name).up && qualityOf(b.name, a.name).up;
    const allowed = a.peers.has(b.name) && b.peers.has(a.name) && !apart(a.address, b.address);
    return a.alive && b.alive && allowed && linked;
  }

  /** `changed`: the only peer whose connections may have changed; absent: any. */
  function refreshConnections(changed?: PeerName): void {
    for (const a of nodes.values()) {
      for (const name of changed === undefined || changed === a.name ? named.keys() : [changed]) {
        if (a.name === name || !a.alive) continue;
        const now = processesOf(name).some((b) => reachable(a, b));
        if (now === a.connected.has(name)) continue;
        if (now) a.connected.add(name);
        else a.connected.delete(name);
        world.schedule(now ? delayOf(qualityOf(name, a.name)) : noticeMs, () => {
          if (!a.alive || nodes.get(a.address) !== a || a.connected.has(name) !== now) return;
          a.onPeer(name, now ? "connected" : "disconnected");
          // Peers report the changed connection to each other in another message.
          if (!now) world.schedule(delayOf(qualityOf(name, a.name)), () => reportReachability(a, name));
        });
      }
    }
  }

  function reportReachability(a: Node, name: PeerName): void {
    if (!a.alive || nodes.get(a.address) !== a || a.connected.has(name)) return;
    const peers = [...nodes.values()].filter((node) => node.alive && a.connected.has(node.name));
    a.onPeer(name, peers.some((node) => node.connected.has(name)) ? "relayed" : "gone");
  }

  function deliver(from: Node, to: PeerName, bytes: Uint8Array): void {
    const quality = qualityOf(from.name, to);
    if (!quality.up || world.random() < quality.loss) return;
    const seen = tap(from.name, to, bytes);
    if (seen === undefined) return;
    const copies = world.random() < quality.duplicate ? 2 : 1;
    for (let i = 0; i < copies; i++) {
      world.schedule(delayOf(quality), () => {
        for (const node of processesOf(to))
          if (node.alive && node.peers.has(from.name) && !apart(from.address, node.address))
            node.onBroadcast(from.name, seen.slice());
      });
    }
  }

  const request = createRequests(world, qualityOf, delayOf, (node) => nodes.get(node.address) === node);

  return {
    penalties,
    join(name, address = name) {
      const old = nodes.get(address);
      if (old) old.alive = false;
      const node: Node = {
        name,
        address,
        alive: true,
        peers: new Set(),
        connected: new Set(),
        onBroadcast: () => {},
        onRequest: () => Promise.reject(new Error("not serving yet")),
        onPeer: () => {},
        onRoundTrip: () => {},
      };
      nodes.set(address, node);
      named = Map.groupBy(nodes.values(), (each) => each.name);
      for (const other of nodes.values()) other.connected.delete(name);
      return {
        self: name,
        setPeers(peers) {
          node.peers = new Set(peers.map(({ peer }) => peer).filter((peer) => peer !== name));
          refreshConnections(name);
        },
        broadcast(bytes) {
          if (node.alive) for (const peer of node.peers) deliver(node, peer, bytes);
        },
        send(peers, bytes) {
          for (const to of peers) if (node.alive && node.peers.has(to)) deliver(node, to, bytes);
        },
        request(peer, ...args) {
          const targets = processesOf(peer).filter((other) => reachable(node, other));
          return request(node, targets, ...args);
        },
        requestAt(address, ...args) {
          const there = nodes.get(processAt(address) ?? "");
          // Only the peer has to know this process.
          const answers = there !== undefined && reachable({ ...node, peers: new Set([there.name]) }, there);
          return request(node, answers ? [there] : [], ...args);
        },
        onBroadcast: (handler) => {
          node.onBroadcast = handler;
        },
        onRequest: (handler) => {
          node.onRequest = handler;
        },
        onPeer: (handler) => {
          node.onPeer = handler;
        },
        onRoundTrip: (handler) => {
          node.onRoundTrip = handler;
        },
        penalize: (peer, reason) => {
          penalties.push({ by: name, peer, reason });
        },
        crash() {
          node.alive = false;
          refreshConnections(name);
        },
      };
    },
    link(from, to, quality) {
      setLink(from, to, quality);
      refreshConnections(from);
    },
    partition(groups) {
      const names = groups.flat();
      for (const from of names) {
        for (const to of names) {
          if (from === to) continue;
          const together = groups.some((group) => group.includes(from) && group.includes(to));
          setLink(from, to, { up: together });
        }
      }
      refreshConnections();
    },
    heal() {
      links.clear();
      refreshConnections();
    },
    divide(next) {
      apart = next;
      refreshConnections();
    },
    setResolver(next) {
      processAt = next;
    },
    tap(next) {
      tap = next;
    },
  };
}

/**
 * Creates the function that sends a request to one of `peers`, processes of one name. `isCurrent`: returns whether no
 * other process has taken this one's place.
 */
function createRequests(
  world: SimWorld,
  qualityOf: (from: PeerName, to: PeerName) => LinkQuality,
  delayOf: (quality: LinkQuality) => number,
  isCurrent: (node: Node) => boolean,
) {
  return function request(
    from: Node,
    peers: readonly Node[],
    protocol: StreamProtocol,
    bytes: Uint8Array,
    timeoutMs: number,
  ): Promise<Reply> {
    return new Promise((resolve) => {
      const started = world.now();
      let open = true;
      const close = (reply: Reply) => {
        if (!open) return;
        open = false;
        cancel();
        if (from.alive) resolve(reply);
      };
      const fail = (kind: RequestFailure["kind"], message: string) =>
        close({ kind: "failed", failure: { kind, message } });
      const cancel = world.schedule(timeoutMs, () => fail("timeout", `no answer in ${timeoutMs} ms`));
      const peer = peers.length > 1 ? peers[Math.floor(world.random() * peers.length)] : peers[0];
      if (!peer) {
        world.schedule(1, () => fail("unreachable", "not connected"));
        return;
      }
      const to = peer.name;
      const there = qualityOf(from.name, to);
      if (world.random() < there.loss) return;
      world.schedule(delayOf(there), () => {
        if (!isCurrent(peer) || !peer.alive) return;
        const back = (reply: () => void) => {
          const quality = qualityOf(to, from.name);
          if (!peer.alive || !quality.up || world.random() < quality.loss) return;
          world.schedule(delayOf(quality), reply);
        };
        peer.onRequest(from.name, protocol, bytes.slice()).then(
          (answer) =>
            back(() => {
              close({ kind: "ok", bytes: answer.slice() });
              if (from.alive) from.onRoundTrip(to, world.now() - started);
            }),
          (error: unknown) => back(() => fail("refused", error instanceof Error ? error.message : String(error))),
        );
      });
    });
  };
}
