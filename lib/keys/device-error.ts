/** Failure of a device, or of a key in it. */

export interface Failure {
  readonly kind: "failed";
  /** `pin`: the device refuses the PIN; `key`: it refuses the key, or has none; `session`: the session is unusable. */
  readonly fault: "pin" | "key" | "session";
  /** An error message without secrets. */
  readonly reason: string;
}

/** The same failure, thrown in the process that uses the device. */
export class DeviceError extends Error {
  readonly fault: Failure["fault"];
  constructor(fault: Failure["fault"], reason: string) {
    super(reason);
    this.fault = fault;
  }
}
