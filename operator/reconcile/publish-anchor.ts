/**
 * Publishes the light client's trust anchor in the ConfigMap `<swarm>-anchor`. The next operator, checkpoint runs and
 * `swarm proof verify` start from it instead of genesis.
 */

import { trustAnchorFile } from "../../client/trusted-chain.ts";
import { fingerprintOf } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { configMaps } from "../kube/kinds.ts";
import { objectKey } from "../kube/object-types-and-accessors.ts";
import { anchorName } from "../objects/names.ts";
import { anchorObject, readAnchor } from "../objects/state-config-maps.ts";
import { joinRecord } from "../sites/records.ts";
import type { ReconcileContext } from "./context.ts";

/** Age at which an anchor is replaced although its keys are the same, ms. */
const republishMs = 3_600_000;

/** Returns the published text; "" if there is none. */
export function publishedAnchor({ run, object: { metadata } }: Pick<ReconcileContext, "run" | "object">): string {
  return readAnchor(run.objects.get(configMaps, objectKey(metadata.namespace, anchorName(metadata.name))));
}

/** Returns the text of the anchor to start from: the published one, unless an invitation has a newer one. */
export function startingAnchor(context: Pick<ReconcileContext, "run" | "object">): string {
  const published = publishedAnchor(context);
  const invited = joinRecord.read(context.object, context.run.objects)?.invitation?.anchor;
  return invited !== undefined && supersedes(invited, published) ? invited : published;
}

/** An anchor lasts for days, so a failed write is left to the next reconcile. */
export async function publishAnchor(context: ReconcileContext, isSite: boolean): Promise<void> {
  const { options, run, object } = context;
  const proven = options.validators.anchor(run.key);
  // An invitation needs the anchor and the sites of one epoch.
  if (supersedes(proven, publishedAnchor(context), isSite))
    await run.writer.apply(configMaps, anchorObject(object, proven), { force: true });
}

/** Returns whether the first anchor file is worth writing over the second. */
export function supersedes(proven: string, published: string, everyEpoch = false): boolean {
  const [next, last] = [proven, published].map((text) => trustAnchorFile(text)?.anchor);
  if (!next) return false;
  if (last?.config.chainId !== next.config.chainId) return true;
  if (next.height <= last.height) return false;
  if (everyEpoch && next.config.epoch > last.config.epoch) return true;
  return next.time >= last.time + republishMs || fingerprintOf(next.config) !== fingerprintOf(last.config);
}
