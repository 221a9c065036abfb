/** Answers the core's questions about signatures with `crypto/`. */
import type { Effect, Input, SeatIndex } from "../../../protocol/consensus/types.ts";
import { assemble, extend, verifyCertificate, verifyVote } from "../../../protocol/crypto/certificates.ts";
import type { Common } from "../options.ts";
import { measured } from "./measure.ts";

export type Question = Extract<
  Effect,
  { kind: "assemble" | "assemble-region" | "extend" | "verify-certificate" | "verify-vote" }
>;

export interface VerifierOptions extends Pick<Common, "clock" | "observe" | "keys" | "feed"> {
  /** Penalizes a member that sent what no honest member sends. */
  readonly penalize: (seat: SeatIndex, reason: string) => void;
}

export function createVerifier({
  clock,
  observe,
  keys,
  feed,
  penalize,
}: VerifierOptions): (question: Question) => void {
  const accuse = (bad: readonly SeatIndex[]) => {
    for (const seat of bad) penalize(seat, "a vote with a bad signature");
  };
  const answer = (question: Question): Input => {
    switch (question.kind) {
      case "assemble":
      case "extend": {
        const made =
          question.kind === "assemble"
            ? assemble(keys(), question.ballot, question.votes)
            : extend(keys(), question.certificate, question.votes);
        if (made.kind === "assembled") return { kind: "assembled", certificate: made.certificate };
        accuse(made.bad);
        const ballot = question.kind === "assemble" ? question.ballot : question.certificate;
        return { kind: "assembly-refused", ballot, bad: made.bad };
      }
      case "assemble-region": {
        const { ballot } = question;
        const made = assemble(keys(), ballot, question.votes);
        if (made.kind === "assembled") return { kind: "region-proven", certificate: made.certificate };
        accuse(made.bad);
        return { kind: "region-refused", ballot, bad: made.bad };
      }
      case "verify-certificate": {
        const { certificate, from } = question;
        const verified = verifyCertificate(keys(), certificate);
        if (verified) return { kind: "certificate-verified", certificate: verified };
        if (from !== undefined) penalize(from, "a certificate that does not verify");
        return { kind: "certificate-refused", from, certificate };
      }
      case "verify-vote": {
        const verified = verifyVote(keys(), question.vote);
        if (verified) return { kind: "vote-verified", vote: verified };
        accuse([question.vote.signer]);
        return { kind: "vote-refused", vote: question.vote };
      }
    }
  };
  return (question) => feed(measured(clock, observe, "bls-verify", () => answer(question)));
}
