/** Authorization of governance transactions, and detection of stale ones. */

import { hexToBytes } from "@noble/hashes/utils.js";
import { missingSecondSignature, signatureLengthOf } from "../../codec/signature.ts";
import type { Digest } from "../../consensus/types.ts";
import type { InstitutionState, ValidatorSet } from "../state/chain-state.ts";
import { agentKeyOf, type Sections } from "../state/extension-sections.ts";
import type { Action } from "../state/governance/action.ts";
import { checkAgentAuthority, isAgentAction, isExtensionOrder } from "../state/governance/extension-actions.ts";
import { isPolicyAction } from "../state/governance/policy-actions.ts";
import { type Governance, governorsDigest } from "../state/governance/state.ts";
import { isProposal, type ParsedTransaction, parseTransaction } from "../state/governance/transaction.ts";
import { soleSite } from "../state/membership/site.ts";
import { isKeyChange } from "./banks/institution-keys.ts";
import { isSupersededPolicyOrder } from "./banks/policy-changes.ts";
import { findDecision, findOpen, isWithdrawn, lapsedReason, newApprovals } from "./proposals.ts";
import { limitsOf, roleOf } from "./requester-roles.ts";
import { checkSiteLimits } from "./sites/limits.ts";

/** The part of chain state on which authority depends. The sections are known together with `institutions`. */
export interface Authorities extends Sections {
  readonly governance: Omit<Governance, "protocol">;
  readonly set: ValidatorSet;
  /** Absent if unknown here. An institution's signature is then checked at execution. */
  readonly institutions?: readonly InstitutionState[] | undefined;
}

