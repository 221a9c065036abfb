/**
 * The two checks of a release that need no live payments: the replay of recent history, on a validator that has never
 * had a vote in this process, and the reference run, on every validator while the chain has learners. Their results are
 * only reported. The operator decides what follows from them (docs/operations/blue-green.md).
 */
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import type { ReferenceResult } from "../../../protocol/ledger/reference-run.ts";
import { replayedPayments } from "../../storage/replay-start-store.ts";
import { referenceSteps } from "../chain/open-ledger.ts";
import type { DriverContext } from "../options.ts";
import type { HistoryReplay, ReleaseChecks } from "../service-interfaces.ts";
import type { DivergenceDetector } from "../voting/divergence-detector.ts";
import { type JoinedState, nothingReplayed, replayHistory } from "./history-replay.ts";

export interface ReleaseChecksOptions {
  readonly shadow: Pick<DivergenceDetector, "state">;
  /** Returns whether this validator has executed nearly all blocks that the members say they have. */
  readonly isCaughtUp: () => boolean;
  readonly hasStopped: () => boolean;
  /** Called when a check has ended. */
  readonly onChange: () => void;
}

const stateOf = (ledger: SettlementLedger): JoinedState => ({
  height: ledger.executed.height,
  root: ledger.executed.root,
  payments: ledger.state.settledPayments,
});

/** Must be created before the ledger executes its first block in this process. */
export function createReleaseChecker(context: DriverContext, options: ReleaseChecksOptions) {
  const { chain, ledger, membership, observe, runCooperatively } = context;
  const { shadow, isCaughtUp, hasStopped, onChange } = options;
  let joined = stateOf(ledger());
  let replay = nothingReplayed;
  let hasBegun = false;
  let reference: ReferenceResult | undefined;
  let referenceVersion = 0;

  async function runReplay(): Promise<void> {
    // Live blocks have made the replay needless on a busy chain, and a voter has no time to spare.
    const isCancelled = () =>
      hasStopped() || membership().self !== undefined || shadow.state.payments >= replayedPayments;
    const onProgress = (now: HistoryReplay) => {
      replay = now;
    };
    const ending = await replayHistory({ ...context, joined, isCancelled, onProgress }).catch((error) => ({
      problem: `it failed: ${error instanceof Error ? error.message : error}`,
    }));
    replay = { ...replay, ...ending, ...(isCancelled() && { problem: "" }), isDone: true };
    if (hasStopped()) return;
    observe({ kind: "history-replayed", ...replay });
    onChange();
  }

  async function runReference(version: number): Promise<void> {
    reference = await runCooperatively({ sender: "reference run" }, referenceSteps(chain, version));
    if (!hasStopped()) onChange();
  }

  return {
    current: (): ReleaseChecks => ({ replay, reference }),
    /** Called when execution continues from a state that was not computed here. */
    jumped(): void {
      joined = stateOf(ledger());
    },
    /** Begins what is due. Called after each block. */
    executed(): void {
      const { set, governance } = ledger().state;
      const { version } = governance.protocol;
      if (context.runsReference && set.learners.length > 0 && referenceVersion !== version) {
        referenceVersion = version;
        runReference(version).catch(context.onFatal);
      }
      if (hasBegun || !isCaughtUp()) return;
      hasBegun = true;
      if (membership().self === undefined) void runReplay();
      else replay = { ...replay, isDone: true };
    },
  };
}
