/** Checks a learner's statements about its own execution against a header that a quorum signed. */

import type { Header } from "../../../protocol/consensus/types.ts";
import type { GetChainReportResponse } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { Claim, Shadow } from "../../plan/observed-state-types.ts";
import { hex, sanitizeText, toSafeInteger } from "./parse-unverified-status.ts";

const maxForks = 16;

/**
 * Reads the statement, given a header that is proven final. It is verified when the learner's root is the one that the
 * header names for that height; with a mismatch, when the expected root is that one and the computed root differs. The
 * counters are not proven.
 */
export function readShadow(answer: Pick<GetChainReportResponse, "shadow">, header: Header): Claim<Shadow> {
  const { shadow } = answer;
  if (!shadow) return { kind: "absent" };
  const { height, root, blocks, payments, mismatch } = shadow;
  const rehearsed = shadow.rehearsed.slice(-maxForks).map((fork) => ({
    version: fork.version,
    height: toSafeInteger(fork.height),
    root: hex(fork.root.subarray(0, 32)),
    failure: sanitizeText(fork.failure),
  }));
  const value: Shadow = {
    height: toSafeInteger(height),
    blocks: toSafeInteger(blocks),
    payments: toSafeInteger(payments),
    mismatch: mismatch && {
      height: toSafeInteger(mismatch.height),
      expected: hex(mismatch.expected.subarray(0, 32)),
      computed: hex(mismatch.computed.subarray(0, 32)),
    },
    ...(rehearsed.length > 0 ? { rehearsed } : {}),
  };
  const counts = value.blocks >= 0 && value.payments >= 0;
  const compared = value.height === header.rootHeight && hex(root) === header.root;
  const differs = value.mismatch && showsMismatch(value.mismatch, header) && value.height < value.mismatch.height;
  return counts && (value.mismatch ? differs : compared) ? { kind: "verified", value } : { kind: "unverified", value };
}

function showsMismatch({ height, expected, computed }: NonNullable<Shadow["mismatch"]>, header: Header): boolean {
  return height === header.rootHeight && expected === header.root && computed !== expected && computed.length === 64;
}
