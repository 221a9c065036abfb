/**
 * Leader election with a Kubernetes Lease. A leader stops acting before any other candidate can acquire the lease, even
 * when it cannot reach the API server.
 *
 * Times are never compared between machines. A candidate acquires a lease after it has itself seen it unchanged for
 * `leaseDurationMs`. A leader stops `renewDeadlineMs` after it *sent* its last confirmed renewal, which is before any
 * candidate can have seen that renewal. So clocks may be wrong by any amount; only their rates must not differ by more
 * than the factor `leaseDurationMs / (renewDeadlineMs + stopMs)`. That is 15 / (10 + 2) = 1.25 with the defaults, while
 * the rates of real clocks differ by less than 1.001.
 */
import type { ApiClient, ApiFailure } from "./api-client.ts";
import { type Clock, sleep } from "./clock.ts";
import { leases } from "./kinds.ts";
import { type Lease, type LeaseClaim, leaseObject, microTime, readLease } from "./lease.ts";
import { pathOf } from "./object-types-and-accessors.ts";

export interface ElectionTimes {
  /** Time that a candidate waits after the last change of the lease that it saw. */
  readonly leaseDurationMs: number;
  /** Time that a leader goes on after it sent its last confirmed renewal. */
  readonly renewDeadlineMs: number;
  /** Time between two reads or renewals of the lease. */
  readonly retryMs: number;
  /** Time for running work to end once the leadership's signal is aborted. */
  readonly stopMs: number;
}

export const defaultTimes: ElectionTimes = {
  leaseDurationMs: 15_000,
  renewDeadlineMs: 10_000,
  retryMs: 2_000,
  stopMs: 2_000,
};

/** Leadership of one term, which includes the right to write. */
export interface Leadership {
  /** Aborted when the term ends, before another candidate can take the lease. */
  readonly signal: AbortSignal;
  /**
   * Returns whether this process still leads; call it right before each write. It compares clocks, because the signal's
   * timer fires late when the process was suspended or busy.
   */
  readonly mayAct: () => boolean;
  /** Number of times the lease has changed hands, this term included. It grows with every new leader. */
  readonly transitions: number;
}

export type ElectionEvent =
  | { readonly kind: "leading"; readonly transitions: number }
  /**
   * `deadline`: no renewal was confirmed in time. `taken`: another process holds the lease. `released`: given up at
   * shutdown.
   */
  | { readonly kind: "stopped"; readonly why: "deadline" | "taken" | "released" }
  | { readonly kind: "following"; readonly holder: string }
  | { readonly kind: "failed"; readonly failure: ApiFailure };

/** `stuck`: `lead` did not end within `stopMs` of the end of its term, so the process must exit. */
export type ElectionEnd = { readonly kind: "stopped" } | { readonly kind: "stuck" };

export interface ElectionOptions {
  readonly api: ApiClient;
  readonly namespace: string;
  readonly name: string;
  /**
   * Name of this process, never used before: a restarted process must not mistake its predecessor's lease for its own.
   */
  readonly identity: string;
  readonly clock: Clock;
  readonly random: () => number;
  readonly signal: AbortSignal;
  /**
   * Called each time this process wins the lease. It must end after its signal is aborted, once everything it started
   * has ended.
   */
  readonly lead: (leadership: Leadership) => Promise<void>;
  readonly onEvent?: (event: ElectionEvent) => void;
  readonly times?: Partial<ElectionTimes>;
}

/** Returns why these times are unsafe, or undefined when they are fine. */
export function validateTimes(times: ElectionTimes): string | undefined {
  const { leaseDurationMs, renewDeadlineMs, retryMs, stopMs } = times;
  if (Math.min(leaseDurationMs, renewDeadlineMs, retryMs, stopMs) <= 0) return "all times must be above zero";
  if (leaseDurationMs < 1.1 * (renewDeadlineMs + stopMs))
    return "leaseDuration must be at least 1.1 times renewDeadline + stop, or the lease can be taken from an acting leader";
  if (renewDeadlineMs < 2 * retryMs)
    return "renewDeadline must be at least twice retry, or one lost request ends a term";
  return undefined;
}

/**
 * Takes part in the election until the signal is aborted. Throws when the times are unsafe, and rethrows what `lead`
 * throws.
 */
