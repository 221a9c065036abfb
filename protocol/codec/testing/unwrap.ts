import type { Decoded } from "../decode-result.ts";

/** Returns the decoded value. Throws with the reason if the bytes were refused. */
export function unwrap<T>(result: Decoded<T>): T {
  if (result.kind === "refused") throw new Error(result.error.reason);
  return result.value;
}
