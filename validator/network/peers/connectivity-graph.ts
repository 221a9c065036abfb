/**
 * Tracks which members are connected to each other: every member sends its peers the list of its connections.
 * The lists show when gossipsub has to relay messages around a broken link.
 */
import type { PeerName } from "../../driver/io-interfaces.ts";

/** Longest list that a peer may send, bytes. No swarm has that many members. */
const maxListBytes = 64 * 1024;
/** Maximum names read from a list. A swarm has at most 256 seats, with two learners each. */
const maxNames = 1_000;
/** Longest name, characters. A base58 multihash has 46 to 52. */
const maxNameLength = 128;

export interface Connectivity {
  /** Returns the list of this process's connections, as sent to peers. */
  encode(): Uint8Array;
  /** Takes a peer's list of connections. Returns false if the bytes are no such list. */
  receiveList(by: PeerName, bytes: Uint8Array): boolean;
  connected(peer: PeerName): void;
  disconnected(peer: PeerName): void;
  /** Sets the members. Only they need a relay, and entries for others are ignored. */
  setPeers(names: ReadonlySet<PeerName>): void;
  /** Returns members whose connection is lost and whether a peer reaches them, if changed since the last call. */
  changes(): readonly { readonly peer: PeerName; readonly event: "gone" | "relayed" }[];
  /** True if a member is out of this process's reach but within a peer's. */
  readonly needsRelay: boolean;
  /** Returns whether this process is connected to a member that `author` is not known to reach. */
  needsRelayFor(author: PeerName): boolean;
}

export function createConnectivity(self: PeerName): Connectivity {
  const own = new Set<PeerName>();
  /** Members that lost their connection, with what was last reported of them. */
  const lost = new Map<PeerName, "gone" | "relayed" | undefined>();
  /** The list that each connected peer sent. */
  const others = new Map<PeerName, ReadonlySet<PeerName>>();
  let allowed: ReadonlySet<PeerName> = new Set();
  let needsRelay = false;

  const reached = (name: PeerName) => allowed.has(name) && [...others.values()].some((peers) => peers.has(name));

  function updateNeedsRelay(): void {
    needsRelay = [...allowed].some((name) => name !== self && !own.has(name) && reached(name));
  }

  return {
    encode: () => Buffer.from([...own].join("\n"), "latin1"),
    receiveList(by, bytes) {
      if (bytes.length > maxListBytes) return false;
      const names = Buffer.from(bytes).toString("latin1").split("\n", maxNames);
      if (names.some((name) => name.length > maxNameLength)) return false;
      // Learners stay on the list: the peer sends no new one when they become members.
      others.set(by, new Set(names));
      updateNeedsRelay();
      return true;
    },
    connected(peer) {
      own.add(peer);
      lost.delete(peer);
      updateNeedsRelay();
    },
    disconnected(peer) {
      if (own.delete(peer)) lost.set(peer, undefined);
      others.delete(peer);
      updateNeedsRelay();
    },
    changes() {
      const changed: { peer: PeerName; event: "gone" | "relayed" }[] = [];
      for (const [peer, reported] of lost) {
        const event = reached(peer) ? "relayed" : "gone";
        if (event === reported) continue;
        lost.set(peer, event);
        changed.push({ peer, event });
      }
      return changed;
    },
    setPeers(names) {
      allowed = names;
      for (const name of lost.keys()) if (!names.has(name)) lost.delete(name);
      updateNeedsRelay();
    },
    needsRelayFor: (author) =>
      [...own].some((name) => name !== author && allowed.has(name) && !others.get(author)?.has(name)),
    get needsRelay() {
      return needsRelay;
    },
  };
}
