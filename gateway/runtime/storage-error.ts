/** The netting writer, or its volume, cannot answer now. Nothing was written, and a later try may succeed. */
export class StorageError extends Error {}

/** Resolves with undefined if the call fails with a `StorageError`. */
export const orUnknown = <Answer>(call: Promise<Answer>): Promise<Answer | undefined> =>
  call.catch((error) => (error instanceof StorageError ? undefined : Promise.reject(error)));
