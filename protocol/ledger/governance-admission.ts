/**
 * Admission of governance transactions before they execute. Blocks are validated against state that is fixed for the
 * epoch: keys, seats and sites change only with its last block, so all members agree, however far they have executed.
 * For pools and clients the executed state also shows what no block can grant any more.
 */

import { hexToBytes } from "@noble/hashes/utils.js";
import { isEvidence } from "../consensus/governance/transaction-header.ts";
import type { GovernanceTransaction } from "../consensus/types.ts";
import { canonicalJson } from "./canonical-json.ts";
import { extensionRules } from "./extension-rules.ts";
import { type ActionResult, grant, refuse } from "./governance/action-result.ts";
import { checkAuthorization, checkTurn, epochOf, isStaleTransaction, requesterOf } from "./governance/authorization.ts";
import { checkReferenceUnused } from "./governance/banks/funding-references.ts";
import { changeInstitutionKeys, isKeyChange, isSupersededKeyChange } from "./governance/banks/institution-keys.ts";
import { changePolicy, earliestPolicyTime, isSupersededPolicyOrder } from "./governance/banks/policy-changes.ts";
import { timeForOrder } from "./governance/banks/signing-time.ts";
import type { LedgerCrypto } from "./governance/execution.ts";
import { checkStillAccountable, seatsLiableFor } from "./governance/membership/accountability.ts";
import { checkEvidence, type EvidenceCrypto, parseEvidence } from "./governance/membership/equivocation-evidence.ts";
import { checkLiveQuorum, waivesLiveQuorum } from "./governance/membership/live-quorum.ts";
import {
  checkMayClose,
  checkNotEnded,
  checkNotWithdrawn,
  checkUndecided,
  findOpen,
  isDue,
  minProposalLifetimeMs,
  recordApprovals,
} from "./governance/proposals.ts";
import { limitsOf } from "./governance/requester-roles.ts";
import { withdrawApproval } from "./governance/undo.ts";
import type { RuleBook } from "./rules-by-version.ts";
import type { Accounts } from "./state/accounts/accounts.ts";
import type { ChainState } from "./state/chain-state.ts";
import { closesEpoch } from "./state/governance/action.ts";
import { isAgentAction, isExtensionOrder } from "./state/governance/extension-actions.ts";
import { isPolicyAction, type PolicyAction } from "./state/governance/policy-actions.ts";
import {
  isProposal,
  type ParsedTransaction,
  type ProposalTransaction,
  parseTransaction,
} from "./state/governance/transaction.ts";
import { versionAt } from "./state/protocol-version.ts";
import { checkSecondKeys } from "./state/second-keys.ts";

/** `chargedTo`: whose quota the transaction uses in a pool (`consensus/governance/pool.ts`). */
export type AdmissionStatus =
  /** A block may grant it. */
  | { readonly kind: "waits"; readonly chargedTo: string }
  /** Its signer's rate limit holds it back until this block time, ms; infinite if it is for a later epoch. */
  | { readonly kind: "early"; readonly chargedTo: string; readonly notBefore: number }
  | { readonly kind: "void"; readonly reason: string };

/** Height and time (ms) of a block. */
interface Position {
  readonly height: number;
  readonly time: number;
}

export interface GovernanceAdmission {
  /**
   * Returns whether this block of the current epoch, by default the earliest next one, may carry the transaction. The
   * result is the same on every member in that epoch, except for an order under a key that not all have executed yet.
   */
  isAdmissibleInBlock(transaction: GovernanceTransaction, block?: Position): boolean;
  /** Returns whether a block can still grant the transaction, as far as this member has executed. */
  admissionStatus(transaction: GovernanceTransaction): AdmissionStatus;
  /** Returns why an admissible transaction would leave no quorum among these BLS keys; "" if that does not stop it. */
  checkNextQuorum(transaction: GovernanceTransaction, live: readonly string[], block?: Position): string;
}

export interface GovernanceAdmissionOptions {
  readonly chainName: string;
  readonly book: RuleBook;
  readonly accounts: Accounts;
  readonly crypto: LedgerCrypto;
  /** The executed state, and its newest block. `epochStart`: time of the last epoch's closing block, ms. */
  readonly state: () => ChainState;
  readonly position: () => Position & { readonly epochStart: number };
}

