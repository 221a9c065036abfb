/** Performs the core's signature verification and aggregation effects with `crypto/`. */
import type { Effect, Input, SeatIndex } from "../../../protocol/consensus/types.ts";
import {
  assembleCertificate,
  extendCertificate,
  verifyCertificate,
  verifyVote,
} from "../../../protocol/crypto/quorum-certificate-verification.ts";
import type { DriverContext } from "../options.ts";
import { measureStage } from "../stage-timing.ts";

export type VerifyEffect = Extract<
  Effect,
  { kind: "assemble" | "assemble-region" | "extend" | "verify-certificate" | "verify-vote" | "verify-activity" }
>;

export interface VerifierOptions extends Pick<DriverContext, "clock" | "observe" | "keys" | "feed"> {
  /** Penalizes a member that sent what no honest member sends. */
  readonly penalize: (seat: SeatIndex, reason: string) => void;
}

export function createVerifier(options: VerifierOptions): (effect: VerifyEffect) => void {
  const { clock, observe, keys, feed, penalize } = options;
  const penalizeSigners = (bad: readonly SeatIndex[]) => {
    for (const seat of bad) penalize(seat, "a vote with a bad signature");
  };
  const performEffect = (effect: VerifyEffect): Input => {
    switch (effect.kind) {
      case "assemble":
      case "extend": {
        const result =
          effect.kind === "assemble"
            ? assembleCertificate(keys(), effect.ballot, effect.votes)
            : extendCertificate(keys(), effect.certificate, effect.votes);
        if (result.kind === "assembled") return { kind: "assembled", certificate: result.certificate };
        penalizeSigners(result.bad);
        const ballot = effect.kind === "assemble" ? effect.ballot : effect.certificate;
        return { kind: "assembly-refused", ballot, bad: result.bad };
      }
      case "assemble-region": {
        const { ballot } = effect;
        const result = assembleCertificate(keys(), ballot, effect.votes);
        if (result.kind === "assembled") return { kind: "region-proven", certificate: result.certificate };
        penalizeSigners(result.bad);
        return { kind: "region-refused", ballot, bad: result.bad };
      }
      case "verify-certificate": {
        const { certificate, from } = effect;
        const verified = verifyCertificate(keys(), certificate);
        if (verified) return { kind: "certificate-verified", certificate: verified };
        if (from !== undefined) penalize(from, "a certificate that does not verify");
        return { kind: "certificate-refused", from, certificate };
      }
      case "verify-activity": {
        const verified = verifyVote(keys(), effect.vote);
        if (verified) return { kind: "activity-verified", vote: verified };
        penalizeSigners([effect.vote.signer]);
        return { kind: "activity-refused", vote: effect.vote };
      }
      case "verify-vote": {
        const verified = verifyVote(keys(), effect.vote);
        if (verified) return { kind: "vote-verified", vote: verified };
        penalizeSigners([effect.vote.signer]);
        return { kind: "vote-refused", vote: effect.vote };
      }
    }
  };
  return (effect) => feed(measureStage(clock, observe, "bls-verify", () => performEffect(effect)));
}
