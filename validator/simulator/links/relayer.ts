/** Carries packets in one direction of a link, badly while it is hostile, and has governance renew the receiver's trust. */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { buildPacketMessage, packetOf } from "../../../protocol/codec/link-packet.ts";
import { checkMessage } from "../../../protocol/codec/payment-message.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { defaultTrustingPeriod } from "../../../protocol/ledger/proofs/trusting-period.ts";
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import { findLink, outboxHash } from "../../../protocol/ledger/state/links/state.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { trueTime } from "../../driver/testing/swarm.ts";
import type { HostileWorld } from "../world.ts";
import type { End } from "./ends.ts";

export type Relayer = ReturnType<typeof createRelayer>;

const maxDelayMs = 3_000;

/** `carried`: the packets of all relayers, also those from before a restore. */
export function createRelayer({ swarm, dice }: HostileWorld, from: End, to: End, carried: Uint8Array[]) {
  const name = from.name === hubName ? to.name : from.name;
  const link = () => findLink(to.state().links, name);
  /** The sender's newest outbox, and a height from which on it has been so. */
  let newest = { outbox: "", height: 0 };
  let sender = from.state().chainId;
  const isTaken = () =>
    [sender, link()?.peer.chainId].every((id) => id === from.state().chainId) && link()!.height >= newest.height;

  function renewTrust(): void {
    const trusted = link()?.peer;
    const peer = from.anchor();
    if (trusted?.chainId !== peer.chainId || trusted.time + defaultTrustingPeriod <= peer.time)
      to.demand(`trust ${name}`, { kind: "set-link", name, peer, ...(trusted && { trusting: trusted.chainId }) });
  }

  function fetch(): Uint8Array | undefined {
    const known = link();
    // A restored chain uses heights again.
    if (sender !== from.state().chainId) [sender, newest] = [from.state().chainId, { outbox: "", height: 0 }];
    if (known?.peer.chainId !== from.state().chainId) return undefined;
    // What the receiver has withheld is booked only with a further packet, so the real relayer keeps sending too.
    const isCurrent = isTaken() && !known.withheld && known.time > trueTime(swarm.world) - dayMs;
    const packet = from.packet({
      name,
      fromEpoch: known.peer.epoch,
      copy: to.state().links?.copy,
      knownOutbox: isCurrent ? newest.outbox : "",
    });
    if (!packet?.message.length) return undefined;
    if (packet.outbox !== newest.outbox && packet.height > newest.height) newest = packet;
    carried.push(packet.message);
    return packet.message;
  }

  /** Submits any link's earlier packet: as it was, addressed to this receiver, or also with a changed bit. */
  function replay(): void {
    const old = dice.pick(carried);
    const packet = packetOf(unwrap(checkMessage(old)));
    const at = dice.below(packet.length);
    const forged = packet.with(at, packet[at]! ^ (1 << dice.below(8)));
    const { chainId } = to.state();
    to.submit(dice.pick([old, buildPacketMessage(chainId, packet), buildPacketMessage(chainId, forged)]));
  }

  return {
    ends: [from.name, to.name],
    relay(isHostile: boolean): void {
      renewTrust();
      const message = fetch();
      if (isHostile && carried.length > 0 && dice.chance(0.2)) replay();
      if (!message) return;
      if (!isHostile || dice.chance(0.6)) to.submit(message);
      if (isHostile && dice.chance(0.4)) swarm.world.schedule(dice.below(maxDelayMs), () => to.submit(message));
    },
    /** Returns whether the receiver has taken all that the sender has to say. */
    isAtRest(): boolean {
      const outbox = findLink(from.state().links, name)?.outbox;
      return outbox?.to === to.state().chainId && toHex(outboxHash(outbox)) === newest.outbox && isTaken();
    },
  };
}
