/** Chooses the path of each broadcast: gossipsub, direct streams, or both. See `docs/decisions/network-gossip.md`. */
import type { Network, PeerName } from "../driver/io-interfaces.ts";
import type { Gossip, GossipCounters } from "./gossip.ts";
import type { NetworkLimits } from "./limits.ts";
import type { Connectivity } from "./peer-connectivity-graph.ts";
import type { Session } from "./peer-session.ts";

interface BroadcastOptions {
  readonly gossipOnly: boolean;
  readonly gossip: Pick<Gossip, "publish">;
  readonly links: ReadonlyMap<PeerName, { readonly ready: boolean; readonly session: Session | undefined }>;
  readonly reach: Pick<Connectivity, "needsRelay">;
  readonly limits: NetworkLimits;
  readonly counters: GossipCounters;
}

/** Returns the network's `broadcast`, which throws for a message above `limits.gossipBytes`. */
export function createBroadcast(options: BroadcastOptions): Network["broadcast"] {
  const { gossipOnly, gossip, links, reach, limits, counters } = options;

  function sendDirect(bytes: Uint8Array, except: readonly PeerName[] = []): void {
    for (const [name, { ready, session }] of links) {
      if (!ready || !session || except.includes(name)) continue;
      counters.directOut += 1;
      if (!session.message(bytes)) counters.directFailed += 1;
    }
  }

  return (bytes, path) => {
    if (bytes.length > limits.gossipBytes) throw new Error(`a broadcast has at most ${limits.gossipBytes} bytes`);
    if (gossipOnly) void gossip.publish(bytes);
    else if (reach.needsRelay) {
      // A Byzantine peer can claim that a relay is needed, which must not slow down the connected members.
      sendDirect(bytes);
      void gossip.publish(bytes, true);
    } else if (path === "gossip") {
      // A proposal waits neither for the backlog, nor for the link check to reconnect a peer that gossipsub has lost.
      void gossip.publish(bytes).then((recipients) => sendDirect(bytes, recipients));
    } else sendDirect(bytes);
  };
}
