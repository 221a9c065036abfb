/** Stages the remembered ids of a certified state that are neither executed here nor staged by an earlier attempt. */
import { createIdChecker } from "../../../../protocol/ledger/proofs/remembered-ids-verification.ts";
import { eraBlocks, type History } from "../../../../protocol/ledger/trees/receipt-history-tree.ts";
import type { StagedIds } from "../../../storage/remembered-ids/staging.ts";
import type { Store } from "../../../storage/types.ts";
import { saveEra } from "../../execution/receipt-history-store.ts";
import type { DriverContext } from "../../options.ts";
import { none, wrongIds } from "../checkpoint-verification.ts";
import type { Transfer } from "../minimum-rate-transfer.ts";
import { type CertifiedLedger, neededIds } from "../remembered-id-receiver.ts";
import { type DownloadOptions, downloadIds } from "./download.ts";
import type { JoinProgress } from "./progress.ts";
import { type Refusal, requestPart } from "./requests.ts";
import { type BlockRange, eraAbove } from "./schedule.ts";

export interface IdTransferOptions extends DownloadOptions, Pick<DriverContext, "observe"> {
  readonly store: Pick<Store, "history">;
  readonly staged: StagedIds;
  /** History of the blocks executed here, whose ids the store has. It must not be longer than the state's. */
  readonly executed: History;
  /** Requests to the peer that gave the state. A refusal that is `byzantine` is always its fault. */
  readonly transfer: Transfer;
  readonly onProgress: (progress: JoinProgress) => void;
}

/** Interval between two lines of progress in the log, ms. */
const logIntervalMs = 10_000;

/**
 * Returns undefined once all ids are verified and staged, or else why they are not. The caller ends the transfer with
 * `staged.end`. Rejects with `StorageFaultError`.
 */
export async function transferIds(options: IdTransferOptions, ledger: CertifiedLedger): Promise<Refusal | undefined> {
  const { clock, store, staged, executed } = options;
  const { history } = ledger;
  const range = neededIds(ledger, executed.count);
  // Execution goes on meanwhile.
  const ownLeaves = executed.leavesOf(eraAbove(executed.count));
  const own = executed.count;
  let reached = await staged.begin(range);
  const began = { height: reached, at: clock.now().monotonic };
  let logAt = began.at;

  function report(): void {
    options.onProgress({ first: range.above, last: range.height, reached, began });
    if (clock.now().monotonic < logAt) return;
    logAt = clock.now().monotonic + logIntervalMs;
    options.observe({ kind: "checkpoint-ids", from: reached, to: range.height });
  }

  report();
  for await (const chunk of downloadIds(options, history, reached)) {
    const { above, upTo, ids, leaves } = chunk;
    if (ids && leaves) {
      const endsEra = upTo % eraBlocks === 0;
      if (endsEra) await saveEra(store, eraAbove(above), leaves);
      await staged.add(ids, endsEra || upTo === history.count ? upTo : 0);
    } else {
      const refusal = await transferEra(options, history, chunk, above === own ? ownLeaves : undefined);
      if (refusal) return refusal;
    }
    reached = upTo;
    report();
  }
  return reached === history.count ? undefined : none(`no member gives the remembered ids of block ${reached + 1}`);
}

/**
 * Stages the rest of a closed era whose leaves no peer keeps. Only its root can tell whether the ids are right, so they
 * all come from one peer, which is then to blame. `known`: the era's leaves up to `above`.
 */
async function transferEra(
  { store, staged, transfer }: IdTransferOptions,
  { hasEra }: History,
  { above, upTo }: BlockRange,
  known: Uint8Array | undefined,
): Promise<Refusal | undefined> {
  const checker = createIdChecker({ count: upTo, hasEra }, above, known);
  for (let isLast = false; !isLast;) {
    const part = await requestPart(transfer, checker.cursor, upTo);
    if (part.kind !== "part") return part;
    // The certified state does not include the number of an era's ids, so a peer could send far too many.
    if (await staged.isFull()) return none("its remembered ids leave too little space");
    ({ isLast } = part);
    const checked = isLast ? checker.finish(part.ids) : checker.add(part.ids);
    if (checked.kind === "wrong") return wrongIds(checked.reason);
    for (const { era, leaves } of checked.eras) await saveEra(store, era, leaves);
    await staged.add(checked.ids, isLast ? upTo : 0);
  }
  return undefined;
}