export function createGovernanceAdmission(options: GovernanceAdmissionOptions): GovernanceAdmission {
  return {
    isAdmissibleInBlock(transaction, block) {
      if (isUnsignedOrder(transaction, options.state(), options.crypto)) return false;
      if (isUnsignedCycle(transaction, options)) return false;
      const { height, time } = options.position();
      const version = versionAt(options.state().governance.protocol, block?.height ?? height + 1);
      return checkAdmissible(options, transaction, version, block?.time ?? time + 1, "block").kind === "granted";
    },
    admissionStatus: (transaction) => admissionStatus(options, transaction),
    checkNextQuorum: (transaction, live, block) => checkNextQuorum(options, transaction, live, block),
  };
}

function checkNextQuorum(
  { chainName, book, accounts, crypto, state, position }: GovernanceAdmissionOptions,
  { bytes }: GovernanceTransaction,
  live: readonly string[],
  { height, time }: Position = { ...position(), height: position().height + 1 },
): string {
  const parsed = parseTransaction(bytes);
  if (parsed.kind === "refused") return "";
  const { action, authority } = parsed.value;
  if (!closesEpoch(action, authority) || waivesLiveQuorum(action)) return "";
  const now = state();
  const block = { chainName, height, time, authority };
  const rules = book.get(versionAt(now.governance.protocol, block.height));
  // Only the next set matters here, and proofs of possession are slow.
  const result = rules?.govern(now, accounts, action, now.set, { ...crypto, provesPossession: () => true }, block);
  return result?.kind === "granted" ? checkLiveQuorum(now.set, result.state.set, live) : "";
}

/**
 * Returns whether this is an institution's order without that institution's signature. Its previous key counts too,
 * because the leader may have executed less than this member. Execution decides whether the order is still valid.
 */
function isUnsignedOrder(
  { bytes }: GovernanceTransaction,
  { institutions }: ChainState,
  crypto: LedgerCrypto,
): boolean {
  const parsed = parseTransaction(bytes);
  if (parsed.kind === "refused" || parsed.value.authority !== "institution") return false;
  const { action, signedBytes, signature } = parsed.value;
  const institution = institutions.find(({ bic }) => "bic" in action && bic === action.bic);
  return ![institution, institution?.retired?.at(-1)].some(
    (holder) => holder && crypto.verifySignature(hexToBytes(holder.key), signedBytes, signature),
  );
}

/** Keeps a leader from filling blocks with large transactions that no agent signed. */
function isUnsignedCycle({ bytes }: GovernanceTransaction, { state, crypto }: GovernanceAdmissionOptions): boolean {
  const parsed = parseTransaction(bytes);
  if (parsed.kind === "refused" || parsed.value.authority !== "agent") return false;
  return checkAuthorization(state(), state().chainId, parsed.value, crypto.verifySignature) !== "";
}

/**
 * Refuses a transaction that no block of the epoch may carry at this time under this version's rules. Otherwise returns
 * the state with the transaction's effect on the validator set.
 */
