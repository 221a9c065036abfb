/** The ids of messages that carry decisions. They are marked, so that a reader of blocks can tell them from payments. */
import { hash } from "node:crypto";

const DECISION_MARK = Buffer.from("decision");

/** Derives the id of a message of decisions. Its mark lets feeds skip the message without fetching it. */
export function decisionIdHash(seed: string | Uint8Array): Uint8Array {
  const idHash = hash("sha256", seed, "buffer");
  idHash.set(DECISION_MARK, 24);
  return idHash;
}

export const isDecisionId = (idHash: Uint8Array): boolean =>
  DECISION_MARK.every((byte, at) => idHash[24 + at] === byte);
