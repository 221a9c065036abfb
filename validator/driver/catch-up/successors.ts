/**
 * Finds the chain's present members. While this validator was away, seats may have got new keys: then the peers that it
 * lists are gone, and it refuses those that took their place. Handovers say who these are, and prove themselves, so
 * they are taken from anybody: from a member that mentions a later epoch, and from whoever answers at the seats'
 * addresses while too few members are connected to hear of one.
 */
import { toHex } from "../../../protocol/codec/bytes.ts";
import {
  decodeCheckpointPart,
  encodeFetchCheckpoint,
  type FetchCheckpointReply,
} from "../../../protocol/codec/exchange.ts";
import { powerOf } from "../../../protocol/consensus/power.ts";
import { type Height, type SeatIndex, height as toHeight } from "../../../protocol/consensus/types.ts";
import type { Limits } from "../limits.ts";
import { type Membership, membershipOf } from "../membership.ts";
import type { Common } from "../options.ts";
import type { Network, PeerName } from "../ports.ts";
import { followTo, handoversIn } from "./handover-transfer.ts";
import { beginTransfer, type Transfer } from "./transfer.ts";

export interface Successors {
  /** Returns the newest members known here: those of this process's epoch, unless handovers led to a later one. */
  membership(): Membership;
  /** Called when a member mentions an epoch that has not begun here. */
  mentioned(by: SeatIndex): void;
  stop(): void;
}

export interface SuccessorsOptions
  extends Pick<Common, "clock" | "membership" | "keys" | "gate" | "peerName" | "addressesOf" | "penalizePeer"> {
  readonly network: Pick<Network, "request" | "requestAt">;
  readonly limits: Pick<Limits, "requestTimeoutMs">;
  readonly isConnected: (peer: PeerName) => boolean;
  /** Called when members of a later epoch are known, so that they may connect. */
  readonly onFound: () => void;
}

const lookMs = 5_000;
/** Longest time for which one peer is asked, ms. */
const longestMs = 10_000;
/** No checkpoint has so many parts, so the answer names the checkpoint and contains none of it. */
const noPart = 65_535;

export function createSuccessors(options: SuccessorsOptions): Successors {
  const { clock, network, keys } = options;
  let mentioned = new Set<PeerName>();
  /** Members that gave false handovers, which take long to check. Nobody asks them again. */
  const liars = new Set<PeerName>();
  let later: Membership | undefined;
  let stopped = false;

  function membership(): Membership {
    const current = options.membership();
    return later && later.config.epoch > current.config.epoch ? later : current;
  }

  /** Returns the peers to ask, by name if they are members. */
  function sources(): readonly { readonly peer?: PeerName; readonly ask: Transfer }[] {
    const { config, others, totals } = membership();
    const connected = others.filter(({ peer }) => options.isConnected(peer));
    const isAlone =
      powerOf(
        config,
        connected.map(({ seat }) => seat),
      ) <= totals.fault;
    const missing = isAlone ? others.filter((other) => !connected.includes(other)) : [];
    const addresses = missing.flatMap(({ member }) => options.addressesOf(member.id));
    const strangers = { ...options, network: { request: network.requestAt } };
    const peers = [...mentioned];
    mentioned = new Set();
    return [
      ...peers.map((peer) => ({ peer, ask: beginTransfer(options, peer, longestMs) })),
      ...addresses.map((address) => ({ ask: beginTransfer(strangers, address, longestMs) })),
    ];
  }

  /** Follows a peer's handovers to the epoch of its newest checkpoint. */
  async function learnFrom({ peer, ask }: ReturnType<typeof sources>[number]): Promise<void> {
    const part = async (height: Height, index: number): Promise<FetchCheckpointReply | undefined> => {
      const bytes = await ask("fetch-checkpoint", encodeFetchCheckpoint({ height, part: index }));
      const decoded = bytes && decodeCheckpointPart(bytes);
      return decoded?.kind === "ok" ? decoded.value : undefined;
    };
    const newest = await part(toHeight(0), noPart);
    const epoch = newest?.proof?.block.header.epoch ?? 0;
    if (!newest || epoch <= membership().config.epoch) return;
    const way = await followTo(epoch, keys(), async (from) =>
      handoversIn(await part(newest.height, newest.parts + from)),
    );
    if (way.kind === "dishonest" && peer !== undefined) {
      liars.add(peer);
      options.penalizePeer(peer, way.reason);
    }
    if (stopped || way.kind !== "way" || epoch <= membership().config.epoch) return;
    later = membershipOf(way.keys.config, toHex(options.gate.keys.peer), options.peerName);
    options.onFound();
  }

  async function look(): Promise<void> {
    // All at once: one peer that answers as late as it may would use up the others' time.
    await Promise.all(sources().map(learnFrom));
    if (!stopped) cancel = clock.after(lookMs, () => void look());
  }
  let cancel = clock.after(lookMs, () => void look());

  return {
    membership,
    mentioned(by) {
      const peer = options.membership().peerOf(by);
      if (peer !== undefined && !liars.has(peer)) mentioned.add(peer);
    },
    stop() {
      stopped = true;
      cancel();
    },
  };
}
