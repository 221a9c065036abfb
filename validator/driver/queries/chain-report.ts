/** The chain report for operators: the newest final header, the handovers to its set, outcomes of governance. */

import { bytesEqual } from "../../../protocol/codec/binary-reader-writer.ts";
import type { Block, Height } from "../../../protocol/consensus/types.ts";
import { executedReason, supersededReason } from "../../../protocol/ledger/governance-admission.ts";
import { buildGovernanceReceipt } from "../../../protocol/ledger/proofs/chain-report-verification.ts";
import { isExtensionAction } from "../../../protocol/ledger/state/governance/extension-actions.ts";
import { isPolicyAction } from "../../../protocol/ledger/state/governance/policy-actions.ts";
import {
  isProposal,
  parseTransaction,
  transactionHash,
} from "../../../protocol/ledger/state/governance/transaction.ts";
import type { Store } from "../../storage/types.ts";
import type { GovernanceOutcomes } from "../execution/governance-outcomes.ts";
import type { Rehearsal } from "../execution/protocol-upgrade-rehearsal.ts";
import { readEraLeaves } from "../execution/receipt-history-store.ts";
import type { DriverContext } from "../options.ts";
import type { ChainReport, GovernanceOutcome, GovernanceResult } from "../service-interfaces.ts";
import type { DivergenceDetector } from "../voting/divergence-detector.ts";
import type { Proofs } from "./settlement-proofs.ts";

/** Maximum number of transactions in one report. */
const maxTransactions = 16;

/** Reports whether a transaction whose turn has passed has a receipt to wait for. */
export function withKnownOutcome(
  answer: GovernanceResult,
  transaction: Uint8Array,
  outcomes: GovernanceOutcomes,
): GovernanceResult {
  const isPast = answer.kind === "refused" && answer.reason === supersededReason;
  const receipt = isPast ? outcomes.find(transactionHash(transaction))?.receipt : undefined;
  if (!receipt) return answer;
  // Those who submit orders wait for no receipt, so they get its reason here.
  const parsed = parseTransaction(transaction);
  const action = parsed.kind === "ok" && !isProposal(parsed.value) && parsed.value.action;
  const needsReason = action && (isExtensionAction(action) || isPolicyAction(action));
  return { kind: "refused", reason: (needsReason && receipt.reason) || executedReason };
}

export interface ChainReportOptions extends Pick<DriverContext, "membership" | "ledger"> {
  readonly store: Pick<Store, "finalBlock" | "history">;
  readonly proofs: Proofs;
  readonly shadow: Pick<DivergenceDetector, "state" | "evidence">;
  readonly governanceOutcomes: GovernanceOutcomes;
  readonly rehearsal: Pick<Rehearsal, "ended">;
}

export function createChainReports(options: ChainReportOptions) {
  const { membership, store, proofs, shadow, governanceOutcomes, rehearsal, ledger } = options;
  /** Returns the outcome with its path to the root at `rootHeight`; undefined if that root or the block lacks it. */
  async function proveOutcome(hash: Uint8Array, rootHeight: Height): Promise<GovernanceOutcome | undefined> {
    const known = governanceOutcomes.find(hash);
    if (!known || known.height > rootHeight) return undefined;
    const { height, receipt } = known;
    const final = await store.finalBlock(height);
    const leaves = await readEraLeaves(store, height);
    const executed = final && (await proofs.executedBlock(final.block));
    const state = ledger().stateProof(height, rootHeight, leaves);
    const index = final ? indexOf(final.block, hash) : -1;
    if (!executed || !state || index < 0) return undefined;
    const { history, historyPath } = state;
    const source = { ...executed, height, time: final.block.header.time, history, historyPath };
    return { ...receipt, receipt: buildGovernanceReceipt(source, index) };
  }

  return async (from: number, transactions: readonly Uint8Array[]): Promise<ChainReport> => {
    // A learner, or a validator with a mismatch, shows the header that its own execution was compared with. The newest
    // header may name a root that was not computed here yet, or never will be.
    const usesComparedHeader = membership().self === undefined || shadow.state.mismatch !== undefined;
    const final = (usesComparedHeader ? shadow.evidence : undefined) ?? proofs.newest();
    const own = { shadow: shadow.state, rehearsed: rehearsal.ended };
    if (!final) return { final, handovers: [], components: undefined, outcomes: [], ...own };
    const { rootHeight } = final.header;
    const outcomes: GovernanceOutcome[] = [];
    for (const hash of transactions.slice(0, maxTransactions)) {
      const found = await proveOutcome(hash, rootHeight);
      if (found) outcomes.push(found);
    }
    const components = ledger().components(rootHeight);
    return { final, handovers: proofs.handoverPath(from), components, outcomes, ...own };
  };
}

function indexOf({ body }: Block, hash: Uint8Array): number {
  return body.governance.findIndex(({ bytes }) => bytesEqual(transactionHash(bytes), hash));
}
