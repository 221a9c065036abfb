/**
 * Combines the reasons, apart from the core's rules, for which this validator must not sign: a pending stale-state
 * check, a failed volume, a diverged state, or ledger rules that this release lacks. The core sees them as one flag.
 */
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import { createDiskGuard, type DiskGuard } from "../disk-fault-guard.ts";
import type { DriverContext } from "../options.ts";
import { createDivergenceDetector, type DivergenceDetector } from "./divergence-detector.ts";

export interface VotingEligibility {
  readonly guard: DiskGuard;
  readonly allowed: boolean;
  /** The volume's or the rules' fault, as a sentence; "" if there is none. */
  readonly fault: string;
  /** True once own execution computed another root than a final header names. This is permanent. */
  readonly diverged: boolean;
  /** True once nothing more is executed, for any reason. */
  readonly ended: boolean;
  readonly shadow: DivergenceDetector;
  /** Allows signing, once a quorum knows of no signature that the volume lacks (`stale-signing-record-check.ts`). */
  confirmFreshState(): void;
  /** Ends voting for good. */
  disablePermanently(reason: string): void;
  /** Must be called with every new state. Reports rules that this release lacks, and ends voting at their height. */
  checkProtocolSupport(ledger: Pick<SettlementLedger, "unknownRules" | "executed">): void;
}

export interface VotingOptions extends Pick<DriverContext, "clock" | "store" | "observe"> {
  /** Called before voting ends for good. Nothing more may be executed. */
  readonly onEnd: () => void;
  /** Called when voting is allowed again or no longer allowed. */
  readonly onVoting: (allowed: boolean) => void;
}

export function createVotingEligibility({ clock, store, observe, onEnd, onVoting }: VotingOptions): VotingEligibility {
  let isStateFresh = false;
  let voting = false;
  const shadow = createDivergenceDetector(({ height, expected, computed }) => {
    onEnd();
    observe({ kind: "quarantined", height, own: computed, certified: expected });
    updateEligibility("quarantined: a final block names another state root");
  });
  /** Height of the rules that were reported last. */
  let reportedHeight = -1;
  /** Why nothing is executed or signed any more; "" while it is. */
  let ended = "";
  const allowed = () => isStateFresh && guard.healthy && ended === "" && !shadow.state.mismatch;
  function updateEligibility(reason: string): void {
    const now = allowed();
    if (now === voting) return;
    voting = now;
    observe({ kind: "voting", allowed: now, reason: now ? "" : reason });
    onVoting(now);
  }
  function disablePermanently(reason: string): void {
    ended = reason;
    onEnd();
    updateEligibility(reason);
  }
  const guard = createDiskGuard({
    store,
    clock,
    observe,
    onChange: (_, fault) => updateEligibility(`the volume failed: ${fault}`),
  });
  const fault = () => (guard.fault !== "" ? `the volume failed: ${guard.fault}` : ended);
  return {
    guard,
    get allowed() {
      return allowed();
    },
    get fault() {
      return fault();
    },
    get diverged() {
      return shadow.state.mismatch !== undefined;
    },
    get ended() {
      return ended !== "" || shadow.state.mismatch !== undefined;
    },
    shadow,
    confirmFreshState() {
      isStateFresh = true;
      // Voting that is allowed from the start is not reported as a change.
      voting = true;
      if (allowed()) onVoting(true);
      else updateEligibility(fault());
    },
    disablePermanently,
    checkProtocolSupport({ unknownRules, executed }) {
      const height = unknownRules?.height ?? -1;
      if (height !== reportedHeight)
        observe({ kind: "unsupported-protocol", version: unknownRules?.version ?? 0, height: Math.max(0, height) });
      reportedHeight = height;
      if (!unknownRules || executed.height + 1 < height || ended !== "") return;
      disablePermanently(
        `block ${executed.height + 1} needs protocol version ${unknownRules.version}, which this release does not know: start a later one`,
      );
    },
  };
}
