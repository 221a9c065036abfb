/** The chains that trails prove, for commands that report payments. */
import type { FinalBlock } from "../../protocol/audit/chain.ts";
import type { ReadFrom } from "../../protocol/audit/reader.ts";
import type { Verdict } from "../../protocol/audit/verify.ts";
import type { TrustAnchor } from "../../protocol/ledger/proof.ts";
import { type ExitCode, exitCodes } from "../output/exit.ts";
import type { Output } from "../output/output.ts";
import { type AuditShowOptions, findTrails, readPatiently, readTrails, tellUnread } from "./audit.ts";
import { createChains } from "./chains.ts";
import { openTrailFolder } from "./trails.ts";

export interface ReadChains {
  /** The chains, at least one. */
  readonly anchors: readonly TrustAnchor[];
  /** Folders of the trails. */
  readonly folders: readonly string[];
  readonly verdicts: readonly Verdict[];
  /** No trail is damaged. */
  readonly isWhole: boolean;
}

interface ProvenOptions extends Pick<AuditShowOptions, "since" | "until"> {
  /** File with the trusted genesis document. */
  readonly genesis?: string;
}

/**
 * Calls `heed` with each record, and `settle` with each chain's blocks as they are proven. Returns an exit code, after
 * an error message, when the trails prove no chain.
 */
export async function readChains(
  places: readonly string[],
  options: ProvenOptions,
  output: Output,
  heed: (read: ReadFrom) => void,
  settle: (blocks: readonly FinalBlock[], anchor: TrustAnchor) => void,
): Promise<ReadChains | ExitCode> {
  const folders = findTrails(places, output);
  if (folders.length === 0) return exitCodes.notFound;
  const chains = createChains(options.genesis, folders, output, settle);
  if (!chains) return exitCodes.usage;
  if (chains.anchors.length === 0) {
    output.error("The chain's genesis document is missing. Name one that you trust with --genesis FILE.");
    return exitCodes.usage;
  }
  const verdicts = await readPatiently(readTrails(folders.map(openTrailFolder), undefined), (read) => {
    chains.heed(read);
    heed(read);
  });
  chains.end();
  return { anchors: chains.anchors, folders, verdicts, isWhole: tellUnread(verdicts, options, output) };
}