export async function runElection(options: ElectionOptions): Promise<ElectionEnd> {
  const { api, namespace, name, identity, clock, random, signal, lead, onEvent = () => {} } = options;
  const times = { ...defaultTimes, ...options.times };
  const fault = validateTimes(times);
  if (fault !== undefined) throw new Error(fault);

  /** Time limit of one request, so that a single hanging request does not use up the whole term. */
  const requestMs = times.renewDeadlineMs / 2;
  /** Last state of the lease seen, and when this process first saw it. */
  let seen: { readonly lease: Lease; readonly at: number } | undefined;
  let following = "";

  while (!signal.aborted) {
    const won = await acquire();
    if (won === undefined) {
      // Jitter keeps the candidates from asking at the same moments.
      await sleep(clock, times.retryMs * (1 + 0.2 * random()), signal);
      continue;
    }
    const end = await runTerm(won.lease, won.sentAt);
    if (end.kind === "stuck") return end;
  }
  return { kind: "stopped" };

  async function acquire(): Promise<Held | undefined> {
    const read = await readNow(signal);
    if (read.kind === "failed") return undefined;
    const lease = read.lease;
    // The holder of a deleted lease notices only at its next renewal, so candidates wait as they do after any change.
    const last = lease ?? (seen && { ...seen.lease, renewTime: "" });
    if (last) {
      if (!seen || !sameState(seen.lease, last)) seen = { lease: last, at: clock.monotonic() };
      const waitMs = Math.max(times.leaseDurationMs, last.durationMs);
      // The lease can name this process although no term runs: the answer to its own write was lost.
      const free = last.holder === "" || last.holder === identity || clock.monotonic() - seen.at >= waitMs;
      if (!free) {
        if (following !== last.holder) onEvent({ kind: "following", holder: last.holder });
        following = last.holder;
        return undefined;
      }
    }
    const now = microTime(clock.wall());
    const claim: LeaseClaim = {
      holder: identity,
      durationMs: times.leaseDurationMs,
      transitions: last === undefined ? 0 : last.transitions + (last.holder === identity ? 0 : 1),
      acquireTime: now,
      renewTime: now,
    };
    const sentAt = readClock(clock);
    const written = await write(claim, lease, requestMs, signal);
    return written.kind === "written" ? { lease: written.lease, sentAt } : undefined;
  }

  /** Runs one term: renews the lease until the term ends, then waits for `lead` to end. */
  async function runTerm(won: Lease, wonAt: ClockReading): Promise<ElectionEnd> {
    following = "";
    const termController = new AbortController();
    let lease = won;
    let confirmed = wonAt;
    let cancelDeadline = () => {};
    let why: "deadline" | "taken" | "released" = "released";
    const lose = (reason: typeof why) => {
      if (termController.signal.aborted) return;
      why = reason;
      termController.abort();
    };
    const remainingMs = () => times.renewDeadlineMs - elapsedMs(clock, confirmed);
    const armDeadline = () => {
      cancelDeadline();
      cancelDeadline = clock.after(Math.max(0, remainingMs()), () => lose("deadline"));
    };
    const stepDown = () => lose("released");
    const renew = async (): Promise<LeaseWrite["kind"]> => {
      const sentAt = readClock(clock);
      const renewed = { durationMs: times.leaseDurationMs, renewTime: microTime(clock.wall()) };
      const written = await write({ ...lease, ...renewed }, lease, requestMs, termController.signal);
      if (written.kind === "written") {
        lease = written.lease;
        confirmed = sentAt;
        if (!termController.signal.aborted) armDeadline();
      }
      return written.kind;
    };
    armDeadline();
    signal.addEventListener("abort", stepDown);
    if (signal.aborted) stepDown();
    onEvent({ kind: "leading", transitions: won.transitions });
    const leading = lead({
      signal: termController.signal,
      mayAct: () => !termController.signal.aborted && remainingMs() > 0,
      transitions: won.transitions,
    });
    // When `lead` ends early, the term ends too. An exception of `lead` is rethrown below.
    leading.then(stepDown, stepDown);

    while (!termController.signal.aborted) {
      await sleep(clock, times.retryMs, termController.signal);
      if (termController.signal.aborted) break;
      if ((await renew()) !== "conflict" || termController.signal.aborted) continue;
      // The lease was changed, perhaps by this process, in a renewal whose answer was lost.
      const read = await readNow(termController.signal);
      if (read.kind === "failed") continue;
      if (read.lease?.holder !== identity) lose("taken");
      else {
        lease = read.lease;
        await renew();
      }
    }
    cancelDeadline();
    signal.removeEventListener("abort", stepDown);

    const ended = await endsWithin(clock, leading, times.stopMs);
    onEvent({ kind: "stopped", why });
    if (!ended) return { kind: "stuck" };
    await leading;
    // The lease is released early only after `lead` has ended; the lease of a stuck term expires by itself.
    if (why === "released") await release(lease);
    else seen = undefined;
    return { kind: "stopped" };
  }

  /** Gives the lease up. When this fails, the others wait until it expires. */
  async function release(lease: Lease): Promise<void> {
    const stop = new AbortController().signal;
    const vacant = { holder: "", durationMs: 1_000 };
    const giveUp = (over: Lease) =>
      write({ ...over, ...vacant, renewTime: microTime(clock.wall()) }, over, times.stopMs, stop);
    if ((await giveUp(lease)).kind !== "conflict") return;
    // A renewal that the shutdown interrupted may have been written all the same.
    const read = await readNow(stop);
    if (read.kind === "read" && read.lease?.holder === identity) await giveUp(read.lease);
  }

  async function readNow(stop: AbortSignal): Promise<LeaseRead> {
    const path = pathOf(leases, namespace, name);
    const answer = await api.request({ method: "GET", path, signal: stop, deadlineMs: requestMs });
    if (answer.kind === "ok") return { kind: "read", lease: readLease(answer.body) };
    if (answer.failure.status === 404) return { kind: "read", lease: undefined };
    if (answer.failure.kind !== "aborted") onEvent({ kind: "failed", failure: answer.failure });
    return { kind: "failed" };
  }

  /** Creates the lease, or replaces exactly the given state of it: when two candidates try, one gets a conflict. */
  async function write(
    claim: LeaseClaim,
    over: Lease | undefined,
    deadlineMs: number,
    stop: AbortSignal,
  ): Promise<LeaseWrite> {
    const value = leaseObject(namespace, name, claim, over);
    const answer = await api.request({
      method: over ? "PUT" : "POST",
      path: over ? pathOf(leases, namespace, name) : pathOf(leases, namespace),
      body: { type: "application/json", value },
      signal: stop,
      deadlineMs,
    });
    const lease = answer.kind === "ok" ? readLease(answer.body) : undefined;
    if (lease) return { kind: "written", lease };
    if (answer.kind === "ok") return { kind: "failed" };
    if (answer.failure.status === 409 || answer.failure.status === 404) return { kind: "conflict" };
    if (answer.failure.kind !== "aborted") onEvent({ kind: "failed", failure: answer.failure });
    return { kind: "failed" };
  }
}

