/**
 * The steady state of a swarm: every seat votes, every region is required, and blocks become final and settled under
 * load.
 */
import type { SwarmView } from "../../devnet/swarm-view.ts";

/** Time for which the swarm has to stay whole, ms, because the effect of a fault may show a moment after its end. */
const calmMs = 3_000;

/** A sentence on what the swarm lacks; "" when it is whole. */
export function lacking({ swarm, state }: Pick<SwarmView, "swarm" | "state">): string {
  const seats = state.seats();
  const { replicas } = swarm.spec;
  if (seats.length < replicas) return `${seats.length} of ${replicas} seats are there`;
  for (const { seat, reachable, status, trouble } of seats) {
    if (!reachable || !status) return `${seat.name} does not answer: ${trouble}`;
    if (status.notReady !== "") return `${seat.name}: ${status.notReady}`;
    if (status.degradedRegions.length > 0) return `${status.degradedRegions.join(", ")} degraded`;
  }
  return "";
}

export type Wholeness =
  /** `ms` is the time from the call until the swarm was whole and stayed so; 0 when it always was. */
  | { readonly kind: "whole"; readonly ms: number }
  /** `reason` says what the swarm lacked at the end. */
  | { readonly kind: "late" | "aborted"; readonly reason: string };

/** Waits until the swarm has been whole for a while. It has to become whole within `patienceMs`. */
export async function awaitWhole(view: SwarmView, patienceMs: number, signal: AbortSignal): Promise<Wholeness> {
  const began = performance.now();
  const { promise, resolve } = Promise.withResolvers<Wholeness>();
  /** Time at which the swarm last became whole. */
  let since = began;
  let broken = lacking(view);
  const late = setTimeout(() => broken !== "" && resolve({ kind: "late", reason: broken }), patienceMs);
  const calm = setTimeout(() => {
    if (broken === "") resolve({ kind: "whole", ms: since - began });
  }, calmMs);
  const stop = view.state.watch(() => {
    const now = lacking(view);
    if (broken !== "" && now === "") {
      since = performance.now();
      calm.refresh();
    }
    broken = now;
    // The swarm broke again after the time limit.
    if (broken !== "" && performance.now() - began > patienceMs) resolve({ kind: "late", reason: broken });
  });
  const abort = () => resolve({ kind: "aborted", reason: broken });
  signal.addEventListener("abort", abort, { once: true });
  if (signal.aborted) abort();
  const result = await promise;
  signal.removeEventListener("abort", abort);
  clearTimeout(late);
  clearTimeout(calm);
  stop();
  return result;
}
