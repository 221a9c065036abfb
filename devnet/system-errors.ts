/** Distinguishes system errors, such as ENOSPC, EMFILE or EACCES, from bugs. */

/** Returns undefined for a bug, which the caller should rethrow. */
export function systemErrorMessage(error: unknown): string | undefined {
  return error instanceof Error && "code" in error && typeof error.code === "string" && /^E[A-Z0-9]+$/.test(error.code)
    ? error.message
    : undefined;
}