async function endsWithin(clock: Clock, leading: Promise<void>, milliseconds: number): Promise<boolean> {
  const late = new AbortController();
  const ended = Promise.allSettled([leading]).then(() => true);
  const result = await Promise.race([ended, sleep(clock, milliseconds, late.signal).then(() => false)]);
  late.abort();
  return result;
}

type LeaseRead = { readonly kind: "read"; readonly lease: Lease | undefined } | { readonly kind: "failed" };
type LeaseWrite = { readonly kind: "written"; readonly lease: Lease } | { readonly kind: "conflict" | "failed" };

interface Held {
  readonly lease: Lease;
  /** When this process sent the write that made it the holder. */
  readonly sentAt: ClockReading;
}

interface ClockReading {
  readonly monotonic: number;
  readonly wall: number;
}

const readClock = (clock: Clock): ClockReading => ({ monotonic: clock.monotonic(), wall: clock.wall() });

/**
 * Returns the time in ms since a reading, the larger one of both clocks. The monotonic clock stands still while the
 * machine is suspended; a wall clock that was set forward only ends a term too early.
 */
function elapsedMs(clock: Clock, since: ClockReading): number {
  return Math.max(clock.monotonic() - since.monotonic, clock.wall() - since.wall);
}

function sameState(a: Lease, b: Lease): boolean {
  return a.holder === b.holder && a.renewTime === b.renewTime && a.transitions === b.transitions;
}