function checkAdmissible(
  options: GovernanceAdmissionOptions,
  transaction: GovernanceTransaction,
  version: number,
  time: number,
  judged: "block" | "pool",
): ActionResult {
  const { chainName, book, accounts, crypto } = options;
  const now = options.state();
  const { chainId, governance, set } = now;
  const unless = (reason: string) => (reason === "" ? grant(now) : refuse(reason));
  if (isEvidence(transaction.bytes)) return unless(checkEvidenceAdmissible(now, transaction, crypto));
  const parsed = parseTransaction(transaction.bytes);
  const rules = book.get(version);
  if (parsed.kind === "refused" || rules?.knows(parsed.value.action) === false) return refuse(malformedReason);
  const { action, authority } = parsed.value;
  if (transaction.closesEpoch !== closesEpoch(action, authority))
    return refuse("its closesEpoch flag contradicts its action");
  // Institutions' keys change within an epoch, so they are not among what is checked here.
  const reason =
    checkTurn(now, parsed.value, time) ||
    checkAuthorization({ governance, set }, chainId, parsed.value, crypto.verifySignature);
  if (reason !== "") return refuse(reason);
  if (isProposal(parsed.value)) {
    const { epochStart } = options.position();
    if (judged === "block")
      return unless(transaction.closesEpoch ? checkMayClose(now, parsed.value, time, epochStart) : "");
    // An open proposal gets its answer from execution.
    const isOpen =
      authority === "approval" ? findOpen(governance, parsed.value.id) : isDue(governance, parsed.value.id);
    if (isOpen) return grant(now);
  }
  // The version in force and institutions' keys change within an epoch, so no block is judged by them.
  const readsChangingState = action.kind === "activate-protocol" || action.kind === "require-second-keys";
  if (!rules || !closesEpoch(action) || (judged === "block" && readsChangingState)) return grant(now);
  // No epoch ends for an action that would be refused or change nothing.
  const result = rules.govern(now, accounts, action, set, crypto, {
    chainName,
    height: options.position().height + 1,
    time,
    authority: authority === "approval" ? "governance" : authority,
    role: parsed.value.authority === "site" ? parsed.value.role : undefined,
  });
  const fixed = (state: ChainState) => canonicalJson([state.set, state.governance]);
  return result.kind === "granted" && fixed(result.state) === fixed(now) ? refuse("it changes nothing") : result;
}

function checkEvidenceAdmissible(now: ChainState, transaction: GovernanceTransaction, crypto: EvidenceCrypto): string {
  if (!transaction.closesEpoch) return "evidence closes its epoch";
  const evidence = parseEvidence(transaction.bytes);
  if (evidence.kind === "refused") return malformedReason;
  if (isSlashedOrRemoved(evidence.value.blsKey, now)) return supersededReason;
  return checkEvidence(evidence.value, { chainId: now.chainId, ...now.set }, crypto);
}

function admissionStatus(options: GovernanceAdmissionOptions, transaction: GovernanceTransaction): AdmissionStatus {
  const now = options.state();
  if (isObsoleteTransaction(transaction.bytes, now)) return { kind: "void", reason: supersededReason };
  const parsed = parseTransaction(transaction.bytes);
  const chargedTo = parsed.kind === "ok" ? requesterOf(now, parsed.value) : offenderOf(transaction.bytes);
  const { time } = options.position();
  const late = isEvidence(transaction.bytes) ? checkStillAccountable(chargedTo, now.set, time) : "";
  if (late !== "") return { kind: "void", reason: late };
  const notBefore = parsed.kind === "ok" ? earliestTime(now, parsed.value, time, options) : 0;
  if (typeof notBefore === "string") return { kind: "void", reason: notBefore };
  if (notBefore === Number.POSITIVE_INFINITY) return { kind: "early", chargedTo, notBefore };
  // The transaction may have to wait until the next rules are in force, so those must permit it too.
  const { version, next } = now.governance.protocol;
  let result = checkAdmissible(options, transaction, version, Math.max(time, notBefore), "pool");
  if (next && options.book.has(next.version) && result.kind === "granted")
    result = checkAdmissible(options, transaction, next.version, Math.max(time, notBefore), "pool");
  if (result.kind === "refused") return { kind: "void", reason: result.reason };
  if (notBefore > time) return { kind: "early", chargedTo, notBefore };
  return { kind: "waits", chargedTo };
}

/**
 * Returns the block time from which the transaction may execute, or why the executed state refuses it. Pools keep out
 * what a single key could have refused at execution again and again.
 */
