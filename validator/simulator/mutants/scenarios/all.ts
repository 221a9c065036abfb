/** The scenarios by name. */
import type { Scenario } from "../violation.ts";
import { announcementFlood } from "./announcement-flood.ts";
import { clockCorrection } from "./clock-correction.ts";
import { allKilled } from "./crash-after-accept.ts";
import { cutLink } from "./cut-link.ts";
import { distantRegion } from "./distant-region.ts";
import { divergentReceipts } from "./divergent-receipts.ts";
import { equivocatingLeader } from "./equivocating-leader.ts";
import { evenPartition } from "./even-partition.ts";
import { falseHolderClaim } from "./false-holder-claim.ts";
import { fullPool } from "./full-pool.ts";
import { governorsReplaced } from "./governors-replaced.ts";
import { highLatency } from "./high-latency.ts";
import { impersonator } from "./impersonator.ts";
import { inflatedHeight } from "./inflated-height.ts";
import { leaderRestarts } from "./leader-restarts.ts";
import { longPartition } from "./long-partition.ts";
import { powerCut } from "./power-cut.ts";
import { randomFeatures } from "./random-features.ts";
import { randomStrategies } from "./random-strategies.ts";
import { regionCensorship } from "./region-censorship.ts";
import { replayedTransaction } from "./replayed-transaction.ts";
import { returnByCheckpoint } from "./return-by-checkpoint.ts";
import { signingRecord } from "./signing-record.ts";
import { skippedView } from "./skipped-view.ts";
import { slowLinks } from "./slow-links.ts";
import { splitEquivocation } from "./split-equivocation.ts";
import { staleVolume } from "./stale-volume.ts";
import { stalledExecution } from "./stalled-execution.ts";
import { starvedHost } from "./starved-host.ts";
import { epochEndingOwner, operatorAmongOwners, stolenBankKey, stolenOperatorKey } from "./stolen-keys.ts";
import { wrongRoot } from "./wrong-root.ts";

export const scenarios: readonly Scenario[] = [
  allKilled,
  announcementFlood,
  inflatedHeight,
  clockCorrection,
  cutLink,
  distantRegion,
  equivocatingLeader,
  fullPool,
  governorsReplaced,
  evenPartition,
  falseHolderClaim,
  impersonator,
  leaderRestarts,
  longPartition,
  replayedTransaction,
  powerCut,
  regionCensorship,
  staleVolume,
  stolenBankKey,
  stolenOperatorKey,
  operatorAmongOwners,
  epochEndingOwner,
  ...randomFeatures,
  ...randomStrategies,
  returnByCheckpoint,
  signingRecord,
  skippedView,
  slowLinks,
  highLatency,
  stalledExecution,
  starvedHost,
  splitEquivocation,
  divergentReceipts,
  wrongRoot,
];
