/** State of the swarm's processes as reported by their validators, with notifications of every change. */

import { createEmitter } from "../../lib/emitter.ts";
import type { SeatStatus } from "./seat-status.ts";
import type { Seat } from "./seat-type.ts";
import { createRootAgreement } from "./state-root-agreement.ts";

/** State of a seat's process. */
export interface ProcessView {
  readonly kind: "running" | "backing-off" | "ended";
  readonly restarts: number;
}

/** A seat as last seen. */
export interface SeatView {
  readonly seat: Seat;
  readonly process: ProcessView | undefined;
  /** The newest report, which stays when the validator becomes unreachable. */
  readonly status: SeatStatus | undefined;
  readonly reachable: boolean;
  /** Why the validator is unreachable or not ready; "" when it is fine. */
  readonly problem: string;
}

type SeatEvent =
  | { readonly kind: "seats" }
  | { readonly kind: "seat"; readonly view: SeatView }
  /** Two validators reported different roots at this height. */
  | { readonly kind: "diverged"; readonly height: number };

export interface SeatTracker {
  readonly seats: () => readonly SeatView[];
  readonly watch: (listener: (event: SeatEvent) => void) => () => void;
  /** Resolves as soon as the condition holds; it is checked now and after every change. Never rejects, so race it. */
  readonly waitUntil: (holds: () => boolean) => Promise<void>;
  /** Returns the newest height at which every seat reported the same root. */
  readonly agreedHeight: () => number;
  /** Returns the lowest height at which two seats reported different roots. */
  readonly divergedAt: () => number | undefined;
  readonly recordStatus: (seat: string, status: SeatStatus) => void;
  readonly markUnreachable: (seat: string, reason: string) => void;
  readonly recordProcessState: (name: string, state: ProcessView) => void;
  /** Replaces the seats. A seat keeps its state unless its identity changed. */
  readonly setSeats: (seats: readonly Seat[]) => void;
}

export function createSeatTracker(seats: readonly Seat[]): SeatTracker {
  const unseen = { process: undefined, status: undefined, reachable: false, problem: "starting" };
  const views = new Map<string, SeatView>(seats.map((seat) => [seat.name, { seat, ...unseen }]));
  const { emit, subscribe: watch } = createEmitter<[SeatEvent]>();
  const agreement = createRootAgreement();
  let diverged: number | undefined;

  const updateSeat = (name: string, part: Partial<SeatView>) => {
    const before = views.get(name);
    if (before === undefined) return;
    const view = { ...before, ...part };
    views.set(name, view);
    emit({ kind: "seat", view });
  };

  return {
    seats: () => [...views.values()],
    watch,
    waitUntil: (holds) => {
      if (holds()) return Promise.resolve();
      const { promise, resolve } = Promise.withResolvers<void>();
      const stop = watch(() => {
        if (!holds()) return;
        stop();
        resolve();
      });
      return promise;
    },
    agreedHeight: () => agreement.agreedHeight([...views.keys()]),
    divergedAt: () => diverged,
    recordStatus: (seat, status) => {
      // A validator that waits for its genesis has no state to compare.
      const contradiction =
        status.stateRoot === "" ? undefined : agreement.report(seat, status.executedHeight, status.stateRoot);
      updateSeat(seat, { status, reachable: true, problem: status.notReady });
      if (contradiction === undefined || diverged !== undefined) return;
      diverged = contradiction;
      emit({ kind: "diverged", height: contradiction });
    },
    markUnreachable: (seat, reason) => updateSeat(seat, { reachable: false, problem: reason }),
    recordProcessState: (name, state) => {
      const found = [...views.values()].find(({ seat }) => seat.identity === name);
      if (found)
        updateSeat(found.seat.name, { process: state, ...(state.kind === "running" ? {} : { reachable: false }) });
    },
    setSeats(wanted) {
      for (const name of [...views.keys()]) if (!wanted.some((seat) => seat.name === name)) views.delete(name);
      for (const seat of wanted) {
        const before = views.get(seat.name);
        const known = before?.seat.identity === seat.identity ? before : unseen;
        views.set(seat.name, { ...known, seat });
      }
      emit({ kind: "seats" });
    },
  };
}
