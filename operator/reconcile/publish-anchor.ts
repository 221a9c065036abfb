/**
 * Publishes the light client's trust anchor in the ConfigMap `<swarm>-anchor`. The next operator, checkpoint runs and
 * `swarm proof verify` start from it instead of genesis.
 */

import { configMaps } from "../kube/kinds.ts";
import { anchorObject } from "../objects/state-config-maps.ts";
import { publishedAnchor, supersedes } from "../sites/anchor.ts";
import type { ReconcileContext } from "./context.ts";

/** An anchor lasts for days, so a failed write is left to the next reconcile. */
export async function publishAnchor(context: ReconcileContext, isSite: boolean): Promise<void> {
  const { options, run, object } = context;
  const proven = options.validators.anchor(run.id);
  // An invitation needs the anchor and the sites of one epoch.
  if (supersedes(proven, publishedAnchor(context), isSite))
    await run.writer.apply(configMaps, anchorObject(object, proven), { force: true });
}
