/** The chains that trails prove, for commands that report payments. */
import type { FinalBlock } from "../../protocol/audit/trail/final-blocks.ts";
import type { RecordWithOrigin } from "../../protocol/audit/trail/record-reader.ts";
import type { TrailVerdict } from "../../protocol/audit/trail/verification.ts";
import type { TrustAnchor } from "../../protocol/ledger/proofs/settlement-proof.ts";
import type { TrustOptions } from "../cluster/trusted-chain.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { createAuditChains } from "./chains-from-trails.ts";
import { openTrailFolder } from "./trail-folders.ts";
import { type AuditShowOptions, findTrails, readTrails, readWithBackpressure, reportUnread } from "./trails.ts";

export interface ProvenChains {
  /** The chains, at least one. */
  readonly anchors: readonly TrustAnchor[];
  /** Folders of the trails. */
  readonly folders: readonly string[];
  readonly verdicts: readonly TrailVerdict[];
  /** No trail is damaged, and the anchor confirms every block if one is named. */
  readonly isIntact: boolean;
}

type ProvenOptions = Pick<AuditShowOptions, "since" | "until"> & TrustOptions;

/**
 * Calls `onRecord` with each record, and `onFinal` with each chain's blocks as they are proven. Prints an error and
 * returns an exit code if the trails prove no chain.
 */
export async function readChains(
  locations: readonly string[],
  options: ProvenOptions,
  output: Output,
  onRecord: (read: RecordWithOrigin) => void,
  onFinal: (blocks: readonly FinalBlock[], anchor: TrustAnchor) => void,
): Promise<ProvenChains | ExitCode> {
  const folders = findTrails(locations, output);
  if (folders.length === 0) return exitCodes.notFound;
  const chains = createAuditChains(options, folders, output, onFinal);
  if (!chains) return exitCodes.usage;
  if (chains.anchors.length === 0) {
    output.error("The chain's genesis document is missing. Name one that you trust with --genesis FILE.");
    return exitCodes.usage;
  }
  const verdicts = await readWithBackpressure(await readTrails(folders.map(openTrailFolder), undefined), (read) => {
    chains.ingest(read);
    onRecord(read);
  });
  const isConfirmed = chains.end().length === 0 || options.anchor === undefined;
  return {
    anchors: chains.anchors,
    folders,
    verdicts,
    isIntact: reportUnread(verdicts, options, output) && isConfirmed,
  };
}
