/**
 * Chooses the trust anchor from which a swarm's programs start: the one that this site has published, or a newer one
 * that came with its invitation.
 */
import { trustAnchorFile } from "../../client/trusted-chain.ts";
import { fingerprintOf } from "../../protocol/ledger/proofs/trust-anchor.ts";
import type { Run } from "../kube/controller-runtime.ts";
import { configMaps } from "../kube/kinds.ts";
import { objectId, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { anchorName } from "../objects/names.ts";
import { readAnchor } from "../objects/state-config-maps.ts";
import { joinRecord } from "./records.ts";

/** Age at which an anchor is replaced although its keys are the same, ms. */
const republishMs = 3_600_000;

/** A swarm's object, and the caches that hold its ConfigMaps. */
interface CachedSwarm {
  readonly run: Pick<Run, "objects">;
  readonly object: StoredObject;
}

/** Returns the published text; "" if there is none. */
export function publishedAnchor({ run, object: { metadata } }: CachedSwarm): string {
  return readAnchor(run.objects.get(configMaps, objectId(metadata.namespace, anchorName(metadata.name))));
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

/** Returns the text of the anchor to start from: the published one, unless an invitation has a newer one. */
export function startingAnchor(context: CachedSwarm): string {
  const published = publishedAnchor(context);
  const invited = joinRecord.read(context.object, context.run.objects)?.invitation?.anchor;
  return invited !== undefined && supersedes(invited, published) ? invited : published;
}
