/**
 * The steady state of a swarm: every seat votes, every region is required, the archive works, and blocks become final
 * and settled under load.
 */
import type { LiveSwarm } from "../live/observer.ts";

/** How long the swarm must stay healthy, because a fault's effect may appear just after its end. */
const stabilizationMs = 3_000;

/** Why the swarm is unhealthy; "" when it is healthy. */
export function unhealthyReason({ swarm, state }: Pick<LiveSwarm, "swarm" | "state">): string {
  const seats = state.seats();
  const { replicas } = swarm.spec;
  if (seats.length < replicas) return `${seats.length} of ${replicas} seats are there`;
  for (const { seat, reachable, status, problem } of seats) {
    if (!reachable || !status) return `${seat.name} does not answer: ${problem}`;
    if (status.notReady !== "") return `${seat.name}: ${status.notReady}`;
    // It still votes, until a successor has its seat.
    if (status.storageCorrupt) return `${seat.name}: its volume is corrupt`;
    if (status.degradedRegions.length > 0) return `${status.degradedRegions.join(", ")} degraded`;
    if (status.archiveProblem) return `the archive: ${status.archiveProblem}`;
  }
  return "";
}

export type SteadyStateResult =
  /** `ms` is the time from the call until the swarm became and stayed healthy; 0 when it always was. */
  | { readonly kind: "healthy"; readonly ms: number }
  /** `reason` says why the swarm was unhealthy at the end. */
  | { readonly kind: "late" | "aborted"; readonly reason: string };

/** Waits until the swarm has been healthy for `stabilizationMs`. It must become healthy within `timeoutMs`. */
export async function awaitSteadyState(
  view: LiveSwarm,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<SteadyStateResult> {
  const began = performance.now();
  const { promise, resolve } = Promise.withResolvers<SteadyStateResult>();
  /** When the swarm last became healthy. */
  let since = began;
  let broken = unhealthyReason(view);
  const deadlineTimer = setTimeout(() => broken !== "" && resolve({ kind: "late", reason: broken }), timeoutMs);
  const stabilizationTimer = setTimeout(() => {
    if (broken === "") resolve({ kind: "healthy", ms: since - began });
  }, stabilizationMs);
  const stop = view.state.watch(() => {
    const now = unhealthyReason(view);
    if (broken !== "" && now === "") {
      since = performance.now();
      stabilizationTimer.refresh();
    }
    broken = now;
    // The swarm broke again after the time limit.
    if (broken !== "" && performance.now() - began > timeoutMs) resolve({ kind: "late", reason: broken });
  });
  const abort = () => resolve({ kind: "aborted", reason: broken });
  signal.addEventListener("abort", abort, { once: true });
  if (signal.aborted) abort();
  const result = await promise;
  signal.removeEventListener("abort", abort);
  clearTimeout(deadlineTimer);
  clearTimeout(stabilizationTimer);
  stop();
  return result;
}
