/** Strategies for sets with aggregators. Otherwise these members vote and lead correctly, so they keep being drawn. */
import type { Ballot, Certificate, SeatIndex, Vote } from "../../../protocol/consensus/types.ts";
import { computeThresholds, powerOf } from "../../../protocol/consensus/voting-power.ts";
import { memberKeys } from "../../../protocol/crypto/bls.ts";
import { assembleCertificate } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import { type ByzantineMember, createDeduplicator, type Misbehaviour, type Strategy, splitPeers } from "./strategy.ts";

/** Collects votes and publishes no certificate. */
const silentAggregator: Strategy = {
  name: "silent-aggregator",
  misbehave: (member) => ({
    onSend: (message, bytes) => (message.kind === "certificate" ? member.attacked() : member.broadcast(bytes)),
  }),
};

/** Sends each certificate to half of the members, and the others nothing or one that claims every signature. */
const lyingAggregator: Strategy = {
  name: "lying-aggregator",
  misbehave: (member) => ({
    onSend(message, bytes) {
      if (message.kind !== "certificate") return member.broadcast(bytes);
      const [some, others] = splitPeers(member);
      const certificate = { ...message.certificate, signers: member.seats };
      for (const seat of some) member.send(seat, bytes);
      if (member.random() < 0.5) for (const seat of others) member.send(seat, { kind: "certificate", certificate });
      member.attacked();
    },
  }),
};

/** Publishes certificates without the region of the first correct member, as soon as the other votes are a quorum. */
const censoringAggregator: Strategy = { name: "censoring-aggregator", misbehave: censor };

function censor(member: ByzantineMember): Misbehaviour {
  const { config, seats, faulty } = member;
  const regionOf = (seat: number) => config.members[seat]?.region;
  const victim = regionOf(seats.find((seat) => !faulty.includes(seat)) ?? 0);
  const { quorum } = computeThresholds(config.members, config.faultModel);
  const keys = memberKeys(config);
  const votes = new Map<string, Map<SeatIndex, Vote>>();
  const isFirst = createDeduplicator();

  function collect(vote: Vote): Certificate | undefined {
    const ballot: Ballot = { kind: vote.kind, epoch: vote.epoch, view: vote.view, block: vote.block };
    const key = Object.values(ballot).join();
    const held = votes.get(key) ?? new Map<SeatIndex, Vote>();
    if (regionOf(vote.signer) !== victim) votes.set(key, held.set(vote.signer, vote));
    if (powerOf(config, held.keys()) < quorum || !isFirst(key)) return undefined;
    const made = assembleCertificate(keys, ballot, [...held.values()]);
    return made.kind === "assembled" ? made.certificate : undefined;
  }

  return {
    onSend(message, bytes) {
      if (message.kind !== "certificate") member.broadcast(bytes);
    },
    onReceive(from, message) {
      const certificate = message.kind === "vote" && message.vote.signer === from && collect(message.vote);
      if (!certificate) return;
      member.broadcast({ kind: "certificate", certificate });
      member.attacked();
    },
  };
}

export const aggregatorStrategies: readonly Strategy[] = [silentAggregator, lyingAggregator, censoringAggregator];
