/** Exports leader reputation. Each validator exports only its own score, so that series grow linearly with seats. */
import { maxScore, type Standing } from "../../../protocol/ledger/state/membership/leader-reputation.ts";
import type { ValidatorStatus } from "../../driver/service-interfaces.ts";
import type { Metrics } from "./metrics.ts";

export function publishReputation(
  metrics: Metrics,
  status: () => Pick<ValidatorStatus, "seat" | "standings"> | undefined,
): void {
  let demoted: readonly Standing[] = [];
  const publish = (value: number) => {
    for (const { id, reason } of demoted) metrics.set("consensus_leader_demoted", { peer: id, reason }, value);
  };
  metrics.beforeScrape(() => {
    const { seat = "", standings = [] } = status() ?? {};
    const score = standings.find(({ id }) => id === seat)?.score ?? maxScore;
    metrics.set("consensus_leader_score", {}, seat === "" ? Number.NaN : score);
    // A healthy swarm has a series too, so that no data means unknown.
    if (seat !== "") metrics.set("consensus_leader_demoted", { peer: seat, reason: "slow" }, 0);
    publish(0);
    demoted = standings.filter((each) => each.demoted);
    publish(1);
  });
}
