/** Reads and writes the Lease object of a leader election. */
import { leases } from "./kinds.ts";
import {
  isRecord,
  type KubeObject,
  numberAt,
  readObject,
  type StoredObject,
  textAt,
} from "./object-types-and-accessors.ts";
import { buildManifest } from "./typed-manifest-builder.ts";

export interface Lease {
  readonly object: StoredObject;
  /** Identity of the holder; "" when the lease is free. */
  readonly holder: string;
  /** Time that the holder asks others to wait; 0 when it gives none. */
  readonly durationMs: number;
  readonly transitions: number;
  /** Times by the holder's clock. They are compared only with each other, never with the local clock. */
  readonly acquireTime: string;
  readonly renewTime: string;
}

/** Caps a lease's duration, so that a faulty holder cannot lock out all candidates. */
const maxLeaseMs = 3_600_000;

/** Parses a lease; undefined when it is not a stored object. Missing fields read as those of a free lease. */
export function readLease(value: unknown): Lease | undefined {
  const object = readObject(leases, value);
  if (!object) return undefined;
  const spec = isRecord(object["spec"]) ? object["spec"] : {};
  return {
    object,
    holder: textAt(spec, "holderIdentity"),
    durationMs: Math.min(maxLeaseMs, Math.max(0, (numberAt(spec, "leaseDurationSeconds") ?? 0) * 1_000)),
    transitions: numberAt(spec, "leaseTransitions") ?? 0,
    acquireTime: textAt(spec, "acquireTime"),
    renewTime: textAt(spec, "renewTime"),
  };
}

/** The fields that a candidate writes; the holder "" releases the lease. */
export type LeaseClaim = Omit<Lease, "object">;

/**
 * Builds the Lease object to write. With `over`, it replaces exactly that state and keeps its labels and annotations;
 * without, it can only be created.
 */
export function leaseObject(namespace: string, name: string, claim: LeaseClaim, over?: Lease): KubeObject {
  return buildManifest("Lease", {
    metadata: over ? over.object.metadata : { name, namespace },
    spec: {
      holderIdentity: claim.holder,
      leaseDurationSeconds: Math.max(1, Math.round(claim.durationMs / 1_000)),
      leaseTransitions: claim.transitions,
      acquireTime: claim.acquireTime,
      renewTime: claim.renewTime,
    },
  });
}

/** Formats a time as the API's `MicroTime`: RFC 3339 with six decimals. */
export function microTime(wallMs: number): string {
  return new Date(wallMs).toISOString().replace("Z", "000Z");
}
