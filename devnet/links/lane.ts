/**
 * One direction between two members: all bytes that one sends to the other, on any connection. Each connection uses two
 * lanes, one for the caller's bytes and one for the answers.
 */

/** Disturbances of a lane; none when all fields are zero or false. */
export interface Weather {
  /** True when no byte passes. */
  readonly cut: boolean;
  /** Delay added to every byte, ms. */
  readonly delayMs: number;
  /** Most bytes a second, over all connections; 0: no limit. */
  readonly bytesPerSecond: number;
}

export const fair: Weather = { cut: false, delayMs: 0, bytesPerSecond: 0 };

export interface Lane {
  readonly weather: () => Weather;
  readonly change: (weather: Weather) => void;
  /** Calls the listener at every change; the returned function unsubscribes. */
  readonly onChange: (listener: (weather: Weather) => void) => () => void;
  /**
   * Asks to send bytes now. Returns 0 when they may go, and counts them as sent; otherwise the time to wait before
   * asking again, ms. One piece may exceed the budget, and the next then waits until the debt is paid.
   */
  readonly take: (bytes: number) => number;
  /** Returns the largest piece to ask for, small enough that a slow lane flows evenly instead of in bursts. */
  readonly piece: () => number;
  /** Returns the number of bytes handed to the receiver since the start. */
  readonly sent: () => number;
}

/** Most budget that is saved up, in seconds of the rate. */
const burstSeconds = 0.05;
const smallestPiece = 1_024;
const largestPiece = 65_536;

/** Creates a lane; `now` returns monotonic milliseconds. */
export function createLane(now: () => number = () => performance.now()): Lane {
  const listeners = new Set<(weather: Weather) => void>();
  let weather = fair;
  let sent = 0;
  let budget = 0;
  let filledAt = now();

  function fill(): void {
    const at = now();
    const gained = ((at - filledAt) / 1_000) * weather.bytesPerSecond;
    budget = Math.min(weather.bytesPerSecond * burstSeconds, budget + gained);
    filledAt = at;
  }

  return {
    weather: () => weather,
    change(next) {
      weather = next;
      // Savings and debts from another rate no longer count.
      budget = 0;
      filledAt = now();
      for (const listener of [...listeners]) listener(next);
    },
    onChange(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    take(bytes) {
      if (weather.bytesPerSecond > 0) {
        fill();
        if (budget < 0) return Math.max(1, Math.ceil((-budget / weather.bytesPerSecond) * 1_000));
        budget -= bytes;
      }
      sent += bytes;
      return 0;
    },
    piece: () =>
      weather.bytesPerSecond === 0
        ? Number.POSITIVE_INFINITY
        : Math.min(largestPiece, Math.max(smallestPiece, Math.floor(weather.bytesPerSecond * burstSeconds))),
    sent: () => sent,
  };
}
