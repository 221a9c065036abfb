/** Builds validators' ConfigMaps: one with each pod, and again if it is deleted or a live setting changes. */

import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps } from "../kube/kinds.ts";
import { idOf, type KubeObject, objectId, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { configAnnotation, identityOf, regionLabel, revisionAnnotation } from "../objects/names.ts";
import { configObject, liveSettingsDigest, withFormerRegion } from "../objects/validator-config.ts";
import type { IdentityLabels, Snapshot } from "../plan/observed-state-types.ts";
import { readDirectory } from "../sites/records.ts";
import type { ApplyContext } from "./context.ts";
import { type EnsureResult, ensured } from "./ensure-result.ts";
import { applyOwned } from "./owned-objects.ts";
import { trackWrite } from "./pending-write-expectations.ts";
import { resolveRevision } from "./revisions.ts";

export interface ConfigurationContext extends ApplyContext {
  readonly snapshot: Pick<Snapshot, "volumes"> & Partial<Pick<Snapshot, "memory">>;
  /** The genesis document, once it is written. */
  readonly genesis: Uint8Array | undefined;
}

interface Configuration {
  readonly kind: "configured";
  /** The spec that the identity's pod is made from. */
  readonly spec: ValidatorSwarmSpec;
  readonly object: KubeObject;
  /** Its `liveSettingsDigest`. */
  readonly digest: string;
}

/** The configuration of an identity's pod of this revision, or a refusal when the revision is not known any more. */
export function buildConfiguration(
  context: ConfigurationContext,
  identity: IdentityLabels,
  revision: string,
  region: string,
): Configuration | Extract<EnsureResult, { kind: "refused" }> {
  const { swarm, snapshot, genesis, platform, objects } = context;
  const resolved = resolveRevision(context, revision);
  if (resolved.kind === "refused") return resolved;
  const known = objects.get(configMaps, objectId(swarm.metadata.namespace, identity.name));
  const spec = withFormerRegion(resolved.spec, region, known);
  const input = {
    swarm,
    spec,
    identity,
    region,
    genesis,
    others: snapshot.volumes,
    ...liveSettingsOf(context, identity),
  };
  return { kind: "configured", spec, object: configObject(input, platform), digest: liveSettingsDigest(input) };
}

function liveSettingsOf({ swarm, spec, objects, snapshot }: ConfigurationContext, { seat }: IdentityLabels) {
  const trial = snapshot.memory?.canary;
  const isOnTrial = trial?.seats.includes(seat) && !trial.outcome;
  return {
    directory: readDirectory(swarm, objects),
    logLevel: isOnTrial ? spec.canary?.overrides.logLevel : undefined,
  };
}

/** A validator runs on without its configuration, but could not start again once its node restarts. */
export async function ensureConfiguration(context: ConfigurationContext, pod: StoredObject): Promise<EnsureResult> {
  const { swarm, objects, writer, writes } = context;
  const { labels, annotations } = pod.metadata;
  const identity = identityOf(pod);
  const region = labels?.[regionLabel];
  const known = objects.get(configMaps, idOf(pod));
  if (!identity || region === undefined) return ensured;
  const digest = liveSettingsDigest({ swarm, spec: context.spec, ...liveSettingsOf(context, identity) });
  if (known?.metadata.annotations?.[configAnnotation] === digest) return ensured;
  const config = buildConfiguration(context, identity, annotations?.[revisionAnnotation] ?? "", region);
  if (config.kind === "refused") return config;
  return trackWrite(
    writes,
    idOf(swarm),
    configMaps,
    await applyOwned(writer, { kind: configMaps, object: config.object }, known),
  );
}
