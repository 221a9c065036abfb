/** Exports how much of their shares the banks use. */
import { resources } from "../../../protocol/ledger/state/share-limits.ts";
import type { ValidatorServices } from "../../driver/service-interfaces.ts";
import type { Metrics } from "./metrics.ts";

/** Most banks are far from their share, and would only add series to every validator. */
const shownFrom = 0.5;

export function observeShares(metrics: Metrics, readShares: ValidatorServices["shares"]): void {
  metrics.beforeScrape(() => {
    metrics.clear("ledger_share_used_ratio");
    const banks = readShares();
    for (const resource of resources) {
      const shown = banks
        .map(({ bic, used, share }) => ({ bic, ratio: used[resource] / Math.max(1, share[resource]) }))
        .sort((a, b) => b.ratio - a.ratio)
        .filter(({ ratio }, rank) => rank === 0 || ratio >= shownFrom);
      for (const { bic, ratio } of shown) metrics.set("ledger_share_used_ratio", { bic, resource }, ratio);
    }
  });
}
