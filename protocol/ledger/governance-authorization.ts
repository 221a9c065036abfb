/** Authorization of governance transactions, and detection of stale ones. */
import { hexToBytes } from "@noble/hashes/utils.js";
import type { Digest, Member } from "../consensus/types.ts";
import type { InstitutionState, ValidatorSet } from "./chain-state.ts";
import {
  type Action,
  type ActionDocument,
  delegateKey,
  type Governance,
  ownerKey,
  type ParsedTransaction,
  parseTransaction,
} from "./governance-transaction.ts";

/** The part of chain state on which authority depends. */
export interface Authorities {
  readonly governance: Omit<Governance, "protocol">;
  readonly set: Pick<ValidatorSet, "members" | "owners">;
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
    return good.length >= threshold ? "" : "too few good signatures of the governance set";
  }
  const [only, ...others] = signatures;
  if (!only || others.length > 0) return "it needs one signature";
  switch (authority) {
    case "seat":
      return checkSeatAuthority(now.set, action, only, signed);
    case "operator":
      return checkOperatorAuthority(now, action, only, signed);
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
  const foreign = changedSeats(set.members, action).find((id) => {
    const seat = set.owners[id];
    return seat && seat.owner !== operator && seat.delegate !== operator;
  });
  return foreign === undefined ? "" : `${foreign} is another's seat`;
}

function checkInstitutionAuthority(
  { institutions }: Authorities,
  action: Action,
  { signature }: Signature,
  signed: SignatureCheck,
) {
  if (action.kind !== "rotate-institution" && action.kind !== "delegate-institution")
    return `${action.kind} is the governance set's to ask for`;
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

/** Returns the seats whose owners or delegates may ask for the action; undefined if only the governance set may. */
export function seatsOf(action: ActionDocument): readonly string[] | undefined {
  switch (action.kind) {
    case "rotate-seat":
    case "delegate-seat":
      return [action.seat];
    case "change-learners": {
      const seats = [...action.admit, ...action.dismiss].map(({ seat }) => seat);
      return seats.length === 0 ? undefined : [...new Set(seats)];
    }
    default:
      return undefined;
  }
}

/** Returns the seats whose owner or delegate signed the transaction; none for any other authority. */
export function requestingSeats(bytes: Uint8Array): readonly string[] {
  const parsed = parseTransaction(bytes);
  return parsed.kind === "ok" && parsed.value.authority === "seat" ? (seatsOf(parsed.value.action) ?? []) : [];
}

/** Returns the seats that the action removes or gives another key, power or owner. */
function changedSeats(members: readonly Member[], action: Action): readonly string[] {
  if (action.kind !== "set-members") return seatsOf(action) ?? [];
  const stays = ({ id, blsKey, power }: Member) =>
    action.members.some((next) => next.id === id && next.blsKey === blsKey && next.power === power && !next.owner);
  return members.filter((member) => !stays(member)).map(({ id }) => id);
}

/** Returns the only epoch in which the transaction is valid; undefined if it is valid in any. */
export function epochOf({ authority, action, sequence }: ParsedTransaction): number | undefined {
  if (authority === "operator") return sequence;
  return authority === "seat" && "epoch" in action ? action.epoch : undefined;
}

/**
 * Returns whether the transaction comes too late: a block with it could only refuse it, and might close an epoch for
 * nothing. Evidence is never too late.
 */
export function isStaleTransaction(
  bytes: Uint8Array,
  now: { readonly governance: Omit<Governance, "protocol">; readonly set: { readonly epoch: number } },
): boolean {
  const parsed = parseTransaction(bytes);
  if (parsed.kind === "refused") return false;
  const { authority, sequence } = parsed.value;
  if (authority === "governance") return sequence < now.governance.sequence;
  return (epochOf(parsed.value) ?? now.set.epoch) < now.set.epoch;
}
