/** Reads a validator's own statements as plain values within limits; anything beyond them is ignored. */

import { sanitizeText } from "../../../client/sanitize-text.ts";
import { type DialFailure, dialFailures } from "../../../lib/net/dial-failures.ts";
import { dateProblems } from "../../../protocol/consensus/types.ts";
import { verifyPossession } from "../../../protocol/crypto/bls.ts";
import { verifyChallenge } from "../../../protocol/crypto/peer-key-challenge.ts";
import { memberSchema } from "../../../protocol/ledger/state/genesis.ts";
import { maxMembers } from "../../../protocol/ledger/state/membership/seat-limits.ts";
import { dayMs, duplicateWindowDays } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type {
  GetIdentityResponse,
  GetStatusResponse,
  RootMismatch,
} from "../../../protocol/proto/validator/v1/validator_pb.js";
import { maxUnreachablePeers } from "../../api/status.ts";
import type { PublicKeys } from "../../plan/governance-transaction-types.ts";
import type { Claim, Report } from "../../plan/observed-state-types.ts";

/** A validator's unproven statements about itself. */
export interface ClaimedStatus
  extends Pick<
    Report,
    | "archive"
    | "awaitsSeal"
    | "catchingUp"
    | "changedHeight"
    | "dateProblem"
    | "dialErrors"
    | "reference"
    | "replay"
    | "stallMs"
    | "storageCorrupt"
    | "wrappingKeyId"
  > {
  readonly role: Report["role"];
  readonly voting: boolean;
  readonly epoch: number;
  readonly view: number;
  /** Newest final height. */
  readonly height: number;
  /** Height of the newest block with a governance transaction. */
  readonly governanceHeight?: number;
  /** Time of the newest final block plus the rest since, ms since the Unix epoch. */
  readonly blockTime?: number;
  /** State root after its newest executed block, hexadecimal. */
  readonly root: string;
  readonly liveMembers: readonly string[];
  /** Protocol versions that its software knows. */
  readonly protocolVersions: readonly number[];
  readonly duplicateWindowDays?: number;
  readonly paymentsPerDay?: number;
  readonly awaitsHub?: true;
}

const roles: readonly Report["role"][] = [
  "waiting",
  "restoring",
  "starting",
  "learner",
  "validator",
  "quarantined",
  "retired",
];
const memberName = /^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/;
const keyId = /^[0-9a-f]{16}$/;
const maxArchivers = 33;
/** Maximum size of a validator set. */
const maxVersions = 64;

export function readStatus(status: GetStatusResponse): ClaimedStatus {
  const role = roles.find((each) => each === status.role) ?? "unknown";
  const { archive } = status;
  const dateProblem = dateProblems.find((each) => each === status.dateProblem);
  const days = Math.ceil(Number(status.duplicateWindow) / dayMs);
  const dialErrors = status.peers
    .values()
    .flatMap(({ seat, dialErrors }) => dialErrors.map(({ address, reason }) => ({ seat, address, reason })))
    .filter(({ seat, reason }) => memberName.test(seat) && Object.hasOwn(dialFailures, reason))
    .take(maxUnreachablePeers)
    .map(({ seat, address, reason }) => ({ seat, address: sanitizeText(address), reason: reason as DialFailure }))
    .toArray();
  return {
    ...(dialErrors.length > 0 && { dialErrors }),
    ...readReleaseChecks(status),
    ...(status.awaitsSeal && { awaitsSeal: true }),
    ...(status.notReady.startsWith("catching up: ") && { catchingUp: sanitizeText(status.notReady) }),
    ...(status.storageCorrupt && { storageCorrupt: true }),
    ...(status.stallMs > 0 && { stallMs: status.stallMs }),
    ...(keyId.test(status.wrappingKeyId) && { wrappingKeyId: status.wrappingKeyId }),
    ...(dateProblem && { dateProblem }),
    role,
    ...(archive && {
      archive: {
        height: toSafeInteger(archive.height),
        firstHeight: toSafeInteger(archive.firstHeight),
        time: toSafeInteger(archive.time),
        problem: sanitizeText(archive.problem),
        pending: archive.pending,
        wrappingKeyIds: readKeyIds(archive.wrappingKeys),
      },
    }),
    voting: status.voting,
    epoch: toSafeInteger(status.epoch),
    view: toSafeInteger(status.view),
    height: toSafeInteger(status.finalizedHeight),
    governanceHeight: toSafeInteger(status.governanceHeight),
    changedHeight: toSafeInteger(status.changedHeight),
    blockTime: toSafeInteger(status.blockTime + BigInt(status.restedMs)),
    root: hex(status.stateRoot.subarray(0, 32)),
    liveMembers: [...new Set(status.liveMembers.slice(0, maxMembers).filter((id) => memberName.test(id)))].sort(),
    protocolVersions: status.protocolVersions.slice(0, maxVersions),
    ...(days > 0 && days <= duplicateWindowDays.max && { duplicateWindowDays: days }),
    ...(status.paymentsPerDay > 0 && { paymentsPerDay: status.paymentsPerDay }),
    ...(status.awaitsHub && { awaitsHub: true }),
  };
}

function readReleaseChecks({ replay, reference }: GetStatusResponse): Pick<Report, "replay" | "reference"> {
  return {
    ...(replay && {
      replay: {
        isDone: replay.done,
        blocks: Math.max(0, toSafeInteger(replay.blocks)),
        payments: Math.max(0, toSafeInteger(replay.payments)),
        mismatch: replay.mismatch && readMismatch(replay.mismatch),
        failure: sanitizeText(replay.failure),
        problem: sanitizeText(replay.problem),
      },
    }),
    ...(reference && { reference: { input: digestIn(reference.input), root: digestIn(reference.root) } }),
  };
}

export const readMismatch = ({ height, expected, computed }: RootMismatch) => ({
  height: toSafeInteger(height),
  expected: digestIn(expected),
  computed: digestIn(computed),
});

const digestIn = (bytes: Uint8Array) => hex(bytes.subarray(0, 32));

function readKeyIds(keys: readonly { readonly zone: string; readonly id: string }[]): Readonly<Record<string, string>> {
  const valid = keys.filter(({ zone, id }) => zone.length <= 63 && keyId.test(id)).slice(0, maxArchivers);
  return Object.fromEntries(valid.map(({ zone, id }) => [zone, id]).sort());
}

/** Converts a number from the wire. Values above 2^53 − 1 become -1, which no chain uses. */
export const toSafeInteger = (number: bigint): number => (number <= Number.MAX_SAFE_INTEGER ? Number(number) : -1);

export const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

/** Verified when the possession of the BLS key is proven and the peer key has signed this connection's challenge. */
export function readKeys(identity: GetIdentityResponse, challenge: Uint8Array): Claim<PublicKeys> {
  const { blsKey, peerKey, proofOfPossession, peerProof, signature } = identity;
  const claimed: PublicKeys = {
    blsKey: hex(blsKey.subarray(0, 48)),
    peerKey: hex(peerKey.subarray(0, 32)),
    proofOfPossession: hex(proofOfPossession.subarray(0, 129)),
    peerProof: hex(peerProof.subarray(0, 64)),
  };
  // The chain judges for which seat the peer key has signed.
  const holds =
    peerProof.length === 64 &&
    memberSchema.shape.proofOfPossession.safeParse(hex(proofOfPossession)).success &&
    verifyPossession(blsKey, peerKey, proofOfPossession);
  return holds && verifyChallenge(identity, challenge, signature)
    ? { kind: "verified", value: claimed }
    : { kind: "unverified", value: claimed };
}