type Verify = (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;

/** Returns why the signatures do not permit the action on this chain; "" if they do. */
export function checkAuthorization(
  now: Authorities,
  chainId: Digest,
  transaction: ParsedTransaction,
  verify: Verify,
): string {
  if (transaction.chainId !== chainId) return "it is for another chain";
  const { action, signedBytes } = transaction;
  const signed: SignatureCheck = (publicKey, signature) =>
    publicKey !== undefined && verify(hexToBytes(publicKey), signedBytes, signature);
  if ((transaction.authority === "governor") !== (action.kind === "withdraw-approval"))
    return "only its own key withdraws an approval, and that key alone does nothing else";
  if (isProposal(transaction)) {
    const { keys, threshold } = now.governance;
    const { approvals, authority, governors } = transaction;
    if (governors && governors !== governorsDigest(now.governance)) return lapsedReason;
    if (!approvals.every(({ key }) => keys.includes(key))) return "one of its keys is not in the governance set";
    if (authority === "governance" && approvals.length < threshold) return "too few signatures of the governance set";
    return approvals.every(({ key, signature }) => signed(key, signature)) ? "" : "one of its signatures is bad";
  }
  if (signersOf(now, transaction).some((key) => transaction.signature.length < signatureLengthOf(key)))
    return missingSecondSignature;
  if (action.kind === "withdraw-approval") {
    if (!now.governance.keys.includes(action.key)) return "its key is not in the governance set";
    return signed(action.key, transaction.signature) ? "" : "its signature is bad";
  }
  if (transaction.authority === "agent")
    return checkAgentAuthority(
      action,
      () => !now.institutions || signed(agentKeyOf(now, action), transaction.signature),
    );
  if (transaction.authority !== "site") return checkInstitutionAuthority(now, action, transaction.signature, signed);
  const { sites = [] } = now.governance;
  const site = sites.find(({ name }) => name === transaction.site);
  if (!site) return `no site ${transaction.site}`;
  if (!signed(site[transaction.role], transaction.signature))
    return `not a good signature of the ${transaction.role} of ${site.name}`;
  return checkSiteLimits(sites, now.set, site, transaction.role, action);
}

/** Returns whose room the transaction takes in a pool: a site's role, a BIC, an approving key, or a decided proposal. */
export function requesterOf({ governance }: Authorities, transaction: ParsedTransaction): string {
  if (transaction.authority === "governance") return transaction.id;
  if (transaction.authority === "approval") return newApprovals(governance, transaction)[0]?.key ?? "";
  const { authority, action } = transaction;
  if (isAgentAction(action)) return `agent ${action.group}`;
  if (action.kind === "withdraw-approval") return action.key;
  return authority === "institution" && "bic" in action ? (action.bic ?? "") : roleOf(transaction);
}

/** Returns the public keys that signed an authorized transaction. */
export function signersOf(now: Authorities, transaction: ParsedTransaction): readonly string[] {
  const { governance, institutions } = now;
  switch (transaction.authority) {
    case "governance":
    case "approval":
      return transaction.approvals.map(({ key }) => key);
    case "governor":
      return transaction.action.kind === "withdraw-approval" ? [transaction.action.key] : [];
    case "agent":
      return [agentKeyOf(now, transaction.action) ?? ""];
    case "site":
      return [governance.sites?.find(({ name }) => name === transaction.site)?.[transaction.role] ?? ""];
    case "institution":
      return [
        institutions?.find(({ bic }) => "bic" in transaction.action && bic === transaction.action.bic)?.key ?? "",
      ];
  }
}

type SignatureCheck = (publicKey: string | undefined, signature: Uint8Array) => boolean;

function checkInstitutionAuthority(
  { institutions }: Authorities,
  action: Action,
  signature: Uint8Array,
  signed: SignatureCheck,
) {
  if (!isKeyChange(action) && !isPolicyAction(action) && !isExtensionOrder(action))
    return `${action.kind} is the governance set's to ask for`;
  if (action.bic === undefined) return "only the governance set acts for every bank";
  if (!institutions) return "";
  const institution = institutions.find(({ bic }) => bic === action.bic);
  // A suspended bank's people still read its payments, and a change that was announced for it still comes due.
  const protects = action.kind === "revoke-access" || action.kind === "cancel-changes";
  if (!institution || (institution.suspended && !protects)) return `${action.bic} is unknown or suspended`;
  const { key, delegatedAt = 0 } = institution;
  if (isPolicyAction(action) && isSupersededPolicyOrder(institution, action))
    return `it needs a \`signedAt\` after the last change for ${action.bic}`;
  if (!isKeyChange(action)) return signed(key, signature) ? "" : `not a good signature of ${action.bic}`;
  // The action names the key that it retires or its signing time, so it cannot be replayed to bring back an earlier
  // delegate.
  const isFresh =
    action.kind === "rotate-institution" ? action.currentKey === key : (action.signedAt ?? 0) > delegatedAt;
  const good = isFresh && signed(key, signature);
  return good ? "" : `not a good signature of ${action.bic}`;
}

/** Returns the epoch that a site's request names; undefined for any other transaction. */
export function epochOf(transaction: ParsedTransaction): number | undefined {
  return transaction.authority === "site" ? transaction.epoch : undefined;
}

/**
 * Returns whether a request is past: a later one of its role was executed, or the role has another key. Others' requests
 * leave it valid, unless it is the only site's change of seats, which no grant keeps from undoing them.
 */
function isPastRequest(now: Authorities, transaction: ParsedTransaction): boolean {
  const { kind } = transaction.action;
  const replacesList = kind === "set-seats" && soleSite(now.governance.sites, now.set) !== undefined;
  const minEpoch = replacesList ? now.set.epoch : limitsOf(now, transaction).minEpoch;
  return (epochOf(transaction) ?? minEpoch) < minEpoch;
}

/** Returns why a block of the current epoch with this time (ms) may not carry the request; "" if it may. */
export function checkTurn(now: Authorities, transaction: ParsedTransaction, time: number): string {
  const named = epochOf(transaction) ?? 0;
  if (named > now.set.epoch || isPastRequest(now, transaction))
    return `it is for epoch ${named}, the chain is in ${now.set.epoch}`;
  return time < limitsOf(now, transaction).notBefore ? "its signer ended an epoch too recently" : "";
}

/**
 * Returns whether the transaction comes too late: a block with it could only refuse it, and might close an epoch for
 * nothing. Evidence is never too late.
 */
export function isStaleTransaction(bytes: Uint8Array, now: Authorities): boolean {
  const parsed = parseTransaction(bytes);
  if (parsed.kind === "refused") return false;
  const transaction = parsed.value;
  const { action } = transaction;
  if (action.kind === "withdraw-approval") return isWithdrawn(now.governance, action.proposal, action.key);
  if (!isProposal(transaction)) return isPastRequest(now, transaction);
  if (findDecision(now.governance, transaction.id)?.transaction) return true;
  const recorded = findOpen(now.governance, transaction.id)?.approvals.map(({ key }) => key) ?? [];
  return transaction.authority === "approval" && transaction.approvals.every(({ key }) => recorded.includes(key));
}
