/**
 * Fetches what this member missed.
 *
 * In: the core's requests, and claims of members to have more. Out: certified blocks for the core, or a peer's
 * checkpoint in place of ledger and core, and then the blocks from before that checkpoint. No single member is
 * believed: only hashes, certificates, or more members than may all lie.
 */
import type { SettlementLedger } from "../../../protocol/ledger/execute.ts";
import type { Commits } from "../commits.ts";
import type { Execution } from "../execution/execution.ts";
import { baseHeight } from "../execution/ledger-port.ts";
import type { Intake } from "../mempool/intake.ts";
import type { Common } from "../options.ts";
import type { Peers } from "../peers.ts";
import type { Signing } from "../signing/signing.ts";
import { createBackfill } from "./backfill.ts";
import { createBlocks } from "./blocks.ts";
import { createRestoring } from "./restoring.ts";
import { createSuccessors } from "./successors.ts";
import { createViews } from "./views.ts";

export interface CatchUpOptions
  extends Common,
    Pick<Signing, "guard" | "voting" | "shadow" | "outbox">,
    Pick<Intake, "batches" | "index" | "submissions" | "ordered">,
    Pick<Execution, "executor" | "settlement" | "checkpoints">,
    Pick<Commits, "commit"> {
  readonly peers: () => Peers;
}

export type CatchUp = ReturnType<typeof createCatchUp>;

export function createCatchUp(options: CatchUpOptions) {
  const { chain, view, ledger, voting, shadow, executor, peers } = options;
  const restore = createRestoring({
    ...options,
    replaceLedger(restored: SettlementLedger, time: number) {
      shadow.jumped();
      options.jump(restored, time);
      voting.lookAtRules(restored);
    },
  });
  const successors = createSuccessors({
    ...options,
    isConnected: (peer) => peers().isConnected(peer),
    onFound: () => peers().dial(),
  });
  const blocks = createBlocks({
    ...options,
    membership: successors.membership,
    peerAt: (seat) => options.membership().others.find((other) => other.seat === seat)?.peer,
    backlog: () => executor.backlog,
    executed: () => ledger().executed.height,
    // A validator that diverged, or that lacks the chain's rules, must not take over a state that others computed.
    checkpoint: async (peer, above) => !voting.ended && (await restore(peer, above)),
  });
  let backfill: { stop(): Promise<void> } | undefined;
  return {
    blocks,
    successors,
    fetchViews: createViews(options),
    /** Starts to fetch blocks older than those on the volume. */
    fillBack() {
      const penalize = options.penalizePeer;
      backfill = createBackfill({
        ...options,
        chain: () => view,
        peers: peers().all,
        penalize,
        baseHeight: baseHeight(chain),
      });
    },
    async stop() {
      blocks.stop();
      successors.stop();
      await backfill?.stop();
    },
  };
}
