/** Chooses the path of each broadcast: gossipsub, direct streams, or both. See `docs/decisions/network.md`. */
import type { Network, PeerName } from "../driver/io-interfaces.ts";
import type { Gossip, GossipCounters } from "./gossip/gossip.ts";
import type { NetworkLimits } from "./limits.ts";
import type { Connectivity } from "./peers/connectivity-graph.ts";
import type { Session } from "./peers/session.ts";

interface BroadcastOptions {
  readonly gossipOnly: boolean;
  readonly gossip: Pick<Gossip, "publish">;
  readonly links: ReadonlyMap<PeerName, { readonly ready: boolean; readonly session: Session | undefined }>;
  readonly reach: Pick<Connectivity, "needsRelay">;
  readonly limits: NetworkLimits;
  readonly counters: GossipCounters;
}

/** Returns the network's `broadcast` and `send`, which throw for a message above `limits.gossipBytes`. */
export function createBroadcast(options: BroadcastOptions): Pick<Network, "broadcast" | "send"> {
  const { gossipOnly, gossip, links, reach, limits, counters } = options;

  /** Returns false if the peer is not connected. */
  function sendTo(name: PeerName, bytes: Uint8Array): boolean {
    const link = links.get(name);
    if (!link?.ready || !link.session) return false;
    counters.directOut += 1;
    if (!link.session.message(bytes)) counters.directFailed += 1;
    return true;
  }

  function sendDirect(bytes: Uint8Array, except: readonly PeerName[] = []): void {
    const served = new Set(except);
    for (const name of links.keys()) if (!served.has(name)) sendTo(name, bytes);
  }

  function checkSize(bytes: Uint8Array): void {
    if (bytes.length > limits.gossipBytes) throw new Error(`a broadcast has at most ${limits.gossipBytes} bytes`);
  }

  function send(peers: readonly PeerName[], bytes: Uint8Array): void {
    checkSize(bytes);
    const reached = peers.filter((name) => sendTo(name, bytes));
    // One recipient is usually enough, and a relay costs every member a message.
    if (peers.length > 0 && reached.length === 0 && reach.needsRelay) void gossip.publish(bytes, true);
  }

  function broadcast(bytes: Uint8Array, path?: "gossip"): void {
    checkSize(bytes);
    if (gossipOnly) void gossip.publish(bytes);
    else if (reach.needsRelay) {
      // A Byzantine peer can claim that a relay is needed, which must not slow down the connected members.
      sendDirect(bytes);
      void gossip.publish(bytes, true);
    } else if (path === "gossip") {
      // A proposal waits neither for the backlog, nor for the link check to reconnect a peer that gossipsub has lost.
      void gossip.publish(bytes).then((recipients) => sendDirect(bytes, recipients));
    } else sendDirect(bytes);
  }

  return { broadcast, send };
}
