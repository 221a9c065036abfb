/** Result of bringing Kubernetes objects to their desired state. */
export type EnsureResult =
  | { readonly kind: "ensured" }
  /** The message is for an Event: a user has to change something. */
  | { readonly kind: "refused"; readonly message: string }
  /** The outcome of the write is unknown; the next reconcile starts from fresh objects. */
  | { readonly kind: "failed"; readonly retryAfterMs: number };

export const ensured: EnsureResult = { kind: "ensured" };

/** The result of independent writes: the first unknown outcome, or else every refusal. */
export function combineResults(results: readonly EnsureResult[]): EnsureResult {
  const messages = new Set(results.flatMap((each) => (each.kind === "refused" ? [each.message] : [])));
  const refused: EnsureResult = messages.size > 0 ? { kind: "refused", message: [...messages].join(" ") } : ensured;
  return results.find(({ kind }) => kind === "failed") ?? refused;
}
