/**
 * Admission of governance transactions before they execute. Blocks are validated against state that is fixed for the
 * epoch: keys, seats and owners change only with its last block, so all members agree, however far they have executed.
 * For pools and clients the executed state also shows what no block can grant any more.
 */
import { hexToBytes } from "@noble/hashes/utils.js";
import { isEvidence } from "../consensus/governance-transaction-header.ts";
import type { GovernanceTransaction } from "../consensus/types.ts";
import type { Accounts } from "./accounts.ts";
import type { ChainState } from "./chain-state.ts";
import { checkEvidence, type EvidenceCrypto, parseEvidence } from "./equivocation-evidence.ts";
import { canonicalJson } from "./genesis.ts";
import { checkAuthorization, epochOf, isStaleTransaction, requesterOf } from "./governance-authorization.ts";
import { type Action, closesEpoch, type ParsedTransaction, parseTransaction } from "./governance-transaction.ts";
import { versionAt } from "./protocol-version.ts";
import type { RuleBook, Rules } from "./rules-by-version.ts";
import { findAccountableMember, type ProvesPossession } from "./validator-set-changes.ts";

export type AdmissionStatus =
  /**
   * `waits`: a block may grant the transaction, now or when its number is next. `early`: it is for a later epoch.
   * `chargedTo`: whose quota it uses in a pool (`consensus/governance-pool.ts`).
   */
  { readonly kind: "waits" | "early"; readonly chargedTo: string } | { readonly kind: "void"; readonly reason: string };

export interface GovernanceAdmission {
  /**
   * Returns whether a block at this height of the current epoch may carry the transaction. The result is the same on
   * every member in that epoch, except for an order under a key that not all of them have executed yet.
   */
  isAdmissibleInBlock(transaction: GovernanceTransaction, height?: number): boolean;
  /** Returns whether a block can still grant the transaction, as far as this member has executed. */
  admissionStatus(transaction: GovernanceTransaction): AdmissionStatus;
}

export interface GovernanceAdmissionOptions {
  readonly book: RuleBook;
  readonly accounts: Accounts;
  readonly crypto: EvidenceCrypto & { readonly provesPossession: ProvesPossession };
  /** The executed state, and its height. */
  readonly state: () => ChainState;
  readonly height: () => number;
}

