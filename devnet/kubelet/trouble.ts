/** Exceptions that are not bugs but errors of the machine, such as ENOSPC, EMFILE or EACCES. */

/** Returns a sentence for people; undefined for a bug, which the caller should throw again. */
export function troubleOf(error: unknown): string | undefined {
  return error instanceof Error && "code" in error && typeof error.code === "string" && /^E[A-Z0-9]+$/.test(error.code)
    ? error.message
    : undefined;
}
