/** Dependencies that the pod reconciler shares with its launcher and its process supervisor. */
import type { Clock } from "../../../operator/kube/clock.ts";
import type { ObjectId, StoredObject } from "../../../operator/kube/object-types-and-accessors.ts";
import type { ProcessRuntime } from "../../process-runtime.ts";
import type { Backoff } from "../../restart-backoff.ts";
import type { KubeletWriter } from "../api-writer.ts";
import type { KubeletLayout } from "../directory-layout.ts";
import type { ImageStore } from "../images.ts";
import type { ClaimResult } from "./mounts.ts";
import type { PodPlan } from "./spec.ts";

/** Current objects from the API. */
export interface CurrentObjects {
  readonly pod: (id: ObjectId) => StoredObject | undefined;
  readonly configMap: (namespace: string, name: string) => StoredObject | undefined;
  readonly secret: (namespace: string, name: string) => StoredObject | undefined;
  readonly claim: (namespace: string, name: string) => ClaimResult;
  /** Finds a node for the pod unless it has one. */
  readonly schedulePod: (pod: StoredObject, plan: PodPlan) => Promise<Placement>;
}

export type Placement =
  | { readonly kind: "placed" }
  /** A node was just chosen; the API will report it soon. */
  | { readonly kind: "asked" }
  | { readonly kind: "unschedulable"; readonly message: string }
  /** The API did not accept the choice: try again. */
  | { readonly kind: "unavailable"; readonly message: string };

/** What a test may do to single pods, which no object of the API can express. */
export interface PodOverrides {
  /** While true, the pod of this name gets no new process. */
  readonly isHeld: (pod: string) => boolean;
  /** Returns the ConfigMap as this pod sees it. */
  readonly configMap: (pod: StoredObject, map: StoredObject) => StoredObject;
  /** Returns options of Node that only this pod gets. Its own take precedence. */
  readonly nodeOptions: (pod: StoredObject) => readonly string[];
}

export interface PodsOptions {
  readonly current: CurrentObjects;
  readonly runtime: ProcessRuntime;
  readonly images: ImageStore;
  readonly layout: KubeletLayout;
  readonly writes: KubeletWriter;
  readonly clock: Clock;
  /** Called when the pod must be reconciled. */
  readonly onDue: (id: ObjectId) => void;
  /** Called when no pod has this claim any more. */
  readonly onReleased: (claim: ObjectId) => void;
  readonly backoff?: Backoff | undefined;
  readonly overrides?: PodOverrides | undefined;
}