function earliestTime(
  now: ChainState,
  transaction: ParsedTransaction,
  time: number,
  { crypto, accounts, position }: GovernanceAdmissionOptions,
): number | string {
  const { authority, action } = transaction;
  const unauthorized = checkAuthorization(now, now.chainId, transaction, crypto.verifySignature);
  const excluded = authority === "institution" ? extensionRules.checkAction(now, accounts, action) : "";
  if (excluded !== "") return excluded;
  if (authority === "institution" && isKeyChange(action)) {
    const institution = now.institutions.find(({ bic }) => bic === action.bic);
    if (institution && isSupersededKeyChange(institution, action)) return supersededReason;
    if (!institution || unauthorized !== "") return unauthorized;
    const changed = changeInstitutionKeys(institution, action, authority, time);
    if (typeof changed === "string") return changed;
    return checkSecondKeys({ ...now, institutions: [changed] }) || (institution.notBefore ?? 0);
  }
  if (authority === "institution" && isPolicyAction(action)) return earliestOrderTime(now, action, time, unauthorized);
  if (unauthorized !== "") return unauthorized;
  if (isProposal(transaction)) return checkProposalPoolable(now, transaction, time) || 0;
  if (action.kind === "withdraw-approval") {
    const result = withdrawApproval(now, action, time);
    return result.kind === "refused" ? result.reason : 0;
  }
  if (isExtensionOrder(action) || isAgentAction(action)) {
    if (extensionRules.isSuperseded(now, action)) return supersededReason;
    return extensionRules.earliestTime(action, { ...position(), state: now, accounts, crypto, authority });
  }
  if ((epochOf(transaction) ?? 0) > now.set.epoch) return Number.POSITIVE_INFINITY;
  return limitsOf(now, transaction).notBefore;
}

function earliestOrderTime(now: ChainState, action: PolicyAction, time: number, unauthorized: string): number | string {
  const bank = now.institutions.find(({ bic }) => bic === action.bic);
  if (bank && action.signedAt !== undefined && isSupersededPolicyOrder(bank, action)) return supersededReason;
  if (!bank || unauthorized !== "") return unauthorized;
  const due = timeForOrder(action.signedAt ?? 0, time);
  const result = changePolicy(now, action, { authority: "institution", time: due });
  return result.kind === "refused" ? result.reason : Math.max(due > time ? due : 0, earliestPolicyTime(bank, action));
}

function checkProposalPoolable(now: ChainState, transaction: ProposalTransaction, time: number): string {
  const { governance } = now;
  const ended = checkUndecided(now, transaction, time) || checkNotWithdrawn(governance, transaction);
  if (ended !== "" || transaction.authority === "governance") return ended;
  const futile = findOpen(governance, transaction.id) ? "" : checkWorthOpening(now, transaction, time);
  if (futile !== "") return futile;
  const recorded = recordApprovals(governance, transaction);
  return typeof recorded === "string" ? recorded : "";
}

function checkWorthOpening(now: ChainState, { action, expiresAt }: ProposalTransaction, time: number): string {
  if (expiresAt < time + minProposalLifetimeMs) return "the proposal expires too soon to be opened";
  return action.kind === "cancel-proposal" ? checkNotEnded(now, action.proposal) : checkReferenceUnused(now, action);
}

const malformedReason = "not a governance transaction";
/** Unlike any other reason for a void transaction, this one leaves open whether it was granted. */
export const supersededReason = "its turn has passed: it was executed, or another was";
/** What a validator answers instead if it remembers the transaction's receipt. */
export const executedReason = "its turn has passed: it was executed";

/** Returns whether no block can grant the transaction any more, regardless of its signers. */
function isObsoleteTransaction(
  transaction: Uint8Array,
  { set, governance }: Pick<ChainState, "set" | "governance">,
): boolean {
  if (!isEvidence(transaction)) return isStaleTransaction(transaction, { set, governance });
  const evidence = parseEvidence(transaction);
  return evidence.kind === "refused" || isSlashedOrRemoved(evidence.value.blsKey, { set, governance });
}

/** Returns the BLS key that evidence is against; "" for anything else. */
export function offenderOf(transaction: Uint8Array): string {
  const evidence = isEvidence(transaction) ? parseEvidence(transaction) : undefined;
  return evidence?.kind === "ok" ? evidence.value.blsKey : "";
}

/** Returns whether the seats that answer for the key are already convicted, or no longer exist. */
export function isSlashedOrRemoved(key: string, now: Pick<ChainState, "set" | "governance">): boolean {
  return seatsLiableFor(key, now).length === 0;
}
