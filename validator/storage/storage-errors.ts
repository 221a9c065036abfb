/** Faults of the volume, as the storage reports them to its callers. */
import { DiskError } from "./disk-interface.ts";

export interface StorageFault {
  /**
   * `outdated`: the keys signed something that the log lacks, because the volume was restored from an old copy.
   * `locked`: the volume is sound, but its keys are wrapped under a key that the caller lacks.
   */
  readonly kind: "corrupt" | "missing" | "older-than-boot-marker" | "outdated" | "locked" | "no-space" | "input-output";
  readonly path: string;
  /** Byte offset of the damage, if there is one. */
  readonly offset: number | undefined;
  readonly message: string;
}

/** Thrown for every fault of the volume: by `persist`, by reads, and by lookups of remembered ids. */
export class StorageFaultError extends Error {
  readonly fault: StorageFault;
  constructor(fault: StorageFault, options?: ErrorOptions) {
    super(`${fault.path}: ${fault.message}`, options);
    this.name = "StorageFaultError";
    this.fault = fault;
  }
}

/** Returns the storage fault for a disk error. Throws any other error again, because it is a bug. */
export function asStorageFault(error: unknown, path: string): StorageFaultError {
  if (error instanceof StorageFaultError) return error;
  if (!(error instanceof DiskError)) throw error;
  const kind = error.kind === "no-space" ? "no-space" : error.kind === "not-found" ? "missing" : "input-output";
  return new StorageFaultError(
    { kind, path: error.path || path, offset: undefined, message: error.message },
    { cause: error },
  );
}

/** Returns the fault if the error says that stored bytes have changed. */
export const corruptionOf = (error: unknown): StorageFault | undefined =>
  error instanceof StorageFaultError && error.fault.kind === "corrupt" ? error.fault : undefined;

/** Returns a rejection handler that throws disk errors as storage faults. */
export const rethrowAsFault = (path: string) => (error: unknown) => Promise.reject(asStorageFault(error, path));
