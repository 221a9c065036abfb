/** Executes a block's governance transactions. */
import { sha256 } from "@noble/hashes/sha2.js";
import { isEvidence } from "../consensus/transaction-head.ts";
import type { Digest, GovernanceTransaction, Header } from "../consensus/types.ts";
import type { Accounts } from "./accounts.ts";
import { epochOf, unauthorized } from "./authority.ts";
import type { ChainState, ValidatorSet } from "./chain-state.ts";
import { parseEvidence, unproven } from "./evidence.ts";
import type { LedgerCrypto } from "./execute.ts";
import { closesEpoch, parseTransaction } from "./governance.ts";
import { answeringFor } from "./membership.ts";
import type { GovernanceReceipt } from "./receipt-tree.ts";
import type { Rules } from "./rules.ts";

export interface GovernanceContext {
  readonly chainId: Digest;
  readonly accounts: Accounts;
  readonly rules: Rules;
  readonly crypto: LedgerCrypto;
  /** Header of the block that carries the transactions. */
  readonly header: Header;
  /** The validator set at the start of the block. */
  readonly before: ValidatorSet;
}

/** Executes a transaction on the state that the previous one left. It is granted unless a rule refuses it. */
export function executeGovernance(
  state: ChainState,
  transaction: GovernanceTransaction,
  context: GovernanceContext,
): { readonly state: ChainState; readonly receipt: GovernanceReceipt } {
  const { chainId, accounts, rules, crypto, header, before } = context;
  const hash = sha256(transaction.bytes);
  const answer = (reason: string, next = state) => ({ state: next, receipt: { hash, granted: reason === "", reason } });
  if (isEvidence(transaction.bytes)) {
    const condemned = condemn(state, transaction.bytes, context);
    return typeof condemned === "string" ? answer(condemned) : answer("", condemned);
  }
  const parsed = parseTransaction(transaction.bytes);
  if (parsed.kind === "refused") return answer(parsed.error.reason);
  const { action, authority, sequence } = parsed.value;
  const { governance } = state;
  if (!rules.knows(action)) return answer("the rules in force have no such action");
  if (authority === "governance" && sequence !== governance.sequence)
    return answer(`its sequence is ${sequence}, the chain's ${governance.sequence}`);
  const { epoch: now } = state.set;
  const wanted = epochOf(parsed.value) ?? now;
  if (wanted !== now) return answer(`it is for epoch ${wanted}, the chain is in ${now}`);
  const unsigned = unauthorized(state, chainId, parsed.value, crypto.verifyEd25519);
  if (unsigned !== "") return answer(unsigned);
  if (closesEpoch(action) && !header.closing) return answer("only a block that closes its epoch may carry it");
  // A refused transaction uses up its number too. Otherwise anyone could submit it again and make another block close
  // its epoch for nothing.
  const heard =
    authority === "governance" ? { ...state, governance: { ...governance, sequence: governance.sequence + 1 } } : state;
  const granted = rules.govern(heard, accounts, action, before, crypto.provesPossession, header);
  return granted.kind === "refused" ? answer(granted.reason, heard) : answer("", granted.state);
}

/** Records a proven offender, which loses its power with the epoch. Returns the reason if it is refused. */
function condemn(
  state: ChainState,
  bytes: Uint8Array,
  { chainId, rules, crypto }: Pick<GovernanceContext, "chainId" | "rules" | "crypto">,
): ChainState | string {
  const evidence = parseEvidence(bytes);
  if (evidence.kind === "refused") return evidence.error.reason;
  const reason = unproven(evidence.value, { chainId, ...state.set }, rules, crypto);
  if (reason !== "") return reason;
  const offender = answeringFor(evidence.value.blsKey, state.set);
  const { offenders } = state.set;
  if (!offender || offender.power === 0 || offenders.includes(offender.id)) return "it was proven before";
  return { ...state, set: { ...state.set, offenders: [...offenders, offender.id] } };
}
