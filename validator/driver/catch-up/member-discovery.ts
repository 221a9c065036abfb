/**
 * Discovers the chain's current members. While this validator was offline, seats may have got new keys: the peers that
 * it lists are then gone, and it refuses their successors. Handovers name these and are self-authenticating, so any
 * source will do: a member that mentions a later epoch or, while too few members are connected, any peer at the seats'
 * addresses.
 */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import type { SeatIndex } from "../../../protocol/consensus/types.ts";
import { powerOf } from "../../../protocol/consensus/voting-power.ts";
import { memberKeys } from "../../../protocol/crypto/bls.ts";
import { createMembership, type Membership } from "../chain/seat-mapping.ts";
import type { Network, PeerName } from "../io-interfaces.ts";
import type { Limits } from "../limits.ts";
import type { DriverContext } from "../options.ts";
import { followHandovers, openHandoverSource } from "./handover-transfer.ts";
import { beginTransfer, type Transfer } from "./minimum-rate-transfer.ts";

export interface MemberDiscovery {
  /** Returns the newest members known here: those of this process's epoch, unless handovers led to a later one. */
  membership(): Membership;
  /** Called when a member mentions an epoch that has not begun here. */
  onLaterEpoch(by: SeatIndex): void;
  stop(): void;
}

export interface MemberDiscoveryOptions
  extends Pick<
    DriverContext,
    "clock" | "membership" | "keys" | "signingGuard" | "peerName" | "addressesOf" | "penalizePeer" | "joinAnchor"
  > {
  readonly network: Pick<Network, "request" | "requestAt">;
  readonly limits: Pick<Limits, "requestTimeoutMs">;
  readonly isConnected: (peer: PeerName) => boolean;
  /** Called when members of a later epoch are known, so that they may connect. */
  readonly onFound: () => void;
}

const pollIntervalMs = 5_000;
/** Longest time for which one peer is asked, ms. */
const maxTransferMs = 10_000;

export function createMemberDiscovery(options: MemberDiscoveryOptions): MemberDiscovery {
  const { clock, network, joinAnchor } = options;
  const keys = () => (joinAnchor ? memberKeys(joinAnchor.config) : options.keys());
  const ownKey = toHex(options.signingGuard.keys.peer);
  let peersAhead = new Set<PeerName>();
  /** Members that sent invalid handovers, which are expensive to verify. They are not asked again. */
  const byzantinePeers = new Set<PeerName>();
  let later = joinAnchor && createMembership(joinAnchor.config, ownKey, options.peerName);
  let stopped = false;

  function membership(): Membership {
    const current = options.membership();
    return later && later.config.epoch > current.config.epoch ? later : current;
  }

  /** Returns the peers to ask, by name if they are members. */
  function sources(): readonly { readonly peer?: PeerName; readonly transfer: Transfer }[] {
    const { config, others, totals } = membership();
    const connected = others.filter(({ peer }) => options.isConnected(peer));
    const connectedSeats = connected.map(({ seat }) => seat);
    const isIsolated = powerOf(config, connectedSeats) <= totals.fault;
    const missing = isIsolated ? others.filter((other) => !connected.includes(other)) : [];
    const addresses = missing.flatMap(({ member }) => options.addressesOf(member.id));
    const byAddress = { ...options, network: { request: network.requestAt } };
    const peers = [...peersAhead];
    peersAhead = new Set();
    return [
      ...peers.map((peer) => ({ peer, transfer: beginTransfer(options, peer, maxTransferMs) })),
      ...addresses.map((address) => ({ transfer: beginTransfer(byAddress, address, maxTransferMs) })),
    ];
  }

  /** Follows a peer's handovers to the epoch of its newest checkpoint. */
  async function learnFrom({ peer, transfer }: ReturnType<typeof sources>[number]): Promise<void> {
    const source = await openHandoverSource(transfer);
    if (!source || source.epoch <= membership().config.epoch) return;
    const { epoch } = source;
    const path = await followHandovers(epoch, keys(), source.fetch);
    if (path.kind === "byzantine" && peer !== undefined) {
      byzantinePeers.add(peer);
      options.penalizePeer(peer, path.reason);
    }
    if (stopped || path.kind !== "path" || epoch <= membership().config.epoch) return;
    later = createMembership(path.keys.config, ownKey, options.peerName);
    options.onFound();
  }

  async function pollSources(): Promise<void> {
    // All at once: one peer that answers as late as it may would use up the others' time.
    await Promise.all(sources().map(learnFrom));
    if (!stopped) cancel = clock.after(pollIntervalMs, () => void pollSources());
  }
  let cancel = clock.after(pollIntervalMs, () => void pollSources());

  return {
    membership,
    onLaterEpoch(by) {
      const peer = options.membership().peerOf(by);
      if (peer !== undefined && !byzantinePeers.has(peer)) peersAhead.add(peer);
    },
    stop() {
      stopped = true;
      cancel();
    },
  };
}
