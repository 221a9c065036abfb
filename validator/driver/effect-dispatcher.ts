/** Dispatches the core's effects to the components that perform them. */
import type { Effect } from "../../protocol/consensus/types.ts";
import type { CostMeter } from "./block-cost.ts";
import type { CatchUp } from "./catch-up/catch-up.ts";
import type { CoreLoop } from "./core-loop.ts";
import type { Execution } from "./execution/execution.ts";
import type { Commits } from "./final-block-handler.ts";
import type { Mempool } from "./mempool/mempool.ts";
import type { Messaging } from "./messages/consensus-messaging.ts";
import type { DriverContext } from "./options.ts";
import type { QueryLayer } from "./queries/query-layer.ts";

export interface EffectsOptions {
  readonly messaging: Pick<
    Messaging,
    "outbox" | "verify" | "evidenceReporter" | "equivocationDetector" | "staleStateCheck"
  >;
  readonly mempool: Pick<Mempool, "batchFetcher" | "zoneCertifier" | "drop">;
  readonly execution: Pick<Execution, "settlement">;
  readonly answers: Pick<QueryLayer, "status">;
  readonly catchUp: Pick<CatchUp, "blocks" | "fetchViews">;
  readonly timers: CoreLoop["timers"];
  readonly commits: Commits;
  readonly cost: Pick<CostMeter, "voted">;
}

export function createEffectDispatcher(
  { observe, onFatal, auditLogger }: DriverContext,
  { messaging, mempool, execution, answers, catchUp, timers, commits, cost }: EffectsOptions,
): (effect: Effect) => void {
  const { outbox } = messaging;
  const { status } = answers;
  return (effect) => {
    switch (effect.kind) {
      case "cast":
        if (effect.block) auditLogger.logUsed(effect.block);
        if (effect.block && effect.ballot.kind === "notarize") cost.voted(effect.block);
        return outbox.cast(effect);
      case "cast-region":
        return outbox.castRegion(effect.ballot);
      case "propose":
        return outbox.propose(effect);
      case "assemble":
      case "assemble-region":
      case "extend":
      case "verify-certificate":
      case "verify-activity":
      case "verify-vote":
        return messaging.verify(effect);
      case "keep-certificate":
        auditLogger.logUsed(effect.certificate);
        messaging.equivocationDetector.certified(effect.certificate);
        messaging.staleStateCheck.certified(effect.certificate);
        return commits.storeCertificate(effect.certificate);
      case "broadcast":
        return outbox.send(effect.message, effect.to);
      case "set-timer":
        return timers.set(effect.timer, effect.view, effect.milliseconds);
      case "clear-timer":
        return timers.clear(effect.timer);
      case "fetch-batches":
        return mempool.batchFetcher.fetch(effect.batches, effect.from);
      case "certify-batch":
        return mempool.zoneCertifier.certify(effect.batch);
      case "drop-batches":
        return mempool.drop(effect.digests);
      case "fetch-blocks":
        return catchUp.blocks.fetch(effect);
      case "fetch-views":
        return void catchUp.fetchViews(effect).catch(onFatal);
      case "commit":
        auditLogger.logUsed(effect.block);
        return commits.commit(effect.block, effect.finalization);
      case "settle":
        execution.settlement.settle(effect.height, effect.finalization);
        return status.changed();
      case "report-evidence":
        return messaging.evidenceReporter.reportFromCore(effect);
      case "quarantine":
        observe({ kind: "quarantined", height: effect.height, own: effect.own, certified: effect.certified });
        observe({ kind: "voting", allowed: false, reason: "quarantined: a quorum certified another state root" });
        return status.changed();
      case "observe":
        observe({ kind: "consensus", event: effect.event });
        if (effect.event.kind === "timed-out") status.timedOut();
        else if (effect.event.kind === "entered-view") status.changed();
        return;
      default:
        effect satisfies never;
    }
  };
}
