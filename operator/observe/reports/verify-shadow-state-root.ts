/** Checks a learner's statements about its own execution against a header that a quorum signed. */

import type { ReportVerdict } from "../../../client/light-client.ts";
import { sanitizeText } from "../../../client/sanitize-text.ts";
import type { Header } from "../../../protocol/consensus/types.ts";
import type { GetChainReportResponse } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { Claim, Shadow } from "../../plan/observed-state-types.ts";
import { hex, readMismatch, toSafeInteger } from "./parse-unverified-status.ts";

/** The light client's verdict on a pod's report, with the pod's statement about its own execution. */
export type ReportVerification =
  | Exclude<ReportVerdict, { kind: "proven" }>
  | (Extract<ReportVerdict, { kind: "proven" }> & { readonly shadow: Claim<Shadow> });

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
    mismatch: mismatch && readMismatch(mismatch),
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

/**
 * Keeps the last verified statement while execution is a block behind the newest header, but never hides a mismatch.
 */
export function withKnownShadow(now: ReportVerification, before: ReportVerification): ReportVerification {
  if (now.kind !== "proven" || before.kind !== "proven" || before.shadow.kind !== "verified") return now;
  const { shadow } = now;
  const isBehind = shadow.kind === "unverified" && (shadow.value as Shadow).mismatch === undefined;
  return isBehind ? { ...now, shadow: before.shadow } : now;
}
