/** Authorization of governance transactions, and detection of stale ones. */
import { hexToBytes } from "@noble/hashes/utils.js";
import type { Digest } from "../consensus/types.ts";
import type { InstitutionState, ValidatorSet } from "./chain-state.ts";
import {
  type Action,
  delegateKey,
  type Governance,
  ownerKey,
  type ParsedTransaction,
  parseTransaction,
} from "./governance-transaction.ts";
import { checkOperatorLimits, type OwnedSet } from "./operator-limits.ts";
import { limitsOf, type RoleState, seatsOf } from "./requester-roles.ts";

/** The part of chain state on which authority depends. */
export interface Authorities {
  readonly governance: Omit<Governance, "protocol">;
  readonly set: OwnedSet & Partial<Pick<ValidatorSet, "predecessors">>;
  /** Absent if unknown here. An institution's signature is then checked at execution. */
  readonly institutions?: readonly InstitutionState[] | undefined;
}

type Verify = (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;

/** Actions that an operator may ask for alone. Money, institutions and the governance set are not among them. */
const operatorActions: ReadonlySet<Action["kind"]> = new Set([
  "set-members",
  "rotate-seat",
  "change-learners",
  "set-learners",
  "set-parameters",
  "activate-protocol",
]);

/** Returns why the signatures do not permit the action on this chain; "" if they do. `verify` checks ed25519. */
export function checkAuthorization(
  now: Authorities,
  chainId: Digest,
  transaction: ParsedTransaction,
  verify: Verify,
): string {
  if (transaction.chainId !== chainId) return "it is for another chain";
  const { authority, action, signatures, signedBytes } = transaction;
  const signed: SignatureCheck = (publicKey, signature) =>
    publicKey !== undefined && verify(hexToBytes(publicKey), signedBytes, signature);
  if (authority === "governance") {
    const { keys, threshold } = now.governance;
    const good = signatures.filter(({ key, signature }) => signed(keys[key], signature));
    if (good.length < threshold) return "too few good signatures of the governance set";
    // Anyone could add one, and have the transaction executed under a hash that its signers do not follow.
    return good.length === signatures.length ? "" : "one of its signatures is bad";
  }
  const [only, ...others] = signatures;
  if (!only || others.length > 0) return "it needs one signature";
  switch (authority) {
    case "seat":
      return checkSeatAuthority(now.set, action, only, signed) || checkPeerKeysFree(now.set, action);
    case "operator":
      return checkOperatorAuthority(now, action, only, signed) || checkPeerKeysFree(now.set, action);
    case "institution":
      return checkInstitutionAuthority(now, action, only, signed);
  }
}

/**
 * Returns who asks for the action: the public key of a seat's owner or delegate, or of an operator, or the institution's
 * BIC; "" for the governance set. The signatures have to be checked before.
 */
export function requesterOf(now: Authorities, { authority, action, signatures }: ParsedTransaction): string {
  const key = signatures[0]?.key ?? 0;
  switch (authority) {
    case "governance":
      return "";
    case "operator":
      return now.governance.operators?.[key] ?? "";
    case "institution":
      return "bic" in action ? action.bic : "";
    case "seat": {
      const seat = now.set.owners[seatsOf(action)?.[0] ?? ""];
      return (key === ownerKey ? seat?.owner : seat?.delegate) ?? "";
    }
  }
}

/** Returns the public keys that signed an authorized transaction. */
export function signersOf(now: Authorities, transaction: ParsedTransaction): readonly string[] {
  const { authority, signatures } = transaction;
  if (authority === "governance") return signatures.flatMap(({ key }) => now.governance.keys[key] ?? []);
  const requester = requesterOf(now, transaction);
  return [
    authority === "institution" ? (now.institutions?.find(({ bic }) => bic === requester)?.key ?? "") : requester,
  ];
}

/**
 * Returns why the action takes the peer key of another seat's learner, which that seat could then never use; "" if it
 * does not. A seat may always return to its predecessor's.
 */
function checkPeerKeysFree({ learners = [], predecessors }: Authorities["set"], action: Action): string {
  const rotated = action.kind === "rotate-seat" ? [{ id: action.seat, peerKey: action.peerKey }] : [];
  for (const { id, peerKey } of action.kind === "set-members" ? action.members : rotated) {
    const holder = learners.find((learner) => learner.peerKey === peerKey)?.seat ?? id;
    if (holder !== id && predecessors?.[id]?.peerKey !== peerKey)
      return `${id}: a learner of ${holder} has the peer key`;
  }
  return "";
}

type Signature = ParsedTransaction["signatures"][number];
type SignatureCheck = (publicKey: string | undefined, signature: Uint8Array) => boolean;

function checkSeatAuthority(
  { owners }: Authorities["set"],
  action: Action,
  { key, signature }: Signature,
  signed: SignatureCheck,
) {
  const seats = seatsOf(action);
  if (!seats) return `${action.kind} is the governance set's to ask for`;
  // Only the owner may name the delegate.
  const delegated = key === delegateKey && action.kind !== "delegate-seat";
  // For an action on several seats, one key must be valid for each of them.
  const other = seats.find((id) => {
    const seat = owners[id];
    return !signed(key === ownerKey ? seat?.owner : delegated ? seat?.delegate : undefined, signature);
  });
  return other === undefined ? "" : `not a good signature for ${other}`;
}

function checkOperatorAuthority(
  { governance, set }: Authorities,
  action: Action,
  { key, signature }: Signature,
  signed: SignatureCheck,
) {
  const operator = governance.operators?.[key];
  if (!operatorActions.has(action.kind)) return `${action.kind} is the governance set's to ask for`;
  if (!signed(operator, signature)) return "not a good signature of an operator";
  return checkOperatorLimits(set, operator, action);
}

function checkInstitutionAuthority(
  { institutions }: Authorities,
  action: Action,
  { key: position, signature }: Signature,
  signed: SignatureCheck,
) {
  if (action.kind !== "rotate-institution" && action.kind !== "delegate-institution")
    return `${action.kind} is the governance set's to ask for`;
  // The position is not signed. With others anyone could fill the institution's share of a pool with copies.
  if (position !== 0) return `not a good signature of ${action.bic}`;
  if (!institutions) return "";
  const institution = institutions.find(({ bic }) => bic === action.bic);
  if (!institution || institution.suspended) return `${action.bic} is unknown or suspended`;
  const { key, delegatedAt = 0 } = institution;
  // The action names the key that it retires or its signing time, so it cannot be replayed to bring back an earlier
  // delegate.
  const isFresh =
    action.kind === "rotate-institution" ? action.currentKey === key : (action.signedAt ?? 0) > delegatedAt;
  const good = isFresh && signed(key, signature);
  return good ? "" : `not a good signature of ${action.bic}`;
}

/** Returns the epoch that a request of a seat or an operator names; undefined for any other transaction. */
export function epochOf({ authority, action, sequence }: ParsedTransaction): number | undefined {
  if (authority === "operator") return sequence;
  return authority === "seat" && "epoch" in action ? action.epoch : undefined;
}

type EpochState = RoleState & { readonly set: Pick<ValidatorSet, "epoch"> };

/**
 * Returns whether a request is past: a later one of its role was executed, or the role has another key. Others' requests
 * leave it valid, unless it replaces a whole list and would undo them.
 */
function isPastRequest(now: EpochState, transaction: ParsedTransaction): boolean {
  const { kind } = transaction.action;
  const replacesList = kind === "set-members" || kind === "set-learners";
  const minEpoch = replacesList ? now.set.epoch : limitsOf(now, transaction).minEpoch;
  return (epochOf(transaction) ?? minEpoch) < minEpoch;
}

/** Returns why a block of the current epoch with this time (ms) may not carry the request; "" if it may. */
export function checkTurn(now: EpochState, transaction: ParsedTransaction, time: number): string {
  const named = epochOf(transaction) ?? 0;
  if (named > now.set.epoch || isPastRequest(now, transaction))
    return `it is for epoch ${named}, the chain is in ${now.set.epoch}`;
  return time < limitsOf(now, transaction).notBefore ? "its signer ended an epoch too recently" : "";
}

/**
 * Returns whether the transaction comes too late: a block with it could only refuse it, and might close an epoch for
 * nothing. Evidence is never too late.
 */
export function isStaleTransaction(bytes: Uint8Array, now: EpochState & Pick<Authorities, "governance">): boolean {
  const parsed = parseTransaction(bytes);
  if (parsed.kind === "refused") return false;
  const { authority, sequence } = parsed.value;
  return authority === "governance" ? sequence < now.governance.sequence : isPastRequest(now, parsed.value);
}
