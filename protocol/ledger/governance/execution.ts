/** Executes a block's governance transactions. */

import { bytesToHex } from "@noble/hashes/utils.js";
import { isEvidence } from "../../consensus/governance/transaction-header.ts";
import type { Digest, GovernanceTransaction, Header } from "../../consensus/types.ts";
import type { VerifyCycleProof } from "../../netting/cycle-settlement.ts";
import type { SignatureChecks } from "../proofs/validator-set-handover.ts";
import type { Accounts } from "../state/accounts/accounts.ts";
import type { ChainState, ProvesPossession, ValidatorSet } from "../state/chain-state.ts";
import { type Action, closesEpoch } from "../state/governance/action.ts";
import { isProposal, parseTransaction, transactionHash } from "../state/governance/transaction.ts";
import type { GovernanceReceipt } from "../trees/receipt-tree.ts";
import { type ActionContext, type ActionResult, refuse } from "./action-result.ts";
import { checkAuthorization, checkTurn, signersOf } from "./authorization.ts";
import { convict } from "./membership/accountability.ts";
import { checkEvidence, type EvidenceCrypto, parseEvidence } from "./membership/equivocation-evidence.ts";
import { checkLiveQuorum, liveKeysOf, waivesLiveQuorum } from "./membership/live-quorum.ts";
import { checkNotWithdrawn, checkUndecided, recordApprovals, recordClosing, recordDecision } from "./proposals.ts";
import { updateRoles } from "./requester-roles.ts";

/** Signature checks from `crypto/`. The ledger is pure and decides only what the results mean. */
export interface LedgerCrypto {
  readonly verifyEd25519: (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;
  /** For institutions and governance, whose keys may require a second signature (`lib/keys/hybrid.ts`). */
  readonly verifySignature: LedgerCrypto["verifyEd25519"];
  readonly verifyBls: EvidenceCrypto["verifyBls"];
  readonly provesPossession: ProvesPossession;
  /** For netting. Absent until the pairing library is loaded. Executing a proven cycle then throws. */
  readonly verifyCycleProof?: VerifyCycleProof | undefined;
  /** For the headers of linked chains. Absent: no packet is taken. */
  readonly verifyCertificate?: SignatureChecks["verifyCertificate"];
}

/** The rules for governance that a protocol version may replace (`rules-by-version.ts`). */
export interface GovernanceRules {
  /** Executes an authorized action of any kind, on the terms of `applyGovernanceAction`. */
  readonly govern: (
    state: ChainState,
    accounts: Accounts,
    action: Action,
    before: ValidatorSet,
    crypto: Omit<LedgerCrypto, "verifyBls" | "verifyCertificate">,
    block: ActionContext,
  ) => ActionResult;
  /** Returns false for actions that a later version adds. A transaction with such an action is invalid. */
  readonly knows: (action: Action) => boolean;
}

export interface GovernanceContext {
  readonly chainId: Digest;
  readonly chainName: string;
  readonly isRestored: boolean;
  readonly accounts: Accounts;
  readonly rules: GovernanceRules;
  readonly crypto: LedgerCrypto;
  /** Header of the block that carries the transactions. */
  readonly header: Header;
  /** The validator set at the start of the block. */
  readonly before: ValidatorSet;
}

interface Executed {
  readonly state: ChainState;
  readonly receipt: GovernanceReceipt;
}

/** Executes a transaction on the state that the previous one left. It is granted unless a rule refuses it. */
export function executeGovernance(
  state: ChainState,
  transaction: GovernanceTransaction,
  context: GovernanceContext,
): Executed {
  const executed = applyTransaction(state, transaction, context);
  const { closing, time } = context.header;
  const parsed = parseTransaction(transaction.bytes);
  const isClosing = closing && transaction.closesEpoch;
  if (!isClosing || parsed.kind === "refused" || !isProposal(parsed.value)) return executed;
  return { ...executed, state: recordClosing(executed.state, parsed.value, time) };
}

function applyTransaction(state: ChainState, transaction: GovernanceTransaction, context: GovernanceContext): Executed {
  const { chainId, chainName, isRestored, accounts, rules, crypto, header, before } = context;
  const hash = transactionHash(transaction.bytes);
  const toResult = (reason: string, next = state) => ({
    state: next,
    receipt: { hash, granted: reason === "", reason },
  });
  if (isEvidence(transaction.bytes)) {
    const applied = applyEvidence(state, transaction.bytes, context);
    return typeof applied === "string" ? toResult(applied) : toResult("", applied);
  }
  const parsed = parseTransaction(transaction.bytes);
  if (parsed.kind === "refused") return toResult(parsed.error.reason);
  const signed = parsed.value;
  const { action, authority } = signed;
  const { height, time } = header;
  if (!rules.knows(action)) return toResult("the rules in force have no such action");
  const untimely = isProposal(signed)
    ? checkUndecided(state, signed, time) || checkNotWithdrawn(state.governance, signed)
    : checkTurn(state, signed, time);
  const fault = untimely || checkAuthorization(state, chainId, signed, crypto.verifySignature);
  if (fault !== "") return toResult(fault);
  const authorized = (reason: string, next = state) => ({
    state: next,
    receipt: { ...toResult(reason).receipt, signers: signersOf(state, signed) },
  });
  if (signed.authority === "approval") {
    const governance = recordApprovals(state.governance, signed);
    return typeof governance === "string" ? authorized(governance) : authorized("", { ...state, governance });
  }
  const closedEpoch = closesEpoch(action);
  if (closedEpoch && !header.closing) return toResult("only a block that closes its epoch may carry it");
  const role = signed.authority === "site" ? signed.role : undefined;
  const block = { chainName, isRestored, height, time, authority, role };
  const applied = rules.govern(state, accounts, action, before, crypto, block);
  const result = closedEpoch && !waivesLiveQuorum(action) ? requireLiveQuorum(applied, context) : applied;
  if (result.kind === "granted") for (const account of result.opened ?? []) accounts.open(account);
  const [reason, changed] = result.kind === "refused" ? [result.reason, state] : ["", result.state];
  const next = closedEpoch ? updateRoles(state, changed, signed, time) : changed;
  if (!isProposal(signed)) return authorized(reason, next);
  // A refused proposal ends too. Otherwise anyone could submit it again: to close epochs, or when it would be granted.
  const decision = {
    id: signed.id,
    expiresAt: signed.expiresAt,
    granted: reason === "",
    transaction: bytesToHex(hash),
  };
  return authorized(reason, recordDecision(next, state.governance, decision, time));
}

function requireLiveQuorum(result: ActionResult, { before, header }: GovernanceContext): ActionResult {
  if (result.kind === "refused") return result;
  const fault = checkLiveQuorum(before, result.state.set, liveKeysOf(before.members, header));
  return fault === "" ? result : refuse(fault);
}

/** Records a proven offender, for the epoch that follows this block. Returns the reason if it is refused. */
function applyEvidence(
  state: ChainState,
  bytes: Uint8Array,
  { chainId, crypto, header }: GovernanceContext,
): ChainState | string {
  const evidence = parseEvidence(bytes);
  if (evidence.kind === "refused") return evidence.error.reason;
  const set =
    checkEvidence(evidence.value, { chainId, ...state.set }, crypto) ||
    convict(evidence.value.blsKey, state, header.time);
  return typeof set === "string" ? set : { ...state, set };
}
