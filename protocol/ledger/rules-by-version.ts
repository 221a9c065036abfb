/**
 * The rules of state transition by protocol version. The ledger chooses between versions only here. A new version is
 * the one before it with changes, `{ ...version1, govern: … }`, and is executed only once it is in force on the chain.
 */

import { extensionRules } from "./extension-rules.ts";
import { applyGovernanceAction } from "./governance/action-handlers.ts";
import { refuse } from "./governance/action-result.ts";
import type { GovernanceRules } from "./governance/execution.ts";
import { checkGovernorsAfter } from "./governance/governors.ts";
import { completeSetChange } from "./governance/set-change-rules.ts";
import { transferEntries } from "./payments/bundle-execution.ts";
import type { PaymentRules } from "./payments/message-execution.ts";
import { takeUpAllDue } from "./payments/pending/execution.ts";
import { releaseQueued } from "./payments/pending/queue-release.ts";
import { transferAll, transferEach } from "./payments/transfers.ts";
import { sectionNames } from "./state/extension-sections.ts";
import { isExtensionAction } from "./state/governance/extension-actions.ts";
import { checkSecondKeys } from "./state/second-keys.ts";

export interface Rules extends PaymentRules, GovernanceRules {
  /** End pending payments, before and after a block's messages. */
  readonly takeUpAllDue: typeof takeUpAllDue;
  readonly releaseQueued: typeof releaseQueued;
}

export type RuleBook = ReadonlyMap<number, Rules>;

/** Judges keys, and updates the extensions' sections, by the resulting state, whichever action led to it. */
const govern: Rules["govern"] = (state, accounts, action, before, crypto, block) => {
  const excluded = extensionRules.checkAction(state, accounts, action);
  if (excluded !== "") return refuse(excluded);
  const result = isExtensionAction(action)
    ? extensionRules.apply(action, { state, accounts, crypto, ...block })
    : (extensionRules.override(state, action) ?? applyGovernanceAction(state, accounts, action, before, crypto, block));
  if (result.kind === "refused") return result;
  const isUnchanged = (["institutions", "governance", ...sectionNames] as const).every(
    (part) => result.state[part] === state[part],
  );
  const fault = isUnchanged
    ? ""
    : checkSecondKeys(result.state, block.time) ||
      checkGovernorsAfter(state, result.state, action, crypto.verifySignature, block);
  if (fault !== "") return refuse(fault);
  const unsuited = extensionRules.checkResult(state, result.state, accounts, action, block.time);
  if (unsuited !== "") return refuse(unsuited);
  const completed = completeSetChange(state, result.state, action, crypto.verifyEd25519, block);
  if (completed.kind === "refused") return completed;
  return { ...result, state: extensionRules.followAction(state, completed.state, accounts) };
};

const version1: Rules = {
  transferEach,
  transferAll,
  transferEntries,
  takeUpAllDue,
  releaseQueued,
  govern,
  knows: () => true,
};

/** All protocol versions known to this release. */
export const ruleBook: RuleBook = new Map([[1, version1]]);

/** Returns what a proposer declares: the newest version in its book; undefined if that is not above the one in force. */
export function versionToDeclare(inForce: number, book: RuleBook = ruleBook): number | undefined {
  const newest = Math.max(...book.keys());
  return newest > inForce ? newest : undefined;
}
