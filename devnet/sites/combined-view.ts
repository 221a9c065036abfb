/** Shows the seats of several sites as one swarm, for the console and the terminal. */

import { createSeatTracker, type SeatView } from "../../cli/live/seat-tracker.ts";
import type { SwarmObserver } from "../live-swarm-state.ts";

/** The status, the gateway and the trust anchor are the first site's. */
export function combineObservers(chainName: string, all: readonly SwarmObserver[]): SwarmObserver {
  const first = all[0]!;
  const views = all.map(({ view }) => view);
  const seats = () => views.flatMap((view) => view.seats);
  const state = createSeatTracker(seats());
  function copy({ seat, status, reachable, problem, process }: SeatView): void {
    if (process) state.recordProcessState(seat.identity, process);
    if (reachable && status) state.recordStatus(seat.name, status);
    else state.markUnreachable(seat.name, problem);
  }
  for (const view of views) {
    view.state.seats().forEach(copy);
    view.state.watch((event) => (event.kind === "seat" ? copy(event.view) : state.setSeats(seats())));
  }
  const stopAll = (stops: readonly (() => void)[]) => () => {
    for (const stop of stops) stop();
  };
  return {
    ...first,
    view: {
      layout: first.view.layout,
      trust: first.view.trust,
      state,
      gatewayOf: first.view.gatewayOf,
      get swarm() {
        const { swarm } = first.view;
        const regions = views.flatMap((view) => view.swarm.spec.regions);
        return { ...swarm, metadata: { name: chainName }, spec: { ...swarm.spec, regions, replicas: seats().length } };
      },
      get endpoints() {
        return { ...first.view.endpoints, seats: views.flatMap((view) => view.endpoints.seats) };
      },
      get seats() {
        return seats();
      },
      get links() {
        return views.flatMap((view) => view.links);
      },
    },
    watch: (listener) => stopAll(all.map(({ watch }) => watch(listener))),
    onCrash: (listener) => stopAll(all.map(({ onCrash }) => onCrash(listener))),
    close: async () => void (await Promise.all(all.map(({ close }) => close()))),
  };
}
