import type { Certificate, SeatIndex, Vote } from "../../../protocol/consensus/types.ts";
import { computeThresholds, powerOf } from "../../../protocol/consensus/voting-power.ts";
import { memberKeys } from "../../../protocol/crypto/bls.ts";
import { assembleCertificate } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import type { ByzantineMember, Misbehaviour, Strategy } from "./strategy.ts";

/**
 * Collects finalize votes faster than the others, and sends finalizations without one member's vote before its own vote
 * is out. A member that already has the missing vote might never add it, and the region would count as silent. Several
 * faulty members leave out each other's votes: their regions sign every block, and never the same finalization.
 */
export const regionErasing: Strategy = { name: "region-erasing", misbehave };

function misbehave(member: ByzantineMember): Misbehaviour {
  const { config, seat, seats, faulty } = member;
  const victim = [...faulty, ...seats].find((other) => other !== seat);
  const { quorum } = computeThresholds(config.members, config.faultModel);
  const votes = new Map<string, Map<SeatIndex, Vote>>();
  const erased = new Map<string, Certificate>();
  const keys = memberKeys(config);
  const shows = (certificate: Certificate | undefined) =>
    victim !== undefined && certificate?.signers.includes(victim) === true;
  const keyOf = ({ epoch, view, block }: Certificate | Vote) => `${epoch} ${view} ${block}`;

  function collect(vote: Vote): void {
    if (vote.epoch !== config.epoch || vote.signer === victim) return;
    const held = votes.get(keyOf(vote)) ?? new Map<SeatIndex, Vote>();
    votes.set(keyOf(vote), held.set(vote.signer, vote));
    if (!held.has(seat) || erased.has(keyOf(vote)) || powerOf(config, held.keys()) < quorum) return;
    const { kind, epoch, view, block } = vote;
    const made = assembleCertificate(keys, { kind, epoch, view, block }, [...held.values()]);
    if (made.kind !== "assembled") return;
    erased.set(keyOf(vote), made.certificate);
    member.broadcast({ kind: "certificate", certificate: made.certificate });
    member.attacked();
  }

  return {
    onSend(message, bytes) {
      if (message.kind === "vote" && message.vote.kind === "finalize") return collect(message.vote);
      if (message.kind === "certificate" && message.certificate.kind === "finalize" && shows(message.certificate))
        return;
      const carried = message.kind === "proposal" ? message.proposal.finalization : undefined;
      const other = carried && shows(carried) ? erased.get(keyOf(carried)) : undefined;
      if (message.kind !== "proposal" || !other) return member.broadcast(bytes);
      member.broadcast({ kind: "proposal", proposal: { ...message.proposal, finalization: other } });
    },
    onReceive(_, message) {
      if (message.kind === "vote" && message.vote.kind === "finalize") collect(message.vote);
    },
  };
}
