/** Keeps a proposal that was written by hand from skipping the checks of `swarm link renew`. */
import type { Action } from "../../protocol/ledger/state/governance/action.ts";
import { findLink } from "../../protocol/ledger/state/links/state.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import type { LinkEnds } from "../cluster/quorum-reader.ts";
import { exitCodes } from "../output/exit-codes.ts";

/**
 * Refuses a `set-link` that would replace the chain of a link. Whether that is safe depends on the hub and all its
 * shards, and a ledger sees only itself. `read` is called only for an action that names a chain.
 */
export async function checkWrittenLink(
  action: Action,
  read: () => Promise<LinkEnds | Failed>,
): Promise<Failed | undefined> {
  if (action.kind !== "set-link" || !action.peer) return undefined;
  const ends = await read();
  if (ends.kind === "failed") return ends;
  const trusted = findLink(ends.links, action.name)?.peer.chainId;
  if (trusted === undefined || trusted === action.peer.chainId) return undefined;
  const danger = `The link ${action.name} trusts another chain. Replacing that unchecked could credit money twice.`;
  return failed(exitCodes.refused, `${danger} Run: swarm link renew HUB --sign KEY`);
}
