/** Moves to the next epoch: replaces the core and the members, and notifies every component with per-seat state. */
import { startEpoch } from "../../protocol/consensus/state-machine-step.ts";
import type { Block, ExecutedState } from "../../protocol/consensus/types.ts";
import { carryOverLocalState, hasRecord, recoverCore } from "./catch-up/crash-recovery.ts";
import type { Execution } from "./execution/execution.ts";
import { withHeldBatches } from "./mempool/batches/store.ts";
import type { Mempool } from "./mempool/mempool.ts";
import type { DriverContext } from "./options.ts";
import type { Peers } from "./peers/connections.ts";
import type { QueryLayer } from "./queries/query-layer.ts";
import type { Signing } from "./signing/consensus-messaging.ts";

export interface NextEpochOptions
  extends DriverContext,
    Pick<Signing, "governance" | "inbound">,
    Pick<Mempool, "batches" | "dissemination" | "batchFetcher" | "zoneCertifier">,
    Pick<Execution, "settlement">,
    Pick<QueryLayer, "status"> {
  readonly peers: Peers;
}

export async function beginNextEpoch(
  options: NextEpochOptions,
  closing: Block,
  executed: ExecutedState,
): Promise<void> {
  const { store, signingGuard, state, feed, observe, governance, peers } = options;
  const next = options.epochAfter(closing);
  const { self, others } = next.membership;
  const { config } = next.keys;
  const recovered = hasRecord(store.recovered, config.epoch)
    ? await recoverCore(store, next.keys, self, signingGuard, [executed], options.settlement.height)
    : undefined;
  const before = state();
  // Clients see this epoch's last block as soon as it is final, so the next one's transactions may be here.
  const previous = { ...before, governance: governance.carriedOver(before.governance) };
  options.enter(next);
  options.status.epochChanged(previous);
  const begun = recovered ? carryOverLocalState(previous, recovered) : startEpoch(config, self, executed, previous);
  options.replaceCore(withHeldBatches(begun, options.batches));
  peers.dial();
  const powers = config.members.map((seat) => seat.power);
  observe({ kind: "epoch", epoch: config.epoch, powers, others: others.map(({ member }) => member.id) });
  peers.reportUnreachable();
  options.batchFetcher.begin();
  feed({ kind: "start" });
  options.dissemination.epochChanged();
  options.zoneCertifier.epochChanged();
  governance.epochChanged();
  options.inbound.epochChanged();
}