export function createGovernanceAdmission(options: GovernanceAdmissionOptions): GovernanceAdmission {
  const { book, accounts, crypto, state, height } = options;

  /** Returns why no block of the epoch may carry the transaction under the rules of these versions; "" if one may. */
  function checkAdmissible(transaction: GovernanceTransaction, versions: readonly number[]): string {
    const now = state();
    if (isEvidence(transaction.bytes)) {
      if (!transaction.closesEpoch) return "evidence closes its epoch";
      const evidence = parseEvidence(transaction.bytes);
      if (evidence.kind === "refused") return malformedReason;
      if (isSlashedOrRemoved(evidence.value.blsKey, now.set)) return supersededReason;
      return checkEvidence(evidence.value, { chainId: now.chainId, ...now.set }, crypto);
    }
    const parsed = parseTransaction(transaction.bytes);
    if (parsed.kind === "refused") return malformedReason;
    const { action } = parsed.value;
    if (versions.some((version) => book.get(version)?.knows(action) === false)) return malformedReason;
    const { epoch } = now.set;
    if (transaction.closesEpoch !== closesEpoch(action)) return "its closesEpoch flag contradicts its action";
    if ((epochOf(parsed.value) ?? epoch) !== epoch) return `it is for another epoch than ${epoch}`;
    const reason = checkSignatures(parsed.value);
    if (reason !== "" || !transaction.closesEpoch) return reason;
    const known = versions.flatMap((version) => book.get(version) ?? []);
    return known.map((rules) => checkHasEffect(rules, action)).find((why) => why !== "") ?? "";
  }

  /**
   * Returns why the signatures do not permit the action; "" if they do. Institutions' keys change within an epoch, so
   * these can be checked only when the block executes.
   */
  function checkSignatures(transaction: ParsedTransaction, institutions?: ChainState["institutions"]): string {
    const { chainId, governance, set } = state();
    return checkAuthorization({ governance, set, institutions }, chainId, transaction, crypto.verifyEd25519);
  }

  /**
   * Returns why the action would close its epoch for nothing: it would be refused or change nothing. The state that
   * decides this is fixed for the whole epoch, except for the version in force and the height. Execution checks what
   * depends on these two.
   */
  function checkHasEffect({ govern }: Rules, action: Action): string {
    if (action.kind === "activate-protocol") return "";
    const now = state();
    const granted = govern(now, accounts, action, now.set, crypto.provesPossession, { height: 0, time: 0 });
    if (granted.kind === "refused") return granted.reason;
    const fixed = ({ set, governance }: ChainState) => canonicalJson([set, governance]);
    return fixed(granted.state) === fixed(now) ? "it changes nothing" : "";
  }

  return {
    isAdmissibleInBlock: (transaction, at = height() + 1) =>
      checkAdmissible(transaction, [versionAt(state().governance.protocol, at)]) === "" &&
      !isUnsignedOrder(transaction, state(), crypto),
    admissionStatus(transaction) {
      const now = state();
      if (isObsoleteTransaction(transaction.bytes, now)) return { kind: "void", reason: supersededReason };
      const parsed = parseTransaction(transaction.bytes);
      const chargedTo = parsed.kind === "ok" ? requesterOf(now, parsed.value) : offenderOf(transaction.bytes);
      if (parsed.kind === "ok" && (epochOf(parsed.value) ?? 0) > now.set.epoch) {
        const reason = checkSignatures(parsed.value);
        return reason === "" ? { kind: "early", chargedTo } : { kind: "void", reason };
      }
      // The transaction may have to wait until the next rules are in force, so those must permit it too.
      const { version, next } = now.governance.protocol;
      const reason =
        checkAdmissible(transaction, next ? [version, next.version] : [version]) ||
        (parsed.kind === "ok" ? checkSignatures(parsed.value, now.institutions) : "");
      return reason === "" ? { kind: "waits", chargedTo } : { kind: "void", reason };
    },
  };
}

/**
 * Returns whether this is an institution's order without that institution's signature. Its previous key counts too,
 * because the leader may have executed less than this member. Execution decides whether the order is still valid.
 */
function isUnsignedOrder(
  { bytes }: GovernanceTransaction,
  { institutions }: ChainState,
  crypto: EvidenceCrypto,
): boolean {
  const parsed = parseTransaction(bytes);
  if (parsed.kind === "refused" || parsed.value.authority !== "institution") return false;
  const {
    action,
    signedBytes,
    signatures: [only],
  } = parsed.value;
  const institution = institutions.find(({ bic }) => "bic" in action && bic === action.bic);
  return ![institution, institution?.retired?.at(-1)].some(
    (holder) => holder && only && crypto.verifyEd25519(hexToBytes(holder.key), signedBytes, only.signature),
  );
}

const malformedReason = "not a governance transaction";
const supersededReason = "its turn has passed: it was executed, or another was";

/** Returns whether no block can grant the transaction any more, regardless of its signers. */
export function isObsoleteTransaction(
  transaction: Uint8Array,
  { set, governance }: Pick<ChainState, "set" | "governance">,
): boolean {
  if (!isEvidence(transaction)) return isStaleTransaction(transaction, { set, governance });
  const evidence = parseEvidence(transaction);
  return evidence.kind === "refused" || isSlashedOrRemoved(evidence.value.blsKey, set);
}

/** Returns the BLS key that evidence is against; "" for anything else. */
export function offenderOf(transaction: Uint8Array): string {
  const evidence = isEvidence(transaction) ? parseEvidence(transaction) : undefined;
  return evidence?.kind === "ok" ? evidence.value.blsKey : "";
}

/** Returns whether the seat accountable for the key is already slashed, or no longer exists. */
export function isSlashedOrRemoved(key: string, set: ChainState["set"]): boolean {
  const member = findAccountableMember(key, set);
  return !member || member.power === 0 || set.offenders.includes(member.id);
}
