/** Periodic checks of many pods on one timer, because waking an idle process costs more than such a check. */

const groups = new Map<number, { readonly timer: NodeJS.Timeout; readonly checks: Set<() => void> }>();

/** Calls `check` every `intervalMs`, at first sooner, until the returned function is called. Keeps no process alive. */
export function checkEvery(intervalMs: number, check: () => void): () => void {
  const group = groups.get(intervalMs) ?? startGroup(intervalMs);
  group.checks.add(check);
  return () => {
    if (!group.checks.delete(check) || group.checks.size > 0) return;
    clearInterval(group.timer);
    groups.delete(intervalMs);
  };
}

function startGroup(intervalMs: number) {
  const checks = new Set<() => void>();
  const timer = setInterval(() => {
    for (const check of checks) check();
  }, intervalMs).unref();
  groups.set(intervalMs, { timer, checks });
  return { timer, checks };
}
