/**
 * Corrections: governance actions in a restored chain's genesis document, which repeat what was decided after the
 * checkpoint. They are part of the first state, so no payment can come before them.
 */

import { openTables } from "../block-execution.ts";
import { extensionRules } from "../extension-rules.ts";
import { isKeyChange } from "../governance/banks/institution-keys.ts";
import { applyCorrectedSettings } from "../governance/banks/policy-changes.ts";
import type { RuleBook } from "../rules-by-version.ts";
import type { SnapshotContent } from "../snapshot-codec.ts";
import type { Genesis, RestorePoint } from "../state/genesis.ts";
import { type Action, actionSchema } from "../state/governance/action.ts";
import { extensionRowOf } from "../state/governance/extension-actions.ts";
import { summarizeAction } from "../state/governance/proposal-summary.ts";

/**
 * None of these moves money or opens an account, because banks' books follow from blocks alone. Sites, seats and
 * parameters need no correction: the genesis document names them anew.
 */
const correctable: readonly Action["kind"][] = [
  "rotate-institution",
  "delegate-institution",
  "grant-access",
  "revoke-access",
  "set-controls",
  "suspend-institution",
  "resume-institution",
  "relimit",
  "set-share",
  "set-capacity",
  "configure-account",
  "route-parties",
  "set-lei",
  "set-second-reference",
  "set-duplicate-window",
  "require-second-keys",
  "set-governance",
];

/** The first two refer to the blocks that were lost, and books learn of an IBAN only from a block. */
const excludedFields = ["signedAt", "exemptToday", "iban"];

/** Returns the actions, or why one of them can be no correction of any state. */
export function parseCorrections(documents: RestorePoint["corrections"] = []): readonly Action[] | string {
  const actions: Action[] = [];
  for (const [i, document] of documents.entries()) {
    const action = actionSchema.safeParse(document).data;
    if (!action) return `correction ${i + 1} is not a governance action`;
    const isCorrectable = correctable.includes(action.kind) || extensionRowOf(action)?.isCorrectable;
    const excluded = isCorrectable ? excludedFields.find((field) => field in action) : action.kind;
    if (excluded) return `correction ${i + 1}: a restore cannot carry ${excluded}`;
    // No shard can have been heard yet.
    actions.push(action.kind === "set-governance" ? { ...action, withSilentShards: true } : action);
  }
  return actions;
}

/** No correctable action has a signature inside it. */
const noSignatures = { verifyEd25519: () => false, verifySignature: () => false, provesPossession: () => false };

/** Returns the state after all corrections, in their order, or why the rules refuse one. */
export function applyCorrections(content: SnapshotContent, genesis: Genesis, book: RuleBook): SnapshotContent | string {
  const actions = parseCorrections(genesis.restored?.corrections);
  if (typeof actions === "string") return actions;
  if (actions.length === 0) return content;
  let { state } = content;
  // There an operator signs the genesis. It may repeat what banks have ordered, but not make itself a governor.
  if (
    state.governance.keys.length === 0 &&
    !actions.every((each) => isKeyChange(each) || each.kind === "revoke-access")
  )
    return "without governance keys, only banks' keys and delegates can be corrected, and access revoked";
  const rules = book.get(state.governance.protocol.version);
  if (!rules || !actions.every(rules.knows)) return "the corrections need another protocol version";
  const { accounts, table } = openTables(content);
  const { height, time } = content;
  const context = { chainName: genesis.chainName, height, time, authority: "governance", isCorrection: true } as const;
  for (const [i, action] of actions.entries()) {
    const result = rules.govern(state, accounts, action, state.set, noSignatures, context);
    if (result.kind === "refused")
      return `correction ${i + 1} (${summarizeAction(action)}) is refused: ${result.reason}`;
    extensionRules.followHolds(table, state, result.state);
    ({ state } = result);
  }
  return {
    ...content,
    state: applyCorrectedSettings(state),
    accounts: content.accounts.map((_, index) => accounts.fields(index)),
  };
}
