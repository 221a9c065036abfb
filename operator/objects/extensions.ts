/**
 * The table of extensions: optional programs that run beside a swarm and call its validators as readers. A row gives
 * its program objects, a certificate, a place in the network policy and the site's profile, and metrics.
 */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { Metrics } from "../kube/metrics.ts";
import type { Kind, KubeObject, StoredObject } from "../kube/object-types-and-accessors.ts";
import { nettingExtension } from "../netting/extension.ts";
import type { Component } from "./names.ts";
import type { Platform } from "./platform-interface.ts";
import type { ClientInput } from "./validator-list.ts";

export interface Extension {
  /** Labels its objects. */
  readonly component: Component;
  isUsed(spec: ValidatorSwarmSpec): boolean;
  /** Returns its objects in the order of writing; none if it is unused. */
  objects(input: ClientInput, platform: Platform): readonly { readonly kind: Kind; readonly object: KubeObject }[];
  /** Names the Event for an object that cannot be applied. */
  readonly refusal: { readonly reason: string; readonly action: string };
  readonly metricNames: readonly Parameters<Metrics["clear"]>[0][];
  /** Sets those metrics for an active swarm, whose spec may be invalid. */
  setMetrics(metrics: Metrics, swarm: StoredObject): void;
}

export const extensions: readonly Extension[] = [nettingExtension];

export const usesExtensions = (spec: ValidatorSwarmSpec): boolean => extensions.some(({ isUsed }) => isUsed(spec));
