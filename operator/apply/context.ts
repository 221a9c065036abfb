import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { ObjectCache } from "../kube/informers.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import type { Writer } from "../kube/writer.ts";
import type { Platform } from "../objects/platform-interface.ts";
import type { Expectations } from "./pending-write-expectations.ts";

/** Shared by the steps of a reconcile that write a swarm's objects. */
export interface ApplyContext {
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  readonly platform: Platform;
  readonly objects: ObjectCache;
  readonly writer: Writer;
  readonly writes: Expectations;
}
