/** Moves to the next epoch: replaces the core and the members, and notifies every component with per-seat state. */
import { startEpoch } from "../../protocol/consensus/state-machine-step.ts";
import type { Block, ExecutedState } from "../../protocol/consensus/types.ts";
import { carryOverLocalState, hasRecord, recoverCore } from "./catch-up/crash-recovery.ts";
import type { Execution } from "./execution/execution.ts";
import { withHeldBatches } from "./mempool/batches/store.ts";
import type { Mempool } from "./mempool/mempool.ts";
import type { Messaging } from "./messages/consensus-messaging.ts";
import type { DriverContext } from "./options.ts";
import type { Peers } from "./peers/connections.ts";
import type { QueryLayer } from "./queries/query-layer.ts";

export interface NextEpochOptions {
  readonly messaging: Pick<Messaging, "governance" | "inbound">;
  readonly mempool: Pick<Mempool, "batches" | "dissemination" | "batchFetcher" | "zoneCertifier">;
  readonly execution: Pick<Execution, "settlement">;
  readonly answers: Pick<QueryLayer, "status">;
  readonly peers: Peers;
}

export async function beginNextEpoch(
  context: DriverContext,
  { messaging, mempool, execution, answers, peers }: NextEpochOptions,
  closing: Block,
  executed: ExecutedState,
): Promise<void> {
  const { store, signingGuard, state, feed, observe } = context;
  const { governance } = messaging;
  const next = context.epochAfter(closing);
  const { self, others } = next.membership;
  const { config } = next.keys;
  const recovered = hasRecord(store.recovered, config.epoch)
    ? await recoverCore(store, next.keys, self, signingGuard, [executed], execution.settlement.height)
    : undefined;
  const before = state();
  // Clients see this epoch's last block as soon as it is final, so the next one's transactions may be here.
  const previous = { ...before, governance: governance.carriedOver(before.governance) };
  context.enter(next);
  answers.status.epochChanged(previous);
  const begun = recovered ? carryOverLocalState(previous, recovered) : startEpoch(config, self, executed, previous);
  context.replaceCore(withHeldBatches(begun, mempool.batches));
  peers.dial();
  const powers = config.members.map((seat) => seat.power);
  observe({ kind: "epoch", epoch: config.epoch, powers, others: others.map(({ member }) => member.id) });
  peers.reportUnreachable();
  mempool.batchFetcher.begin();
  feed({ kind: "start" });
  mempool.dissemination.epochChanged();
  mempool.zoneCertifier.epochChanged();
  governance.epochChanged();
  messaging.inbound.epochChanged();
}
