import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createFleetState } from "../../devnet/fleet-state.ts";
import type { SeatStatus } from "../../devnet/seat-status.ts";
import type { SwarmView } from "../../devnet/swarm-view.ts";
import { awaitWhole, lacking } from "./steady-state.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const well = { notReady: "", degradedRegions: [], stateRoot: "", executedHeight: 1 } as unknown as SeatStatus;

function swarmOfTwo() {
  const seats = ["ann", "bob"].map((name) => ({ name, identity: name, region: name, power: 1, zones: [] }));
  const state = createFleetState(seats);
  for (const { name } of seats) state.reported(name, well);
  return { swarm: { spec: { replicas: 2 } }, state } as unknown as SwarmView;
}
const { signal } = new AbortController();

test("it is whole when every seat answers, is ready and no region is degraded", () => {
  const view = swarmOfTwo();
  expect(lacking(view)).toBe("");
  view.state.reported("ann", { ...well, degradedRegions: ["bob"] });
  expect(lacking(view)).toBe("bob degraded");
  view.state.reported("ann", { ...well, notReady: "catching up" });
  expect(lacking(view)).toBe("ann: catching up");
  view.state.lost("ann", "reset");
  expect(lacking(view)).toBe("ann does not answer: reset");
});

test("what breaks a moment after the fault's end counts from that end", async () => {
  const view = swarmOfTwo();
  const whole = awaitWhole(view, 60_000, signal);
  await vi.advanceTimersByTimeAsync(1_000);
  view.state.lost("ann", "reset");
  await vi.advanceTimersByTimeAsync(5_000);
  view.state.reported("ann", well);
  await vi.advanceTimersByTimeAsync(3_000);
  expect(await whole).toEqual({ kind: "whole", ms: 6_000 });
});

test("what does not come back in time is named", async () => {
  const view = swarmOfTwo();
  view.state.lost("bob", "refused");
  const whole = awaitWhole(view, 10_000, signal);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await whole).toEqual({ kind: "late", reason: "bob does not answer: refused" });
});

test("a swarm that comes back at the last moment has the time to show it", async () => {
  const view = swarmOfTwo();
  view.state.lost("bob", "refused");
  const whole = awaitWhole(view, 10_000, signal);
  await vi.advanceTimersByTimeAsync(9_000);
  view.state.reported("bob", well);
  await vi.advanceTimersByTimeAsync(3_000);
  expect(await whole).toEqual({ kind: "whole", ms: 9_000 });
});
