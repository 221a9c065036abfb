/** Dispatches the core's effects to the rooms that perform them. */
import type { Effect } from "../../protocol/consensus/types.ts";
import type { CatchUp } from "./catch-up/catch-up.ts";
import type { Commits } from "./commits.ts";
import type { CoreLoop } from "./core-loop.ts";
import type { Execution } from "./execution/execution.ts";
import type { Intake } from "./mempool/intake.ts";
import type { Common } from "./options.ts";
import type { Answers } from "./queries/answers.ts";
import type { Signing } from "./signing/signing.ts";

export interface EffectsOptions
  extends Pick<Common, "observe" | "onFatal" | "noting">,
    Pick<Signing, "outbox" | "verify" | "accusing" | "comparing" | "witnesses">,
    Pick<Intake, "fetching">,
    Pick<Execution, "settlement">,
    Pick<Answers, "status">,
    Pick<CatchUp, "blocks" | "fetchViews">,
    Pick<CoreLoop, "timers"> {
  readonly commits: Commits;
}

export function createEffects(options: EffectsOptions): (effect: Effect) => void {
  const { observe, onFatal, timers, outbox, comparing, witnesses, fetching, blocks, commits, settlement, status } =
    options;
  return (effect) => {
    switch (effect.kind) {
      case "cast":
        return outbox.cast(effect);
      case "cast-region":
        return outbox.castRegion(effect.ballot);
      case "propose":
        return outbox.propose(effect);
      case "assemble":
      case "assemble-region":
      case "extend":
      case "verify-certificate":
      case "verify-vote":
        return options.verify(effect);
      case "keep-certificate":
        options.noting.certified(effect.certificate);
        comparing.certified(effect.certificate);
        witnesses.certified(effect.certificate);
        return commits.keepCertificate(effect.certificate);
      case "broadcast":
        return outbox.send(effect.message);
      case "set-timer":
        return timers.set(effect.timer, effect.view, effect.milliseconds);
      case "clear-timer":
        return timers.clear(effect.timer);
      case "fetch-batches":
        return fetching.fetch(effect.batches, effect.from);
      case "fetch-blocks":
        return blocks.fetch(effect);
      case "fetch-views":
        return void options.fetchViews(effect).catch(onFatal);
      case "commit":
        return commits.commit(effect.block, effect.finalization);
      case "settle":
        settlement.settle(effect.height, effect.finalization);
        return status.changed();
      case "report-evidence":
        return options.accusing.accuse(effect);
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
